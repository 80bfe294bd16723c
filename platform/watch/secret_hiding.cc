// SPDX-License-Identifier: Apache-2.0
#include "platform/watch/secret_hiding.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "skerry/base/internal/url.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kHiddenSecret = "(hidden)";

// Letters and digits that keep alternating, as in a key. A name such as "Http2ConnectionPool" has few such changes.
bool looks_random(std::string_view word) {
  const auto is_digit = [](unsigned char character) { return std::isdigit(character) != 0; };
  std::size_t changes = 0;
  for (std::size_t i = 1; i < word.size(); ++i) changes += is_digit(word[i]) != is_digit(word[i - 1]) ? 1 : 0;
  return changes >= 4;
}

std::string url_for_notification(std::string_view text) {
  const Url url = Url::unencoded(text);
  // The "@" may be one of the query, whose rest must not be shown either.
  return url.password.contains('?') ? std::string(url.scheme).append("://").append(kHiddenSecret) : url.redacted();
}

// Replaces each match of the pattern's one group by what `shown` makes of it.
std::string with_matches_replaced(const std::string& text, const RE2& pattern, std::string (*shown)(std::string_view)) {
  std::string kept;
  re2::StringPiece rest(text);
  const char* done = text.data();
  for (re2::StringPiece word; RE2::FindAndConsume(&rest, pattern, &word);) {
    kept.append(done, word.data()).append(shown({word.data(), word.size()}));
    done = word.data() + word.size();
  }
  return kept.append(done, text.data() + text.size());
}

}  // namespace

std::string without_secrets(std::string text, const std::vector<std::string>& secrets) {
  for (const std::string& secret : secrets) {
    for (std::size_t at = 0; !secret.empty() && (at = text.find(secret, at)) != std::string::npos;
         at += kHiddenSecret.size()) {
      text.replace(at, secret.size(), kHiddenSecret);
    }
  }
  static const RE2 kUrl(R"((\w+://\S+))");
  static const RE2 kLongWord("([A-Za-z0-9]{20,})");
  // The user may be a token.
  static const RE2 kLogin(R"((://)[^/\s]*@)");
  static const RE2 kQuery(R"((/[^\s?]*\?)[^\s"']+)");
  static const RE2 kScheme(R"((?i)\b((?:bearer|basic) )[A-Za-z0-9._~+/=-]{12,})");
  static const RE2 kHeader(R"re((?i)(authorization["']?\s*[=:]\s*["']?)(?:\w+ )?[^\s,;"']+)re");
  static const RE2 kNamed(
      R"re((?i)((?:password|passwd|passphrase|pwd|(?:\b|_)pass|secret|token|(?:api|access|private|secret|[_-])key|)re"
      R"re(credentials?|cookie|session_?id|signature)["']?\s*(?:=>|[=:])\s*)("[^"]*"?|'[^']*'?|[^\s,;&]+))re");
  static const RE2 kCookies(R"re((?i)(cookie: )[^\n"']+)re");
  // As in the addresses of Go's MySQL driver.
  static const RE2 kBareLogin(R"((\b[\w.-]+:)[^\s/@]+(@(?:tcp|unix)\())");
  static const RE2 kKnownKey(R"(\b(?:[sr]k_(?:live|test)_|gh[opsu]_|github_pat_|xox[abps]-|glpat-|AKIA)[\w-]{8,})");
  static const RE2 kHookPath(R"((hooks\.slack\.com/|/api/webhooks/)[^\s"']+)");
  static const RE2 kJwt(R"(\beyJ[A-Za-z0-9_-]+\.[A-Za-z0-9_.-]+)");
  text = with_matches_replaced(text, kUrl, url_for_notification);
  RE2::GlobalReplace(&text, kLogin, R"(\1(hidden)@)");
  RE2::GlobalReplace(&text, kQuery, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kHeader, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kScheme, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kNamed, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kCookies, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kBareLogin, R"(\1(hidden)\2)");
  RE2::GlobalReplace(&text, kKnownKey, "(hidden)");
  RE2::GlobalReplace(&text, kHookPath, R"(\1(hidden))");
  RE2::GlobalReplace(&text, kJwt, "(hidden)");
  std::ranges::replace_if(text, [](unsigned char byte) { return (byte < ' ' && byte != '\n') || byte == 0x7f; }, ' ');
  return with_matches_replaced(
      text, kLongWord, [](std::string_view word) { return std::string(looks_random(word) ? kHiddenSecret : word); });
}

}  // namespace skerry::platform
