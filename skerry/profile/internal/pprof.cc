// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/pprof.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include "skerry/base/internal/proto_writer.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/varint.h"
#include "skerry/grpc/compression.h"

namespace skerry::profile {
namespace {

using skerry::internal::ProtoWriter;

constexpr std::string_view kRouteLabel = "route";
// Limits of a file that is read. A deeper stack loses its outer frames.
constexpr std::size_t kMaxReadDepth = 1024;
constexpr std::size_t kMaxReadEntries = 1'000'000;
constexpr std::size_t kMaxReadFrames = 32'000'000;
constexpr std::size_t kMaxReadComments = 8;
constexpr std::chrono::hours kMaxReadDuration{24 * 365};

enum ProfileField : std::uint8_t {
  kSampleTypeField = 1,
  kSampleField = 2,
  kMappingField = 3,
  kLocationField = 4,
  kFunctionField = 5,
  kStringField = 6,
  kTimeField = 9,
  kDurationField = 10,
  kPeriodTypeField = 11,
  kPeriodField = 12,
  kCommentField = 13,
  kDefaultTypeField = 14,
};

void write_samples(ProtoWriter& out, const Profile& profile, std::size_t route_key) {
  for (const auto& [stack, values] : profile.samples()) {
    std::string locations;
    for (const Profile::FrameId frame : stack.frames) put_varint(locations, frame + 1);
    std::string numbers;
    for (std::size_t i = 0; i < profile.types().size(); ++i) {
      put_varint(numbers, static_cast<std::uint64_t>(std::llround(std::clamp(values[i], -0x1p62, 0x1p62))));
    }
    ProtoWriter sample;
    sample.text(1, locations).text(2, numbers);
    if (stack.route != 0) sample.text(3, ProtoWriter().integer(1, route_key).integer(2, stack.route).bytes);
    out.text(kSampleField, sample.bytes);
  }
}

void write_frames(ProtoWriter& out, const Profile& profile) {
  // Says that names, files, lines and inlined calls are known, so that pprof looks for no binary.
  out.text(kMappingField, ProtoWriter().integer(1, 1).integer(7, 1).integer(8, 1).integer(9, 1).integer(10, 1).bytes);
  std::map<std::pair<Profile::TextId, Profile::TextId>, std::size_t> functions;
  std::size_t id = 0;
  for (const Profile::Frame& frame : profile.frames()) {
    const auto [function, is_new] = functions.try_emplace({frame.function, frame.file}, functions.size() + 1);
    if (is_new) {
      out.text(kFunctionField,
               ProtoWriter().integer(1, function->second).integer(2, frame.function).integer(4, frame.file).bytes);
    }
    const std::string line = ProtoWriter().integer(1, function->second).integer(2, frame.line).bytes;
    out.text(kLocationField, ProtoWriter().integer(1, ++id).integer(2, 1).text(4, line).bytes);
  }
}

class PprofReader {
 public:
  explicit PprofReader(std::string_view message) : message_(message) {}

  Result<Profile> read() {
    std::vector<ValueType> types;
    for_each_field(message_, kStringField, [&](const Field& field) {
      if (has_room()) texts_.push_back(field.bytes);
    });
    for_each_field(message_, kSampleTypeField, [&](const Field& field) {
      if (types.size() < Profile::Values().size()) types.push_back(type_in(field.bytes));
    });
    if (types.empty()) return fail(Error::invalid_argument("not a pprof profile: it has no sample types"));
    Profile profile(std::move(types));
    read_header(profile);
    read_locations(profile);
    for_each_field(message_, kSampleField, [&](const Field& field) { read_sample(field.bytes, profile); });
    if (problem_ != nullptr) return fail(Error::invalid_argument("not a usable pprof profile: {}", problem_));
    return profile;
  }

 private:
  struct Field {
    std::uint64_t number = 0;
    std::string_view bytes;
    bool has_bytes = false;
  };

  std::uint64_t take_number(std::string_view& in) {
    const std::optional<std::uint64_t> number = take_varint(in);
    if (!number) problem_ = "a number is cut short";
    return number.value_or(0);
  }

  template <class Visit>
  void for_each_field(std::string_view in, std::uint64_t wanted, Visit visit) {
    while (!in.empty() && problem_ == nullptr) {
      const std::uint64_t key = take_number(in);
      const std::uint64_t wire_type = key & 7U;
      Field field{.number = wire_type == 0 ? take_number(in) : 0, .bytes = {}, .has_bytes = wire_type == 2};
      const std::uint64_t size = wire_type == 2 ? take_number(in) : wire_type == 1 ? 8 : wire_type == 5 ? 4 : 0;
      if (size > in.size() || (wire_type > 2 && wire_type != 5)) problem_ = "a field is malformed";
      if (problem_ != nullptr) return;
      field.bytes = in.substr(0, size);
      in.remove_prefix(size);
      if (key >> 3U == wanted) visit(field);
    }
  }

  // Packed or not.
  template <class Visit>
  void for_each_number(std::string_view in, std::uint64_t wanted, Visit visit) {
    for_each_field(in, wanted, [&](Field field) {
      if (!field.has_bytes) return visit(field.number);
      while (!field.bytes.empty() && problem_ == nullptr) visit(take_number(field.bytes));
    });
  }

  std::uint64_t number_in(std::string_view in, std::uint64_t wanted) {
    std::uint64_t number = 0;
    for_each_field(in, wanted, [&](const Field& field) { number = field.number; });
    return number;
  }

  std::string_view text_at(std::uint64_t index) {
    if (index < texts_.size()) return utf8_prefix(texts_[index], kMaxProfileTextBytes);
    problem_ = "it refers to a missing string";
    return {};
  }
  std::string_view text_in(std::string_view in, std::uint64_t wanted) { return text_at(number_in(in, wanted)); }
  ValueType type_in(std::string_view in) { return {std::string(text_in(in, 1)), std::string(text_in(in, 2))}; }

  bool has_room() {
    if (++entries_ > kMaxReadEntries) problem_ = "it has too many strings, functions or locations";
    return problem_ == nullptr;
  }

  void read_header(Profile& profile) {
    const auto time_in = [&](ProfileField field) {
      return std::chrono::nanoseconds(static_cast<std::int64_t>(number_in(message_, field)));
    };
    profile.start = std::chrono::system_clock::time_point(time_in(kTimeField));
    profile.duration = std::clamp<std::chrono::nanoseconds>(time_in(kDurationField), {}, kMaxReadDuration);
    profile.period = static_cast<std::int64_t>(number_in(message_, kPeriodField));
    profile.default_type = text_in(message_, kDefaultTypeField);
    for_each_field(message_, kPeriodTypeField, [&](const Field& field) { profile.period_type = type_in(field.bytes); });
    for_each_number(message_, kCommentField, [&](std::uint64_t index) {
      if (profile.comments.size() < kMaxReadComments) profile.comments.emplace_back(text_at(index));
    });
  }

  void read_locations(Profile& profile) {
    std::map<std::uint64_t, std::pair<std::string_view, std::string_view>> functions;
    for_each_field(message_, kFunctionField, [&](const Field& field) {
      if (has_room()) functions[number_in(field.bytes, 1)] = {text_in(field.bytes, 2), text_in(field.bytes, 4)};
    });
    for_each_field(message_, kLocationField, [&](const Field& field) {
      if (!has_room()) return;
      std::vector<Profile::FrameId>& frames = locations_[number_in(field.bytes, 1)];
      for_each_field(field.bytes, 4, [&](const Field& line) {
        const auto function = functions.find(number_in(line.bytes, 1));
        if (function == functions.end()) problem_ = "it refers to a missing function";
        if (!has_room()) return;
        const auto number = static_cast<std::int64_t>(number_in(line.bytes, 2));
        frames.push_back(profile.frame_id(function->second.first, function->second.second, number));
      });
      if (frames.empty()) frames.push_back(profile.frame_id("(unknown)"));
    });
  }

  void read_sample(std::string_view in, Profile& profile) {
    Profile::Stack stack;
    for_each_number(in, 1, [&](std::uint64_t id) {
      const auto location = locations_.find(id);
      if (location == locations_.end()) {
        problem_ = "it refers to a missing location";
        return;
      }
      const std::size_t count = std::min(location->second.size(), kMaxReadDepth - stack.frames.size());
      std::copy_n(location->second.begin(), count, std::back_inserter(stack.frames));
    });
    frames_ += stack.frames.size();
    if (frames_ > kMaxReadFrames) problem_ = "its stacks have too many frames";
    Profile::Values values{};
    std::size_t column = 0;
    for_each_number(in, 2, [&](std::uint64_t value) {
      if (column < profile.types().size()) values[column++] = static_cast<double>(static_cast<std::int64_t>(value));
    });
    for_each_field(in, 3, [&](const Field& label) {
      if (text_in(label.bytes, 1) == kRouteLabel) stack.route = profile.text_id(text_in(label.bytes, 2));
    });
    profile.add(std::move(stack), values);
  }

  const std::string_view message_;
  const char* problem_ = nullptr;
  std::size_t entries_ = 0;
  std::size_t frames_ = 0;
  std::vector<std::string_view> texts_;
  std::map<std::uint64_t, std::vector<Profile::FrameId>> locations_;
};

}  // namespace

std::string to_pprof(const Profile& profile) {
  ProtoWriter out;
  for (const std::string& text : profile.texts()) out.text(kStringField, text);
  std::size_t text_count = profile.texts().size();
  const auto add_text = [&](std::string_view text) {
    out.text(kStringField, text);
    return text_count++;
  };
  const auto add_type = [&](ProfileField field, const ValueType& type) {
    const std::size_t name = add_text(type.name);
    const std::size_t unit = add_text(type.unit);
    out.text(field, ProtoWriter().integer(1, name).integer(2, unit).bytes);
  };
  for (const ValueType& type : profile.types()) add_type(kSampleTypeField, type);
  add_type(kPeriodTypeField, profile.period_type);
  for (const std::string& comment : profile.comments) out.integer(kCommentField, add_text(comment));
  if (!profile.default_type.empty()) out.integer(kDefaultTypeField, add_text(profile.default_type));
  out.integer(kTimeField, std::chrono::nanoseconds(profile.start.time_since_epoch()).count());
  out.integer(kDurationField, profile.duration.count()).integer(kPeriodField, profile.period);
  write_samples(out, profile, add_text(kRouteLabel));
  write_frames(out, profile);
  return grpc::compress(grpc::Compression::kGzip, out.bytes);
}

Result<Profile> from_pprof(std::string_view file) {
  if (!file.starts_with("\x1f\x8b")) return PprofReader(file).read();
  const Result<std::string> message = grpc::decompress(grpc::Compression::kGzip, file, kMaxPprofBytes);
  if (!message) {
    return fail(Error::invalid_argument("not a usable pprof profile: its gzip data is damaged or exceeds {} MiB",
                                        kMaxPprofBytes >> 20));
  }
  return PprofReader(*message).read();
}

}  // namespace skerry::profile
