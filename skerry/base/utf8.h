// SPDX-License-Identifier: Apache-2.0
//
// Validates and repairs untrusted UTF-8, and escapes it as JSON strings.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skerry {

/// Returns the length (1 to 4) of the UTF-8 sequence (RFC 3629) at the start of `text`, or 0 if it is invalid.
std::size_t utf8_sequence_bytes(std::string_view text);

/// Returns whether `text` is valid UTF-8.
bool is_utf8(std::string_view text);

/// Appends `text`, replacing each invalid byte with U+FFFD.
void append_valid_utf8(std::string& out, std::string_view text);

/// Whether invalid UTF-8 is replaced with U+FFFD, or kept so that the reader rejects it.
enum class BrokenUtf8 : std::uint8_t { kRepair, kKeep };

/// Appends `text` as a JSON string with its quotes (RFC 8259 section 7).
void append_json_string(std::string& out, std::string_view text, BrokenUtf8 broken = BrokenUtf8::kRepair);

}  // namespace skerry
