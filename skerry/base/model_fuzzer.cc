// SPDX-License-Identifier: Apache-2.0
//
// A value that was read survives writing and reading it again, and a list of invalid fields stays within its limit.
#include "skerry/base/model.h"
#include "skerry/base/time_types.h"

namespace skerry::model_fuzzer {

struct Sample {
  Patch<std::string> email;
  std::set<std::string> tags;
  std::vector<Sample> parts;
  static constexpr auto kRules =
      rules(field(&Sample::email).email(), field(&Sample::tags).max_items(8).each().length(1, 4).pattern("[^0-9]*"));
  bool operator==(const Sample&) const = default;
};
BOOST_DESCRIBE_STRUCT(Sample, (), (email, tags, parts))

template <class T>
void check(std::string_view json) {
  const Result<T> read = parse_json<T>(json, {.depth_max = 16, .max_field_errors = 3});
  if (read) SKERRY_CHECK(parse_json<T>(to_json(*read)) == *read, "what is written is read again");
  if (!read) SKERRY_CHECK(field_errors(read.error()).size() <= 3, "the errors are bounded");
}

template <class... T>
void check_strings(std::string_view text) {
  (check<T>(to_json(text)), ...);
}

}  // namespace skerry::model_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  model_fuzzer::check<model_fuzzer::Sample>(text);
  model_fuzzer::check_strings<Timestamp, std::chrono::system_clock::time_point, Date, std::chrono::nanoseconds,
                              std::chrono::hours, Decimal, Uuid, Blob, TimeOfDay, Interval>(text);
  model_fuzzer::check<std::map<std::string, std::vector<Decimal>>>(text);
  return 0;
}
