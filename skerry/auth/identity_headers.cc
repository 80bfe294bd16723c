// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/identity_headers.h"

#include <algorithm>
#include <span>

#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::auth {
namespace {

constexpr std::string_view kSubjectHeader = "x-skerry-auth-subject";
constexpr std::string_view kKeyIdHeader = "x-skerry-auth-key-id";
constexpr std::string_view kScopesHeader = "x-skerry-auth-scopes";
constexpr std::string_view kRolesHeader = "x-skerry-auth-roles";
constexpr std::string_view kClaimsHeader = "x-skerry-auth-claims";

bool is_verbatim(char character) { return character > ' ' && character <= '~' && character != '%'; }

void add_words(http::Headers& headers, std::string_view name, std::span<const std::string> words) {
  // Reused, so that a request allocates nothing here.
  thread_local std::string text;
  text.clear();
  for (const std::string& word : words) {
    if (!text.empty() && !word.empty()) text += ' ';
    if (std::ranges::all_of(word, is_verbatim)) {
      text += word;
    } else {
      text += http::percent_encode(word);
    }
  }
  if (!text.empty()) headers.add_validated(name, text);
}

std::string decode_word(std::string_view word) { return http::percent_decode(word).value_or(std::string(word)); }

std::vector<std::string> read_words(const http::Headers& headers, std::string_view name) {
  std::vector<std::string> words = internal::split_words(headers.get(name).value_or(""));
  for (std::string& word : words) word = decode_word(word);
  return words;
}

}  // namespace

void add_identity_headers(http::Headers& headers, const Identity& identity, const std::vector<std::string>& claims) {
  add_words(headers, kSubjectHeader, {&identity.subject, 1});
  add_words(headers, kKeyIdHeader, {&identity.key_id, 1});
  add_words(headers, kScopesHeader, identity.scopes);
  add_words(headers, kRolesHeader, identity.roles);
  http::Query selected;
  const auto select = [&](const std::string& name) {
    const auto found = identity.claims.find(name);
    if (found == identity.claims.end()) return false;
    for (const std::string& value : found->second) selected.add(name, value);
    return true;
  };
  bool has_positions = false;
  for (const std::string& name : claims) {
    if (select(name) && select(internal::positions_name(name))) has_positions = true;
  }
  if (has_positions) {
    select(internal::positions_name(internal::kRolesPositions));
    select(internal::positions_name(internal::kScopesPositions));
  }
  if (!selected.parameters().empty()) headers.add_validated(kClaimsHeader, selected.to_string());
}

Identity read_identity_headers(const http::Headers& headers) {
  Identity identity{.subject = decode_word(headers.get(kSubjectHeader).value_or("")),
                    .key_id = decode_word(headers.get(kKeyIdHeader).value_or("")),
                    .scopes = read_words(headers, kScopesHeader),
                    .roles = read_words(headers, kRolesHeader)};
  if (const Result<http::Query> claims = http::Query::parse(headers.get(kClaimsHeader).value_or(""))) {
    for (const auto& [name, value] : claims->parameters()) identity.claims[name].push_back(value);
  }
  return identity;
}

Task<IdentityPtr> GatewayAuthenticator::authenticate(Credentials credentials) {
  Identity identity = read_identity_headers(*credentials.headers);
  if (identity.subject.empty()) co_return IdentityPtr();
  co_return std::make_shared<const Identity>(std::move(identity));
}

}  // namespace skerry::auth
