// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/mail_message.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>

#include "platform/collector/alerts/alert.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector::alerts {
namespace {

bool is_printable_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char byte) { return byte >= ' ' && byte < 0x7f; });
}

// RFC 2047: each encoded word holds whole characters and fits on a line.
std::string header_text(std::string_view text) {
  constexpr std::size_t kWordBytes = 39;
  if (is_printable_ascii(text) && !text.contains("=?")) return std::string(text);
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::size_t size = std::max<std::size_t>(utf8_prefix(text, kWordBytes).size(), 1);
    words.push_back("=?UTF-8?B?" + base64_encode(text.substr(0, size)) + "?=");
    text.remove_prefix(size);
  }
  return fmt::format("{}", fmt::join(words, "\r\n "));
}

std::string sender_header(const std::string& from) {
  if (is_printable_ascii(from)) return from;
  const std::size_t bracket = from.rfind('<');
  std::string name(trim_end(std::string_view(from).substr(0, bracket), " "));
  std::erase(name, '"');
  return header_text(name) + " " + from.substr(bracket);
}

std::string mail_part(std::string_view subtype, std::string_view text) {
  std::string part =
      fmt::format("Content-Type: text/{}; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n", subtype);
  std::string canonical;
  for (const char character : text) {
    if (character == '\n') canonical += '\r';
    canonical += character;
  }
  constexpr std::size_t kLineBytes = 76;
  const std::string encoded = base64_encode(canonical + "\r\n");
  for (std::size_t at = 0; at < encoded.size(); at += kLineBytes) part += encoded.substr(at, kLineBytes) + "\r\n";
  return part;
}

}  // namespace

std::optional<std::vector<std::string>> mail_addresses(const std::vector<std::string>& lists) {
  static const std::string kAddress = R"(([\w.!#$%&'*+/=?^`{|}~-]+@[\w.:\[\]-]+))";
  static const re2::RE2 kMailbox(R"( *(?:(?:"[^"\x00-\x1f]*" *|[^"<>,@\x00-\x1f]*)<)" + kAddress + ">|" + kAddress +
                                 ") *(?:, *|$)");
  std::vector<std::string> addresses;
  for (const std::string& list : lists) {
    for (re2::StringPiece rest(list); !rest.empty();) {
      std::string named;
      std::string bare;
      if (!re2::RE2::Consume(&rest, kMailbox, &named, &bare)) return std::nullopt;
      addresses.push_back(named + bare);
    }
  }
  if (addresses.empty()) return std::nullopt;
  return addresses;
}

std::string mail_message(const EmailSettings& settings, std::string_view subject, std::string_view text, Timestamp now,
                         std::string_view html) {
  const std::string headers = fmt::format(
      "From: {}\r\nTo: {}\r\nSubject: {}\r\nDate: {:%a, %d %b %Y %H:%M:%S} +0000\r\nMessage-ID: <{}@{}>\r\n"
      "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n",
      sender_header(settings.from), fmt::join(mail_addresses(settings.to).value(), ",\r\n "), header_text(subject),
      utc_calendar(now / 1000), random_id(), settings.hello);
  if (html.empty()) return headers + mail_part("plain", text);
  // Base64 has no hyphens, so no part can hold the boundary.
  return fmt::format("{}Content-Type: multipart/alternative; boundary=part\r\n\r\n--part\r\n{}--part\r\n{}--part--\r\n",
                     headers, mail_part("plain", text), mail_part("html", html));
}

}  // namespace skerry::platform::collector::alerts
