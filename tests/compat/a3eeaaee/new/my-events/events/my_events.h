#pragma once

#include <array>
#include <string>
#include <string_view>

#include "skerry/base/json.h"

/// What my-events publishes. Any service of the project can include this file.
namespace my_events_events {

inline constexpr const char* kNotesTopic = "my-events.notes";

/// Travels as JSON, with the event type "NoteSubmitted".
struct NoteSubmitted {
  std::string text;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"text"};
};
BOOST_DESCRIBE_STRUCT(NoteSubmitted, (), (text))

}  // namespace my_events_events
