// SPDX-License-Identifier: Apache-2.0
//
// A Profile is a set of stacks with names and lines, each with a route and up to four values. It is the part of pprof's
// model that Skerry uses. Equal stacks are merged as they are added.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace skerry::profile {

/// Beyond this memory, new stacks are counted under one frame that says so.
inline constexpr std::size_t kMaxProfileBytes = std::size_t{48} << 20;
/// Longer names, paths and routes are cut.
inline constexpr std::size_t kMaxProfileTextBytes = 512;
inline constexpr std::string_view kTooManyStacks = "(too many different stacks)";

struct ValueType {
  /// "cpu" and "nanoseconds", or "inuse_space" and "bytes".
  std::string name;
  std::string unit;
};

/// Not thread-safe. Ids belong to one profile.
class Profile {
 public:
  using Values = std::array<double, 4>;
  using TextId = std::uint32_t;
  using FrameId = std::uint32_t;
  struct Frame {
    TextId function = 0;
    TextId file = 0;
    std::int64_t line = 0;
    friend auto operator<=>(const Frame&, const Frame&) = default;
  };
  struct Stack {
    TextId route = 0;
    /// Innermost first.
    std::vector<FrameId> frames;
    bool operator<(const Stack& other) const {
      return route != other.route ? route < other.route : frames < other.frames;
    }
  };

  /// Precondition: at most four types.
  explicit Profile(std::vector<ValueType> value_types = {});

  /// The empty text has the id 0. Invalid UTF-8 is repaired.
  TextId text_id(std::string_view text);
  FrameId frame_id(std::string_view function, std::string_view file = {}, std::int64_t line = 0);
  /// Ignores values that are all zero.
  void add(Stack stack, const Values& values);
  /// Adds the other's values, times `factor`, to those of the same name. With a route, only that route's.
  void merge(const Profile& other, double factor = 1, std::string_view route = {});

  const std::vector<ValueType>& types() const { return types_; }
  std::optional<std::size_t> column_of(std::string_view type) const;
  const std::vector<std::string>& texts() const { return texts_; }
  const std::vector<Frame>& frames() const { return frames_; }
  const std::map<Stack, Values>& samples() const { return samples_; }

  std::chrono::system_clock::time_point start = {};
  /// How long the sampling took, added up over instances. Zero for a snapshot.
  std::chrono::nanoseconds duration{0};
  /// The distance between samples.
  ValueType period_type;
  std::int64_t period = 0;
  /// The type that viewers show first; if empty, the last.
  std::string default_type;
  /// What a reader should know, such as that samples are missing.
  std::vector<std::string> comments;

 private:
  bool is_full() const { return bytes_ > kMaxProfileBytes; }

  std::vector<ValueType> types_;
  std::vector<std::string> texts_;
  std::unordered_map<std::string, TextId> text_ids_;
  std::vector<Frame> frames_;
  std::map<Frame, FrameId> frame_ids_;
  std::map<Stack, Values> samples_;
  std::size_t bytes_ = 0;
};

/// Subtracts two snapshots that are `duration` apart, and leaves out the stacks that have not changed.
Profile changes_between(const Profile& before, Profile after, std::chrono::nanoseconds duration);

}  // namespace skerry::profile
