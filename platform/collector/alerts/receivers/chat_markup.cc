// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/chat_markup.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>

#include "platform/collector/templates/template_functions.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector::alerts {
namespace {

void append_without_tags(std::string& message, char character) {
  message += character == '<' ? "&lt;" : character == '>' ? "&gt;" : std::string_view(&character, 1);
}

void append_without_markdown(std::string& message, std::string_view text, std::string_view line_break) {
  const auto is_word = [text](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  // Headings and lists also begin inside a quotation or a list.
  const std::string_view before = trim_end(message, " >-*+");
  bool starts_line = before.empty() || before.ends_with('\n');
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char character = text[at] == '\r' || text[at] == '\t' ? ' ' : text[at];
    // The parenthesis keeps a link broken even in a chat that knows no escapes. Within a word, "_" means nothing.
    const bool is_special = std::string_view("\\`*~[]").contains(character) ||
                            (character == '(' && message.ends_with(']')) ||
                            (character == '_' && !(is_word(at - 1) && is_word(at + 1))) ||
                            (starts_line && std::string_view("#-+=|").contains(character));
    if (is_special) message += '\\';
    if (character == '\n') {
      message += line_break;
    } else {
      append_without_tags(message, character);
    }
    starts_line = character == '\n' || (starts_line && character == ' ');
  }
}

}  // namespace

void append_slack_text(std::string& message, std::string_view text) {
  // At the start of a link that the template has opened, these would make it a mention.
  if (message.ends_with('<') && text.find_first_of("!@#") == 0) message += ' ';
  for (const char character : text) {
    append_without_tags(message, character);
    if (character == '&') message += "amp;";
  }
}

void append_markdown_text(std::string& message, std::string_view text) { append_without_markdown(message, text, "\n"); }

void append_dingtalk_text(std::string& message, std::string_view text) {
  append_without_markdown(message, text, "  \n");
}

void append_wecom_text(std::string& message, std::string_view text) {
  for (const char character : text) {
    if (message.ends_with('<') && (character == '@' || character == 'a' || character == 'A')) message += ' ';
    message += character;
  }
}

void append_html_text(std::string& message, std::string_view text) {
  constexpr std::size_t kAttributeBytes = 32;
  static const RE2 kLinkStart(R"((?i)(href|src|action)\s*=\s*["']?\s*$)", RE2::Latin1);
  static const RE2 kHarmlessLink(R"((?i)^(https?:|mailto:|[^:]*$|[^:]*[/?#]))", RE2::Latin1);
  const bool is_link =
      RE2::PartialMatch(message.substr(message.size() - std::min(message.size(), kAttributeBytes)), kLinkStart);
  append_html_escaped(message, is_link && !RE2::PartialMatch(std::string(text), kHarmlessLink) ? "#" : text);
}

}  // namespace skerry::platform::collector::alerts
