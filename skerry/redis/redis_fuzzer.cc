// SPDX-License-Identifier: Apache-2.0
//
// The reply parser must find the same replies however the input is split. The input also serves as a URL.
#include <cstdint>

#include "skerry/base/check.h"
#include "skerry/redis/client/settings.h"
#include "skerry/redis/protocol/reply_parser.h"

namespace {

std::vector<skerry::redis::Reply> parse_in_parts(std::string_view bytes, std::size_t part_size) {
  skerry::redis::internal::ReplyParser parser(1024 * 1024);
  std::vector<skerry::redis::Reply> replies;
  std::string_view input = bytes.substr(0, 0);
  for (std::size_t fed = 0; fed < bytes.size(); fed += part_size) {
    input = {input.data(), input.size() + bytes.substr(fed, part_size).size()};
    for (;;) {
      const auto reply = parser.parse(input);
      if (!reply) return replies;
      if (*reply == nullptr) break;
      replies.push_back(std::move(**reply));
    }
  }
  return replies;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  SKERRY_CHECK(parse_in_parts(bytes, size) == parse_in_parts(bytes, 1 + size % 5), "splitting changes the replies");
  const auto settings = skerry::redis::internal::parse_settings({std::string(bytes)});
  SKERRY_CHECK(!settings || !(*settings)->seeds.empty(), "an accepted URL has no host");
  return 0;
}
