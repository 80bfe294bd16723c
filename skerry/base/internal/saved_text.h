// SPDX-License-Identifier: Apache-2.0
//
// Text as editors save it: byte order marks, UTF-16, Windows line endings, and characters that only look like ASCII.
// Readers of hand-written files decode them here first, and name such a character when it causes a syntax error.
//
//   Result<std::string> text = decode_saved_text(bytes);
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry {

/// The text without its leading UTF-8 byte order marks.
std::string_view without_bom(std::string_view text);

/// Converts UTF-16 and UTF-32 that begin with a byte order mark to UTF-8, and CRLF and CR to LF, and removes the mark.
/// Other bytes are kept, valid UTF-8 or not. INVALID_ARGUMENT for a NUL, and for malformed UTF-16 or UTF-32.
Result<std::string> decode_saved_text(std::string_view bytes);

/// A character that is invisible, or that word processors and web pages substitute for ASCII.
struct Lookalike {
  /// In UTF-8.
  std::string_view bytes;
  /// The ASCII character that it resembles; empty for an invisible character.
  std::string_view ascii;
  std::string_view name;

  bool is_blank() const { return ascii.empty() || ascii == " "; }
  bool is_quote() const { return ascii == "\"" || ascii == "'"; }
  /// For an error message: names the character and says what to type instead.
  std::string advice() const;
};

/// The lookalike that `text` begins with, if any.
std::optional<Lookalike> leading_lookalike(std::string_view text);

}  // namespace skerry
