// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/profile.h"

#include <algorithm>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::profile {
namespace {

// What an entry of a table takes besides its content.
constexpr std::size_t kTableEntryBytes = 128;
constexpr std::size_t kMaxComments = 8;
// The constructor adds this text and this frame.
constexpr Profile::TextId kOverflowText = 1;
constexpr Profile::FrameId kOverflowFrame = 0;

}  // namespace

Profile::Profile(std::vector<ValueType> value_types) : types_(std::move(value_types)) {
  SKERRY_CHECK(types_.size() <= Values().size(), "a profile has at most four types");
  text_id("");
  frame_id(kTooManyStacks);
}

Profile::TextId Profile::text_id(std::string_view text) {
  std::string valid;
  append_valid_utf8(valid, utf8_prefix(text, kMaxProfileTextBytes));
  if (const auto found = text_ids_.find(valid); found != text_ids_.end()) return found->second;
  if (is_full()) return kOverflowText;
  bytes_ += kTableEntryBytes + (2 * valid.size());
  texts_.push_back(valid);
  return text_ids_[std::move(valid)] = static_cast<TextId>(texts_.size() - 1);
}

Profile::FrameId Profile::frame_id(std::string_view function, std::string_view file, std::int64_t line) {
  const Frame frame{text_id(function), text_id(file), line};
  if (const auto found = frame_ids_.find(frame); found != frame_ids_.end()) return found->second;
  if (is_full()) return kOverflowFrame;
  bytes_ += kTableEntryBytes;
  frames_.push_back(frame);
  return frame_ids_[frame] = static_cast<FrameId>(frames_.size() - 1);
}

void Profile::add(Stack stack, const Values& values) {
  if (values == Values{}) return;
  if (stack.frames.empty() || (is_full() && !samples_.contains(stack))) stack.frames = {kOverflowFrame};
  const auto [sample, is_new] = samples_.try_emplace(std::move(stack));
  if (is_new) bytes_ += kTableEntryBytes + (sample->first.frames.capacity() * sizeof(FrameId));
  std::ranges::transform(sample->second, values, sample->second.begin(), std::plus());
}

std::optional<std::size_t> Profile::column_of(std::string_view type) const {
  const auto found = std::ranges::find(types_, type, &ValueType::name);
  return found != types_.end() ? std::optional(static_cast<std::size_t>(found - types_.begin())) : std::nullopt;
}

void Profile::merge(const Profile& other, double factor, std::string_view route) {
  std::vector<std::optional<std::size_t>> columns;
  for (const ValueType& type : types_) columns.push_back(other.column_of(type.name));
  std::vector<std::optional<FrameId>> own_frames(other.frames_.size());
  for (const auto& [stack, values] : other.samples_) {
    Values own_values{};
    for (std::size_t i = 0; i < columns.size(); ++i) own_values[i] = columns[i] ? values[*columns[i]] * factor : 0;
    if (own_values == Values{} || (!route.empty() && other.texts_[stack.route] != route)) continue;
    Stack own{text_id(other.texts_[stack.route]), stack.frames};
    for (FrameId& id : own.frames) {
      const Frame& frame = other.frames_[id];
      if (!own_frames[id])
        own_frames[id] = frame_id(other.texts_[frame.function], other.texts_[frame.file], frame.line);
      id = *own_frames[id];
    }
    add(std::move(own), own_values);
  }
  for (const std::string& comment : other.comments) {
    if (comments.size() < kMaxComments && std::ranges::count(comments, comment) == 0) comments.push_back(comment);
  }
  if (period == 0) {
    period = other.period;
    period_type = other.period_type;
  }
}

Profile changes_between(const Profile& before, Profile after, std::chrono::nanoseconds duration) {
  after.merge(before, -1);
  Profile changes(before.types());
  changes.merge(after);
  changes.start = before.start;
  changes.duration = duration;
  return changes;
}

}  // namespace skerry::profile
