// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/printable_text.h"

#include <fmt/core.h>

#include <algorithm>

#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/utf8.h"

namespace skerry::platform {
namespace {

bool is_control(unsigned char byte) { return byte < 0x20 || byte == 0x7f; }

}  // namespace

std::string one_line(std::string_view text) {
  std::string line;
  append_valid_utf8(line, text);
  std::ranges::replace_if(line, is_control, '?');
  return line;
}

std::string time_text(std::chrono::sys_time<std::chrono::milliseconds> time) {
  return format_rfc3339<std::chrono::milliseconds>(time);
}

std::string escaped_bytes(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes.substr(0, kMaxEscapedBytes)) {
    const auto code = static_cast<unsigned char>(byte);
    if (byte == '\n') {
      text += "\\n";
    } else if (byte == '\t') {
      text += "\\t";
    } else if (byte == '\\') {
      text += "\\\\";
    } else if (is_control(code) || code >= 0x80) {
      text += fmt::format("\\x{:02x}", code);
    } else {
      text += byte;
    }
  }
  if (bytes.size() > kMaxEscapedBytes) text += fmt::format("... and {} more bytes", bytes.size() - kMaxEscapedBytes);
  return text;
}

bool is_plain_text(std::string_view bytes) {
  return is_utf8(bytes) && std::ranges::none_of(bytes, [](unsigned char byte) {
           return is_control(byte) && byte != '\n' && byte != '\t' && byte != '\r';
         });
}

}  // namespace skerry::platform
