// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_key.h"

#include <algorithm>

#include "platform/gateway/cache/cache_settings.h"
#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/stage/request_context.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// A header whose name contains one of these is taken for a credential.
constexpr std::string_view kCredentialWords[] = {"auth",   "cookie",   "token", "key",       "session",
                                                 "secret", "password", "jwt",   "signature", "cert"};

/// Appends what a trusted proxy says about the request, which services put into links, except the client's address.
void append_forwarding(std::string& key, const http::Headers& headers) {
  for (auto [name, value] : headers) {
    if ((name.starts_with("x-forwarded-") && name != "x-forwarded-for") || is_override_header(name))
      key.append("\n").append(name).append(":").append(value);
    while (name == "forwarded" && !value.empty()) {
      const std::string_view pair = value.substr(0, value.find_first_of(",;"));
      if (!http::internal::trim(pair).starts_with("for=")) key.append("\n;").append(pair);
      value.remove_prefix(std::min(pair.size() + 1, value.size()));
    }
  }
}

/// Appends a list such as "DE ; q=0.9, en" as "de;q=0.9,en". The order stays, since most servers break ties by it.
void append_preferences(std::string& key, std::string_view list) {
  while (!list.empty()) {
    const std::string_view word = list.substr(0, list.find_first_of(",;"));
    const std::string_view separator = list.substr(word.size(), 1);
    key.append(lower_case(trim(word))).append(separator);
    list.remove_prefix(word.size() + separator.size());
  }
}

}  // namespace

CacheKey CacheKey::of(const RequestContext& context, bool has_credentials) {
  const http::Request& request = context.request;
  CacheKey key{.resource = cache_resource(request.authority, context.client_target()),
               .partition = fmt::format("{}\n{}\n{:d}\n{}://{}{}", context.route->id, context.route->upstream(),
                                        has_credentials, context.client_scheme(), request.authority, request.target)};
  if (context.from_trusted_proxy) append_forwarding(key.partition, request.headers);
  return key;
}

std::string cache_resource(std::string_view authority, std::string_view target) {
  std::string resource;
  resource.reserve(authority.size() + target.size());
  for (const char character : authority) resource.push_back(http::internal::to_lower(character));
  resource.append(target);
  return resource;
}

std::string selecting_values(const RequestContext& context, const std::vector<std::string>& vary, bool normalize) {
  std::string values;
  for (const std::string& selecting : vary) {
    const bool is_normalized = normalize && (selecting == "accept-language" || selecting == "accept-encoding");
    // A value contains neither CR nor LF.
    for (const auto [name, value] : context.request.headers) {
      if (!reads_as_header(name, selecting)) continue;
      values.append(name).append(":");
      if (is_normalized) {
        append_preferences(values, value);
      } else {
        values.append(value);
      }
      values.append("\r");
    }
    // The gateway sets these after the cache.
    if (selecting == "x-forwarded-for" || selecting == "x-real-ip") values.append(context.client_address);
    if (selecting == "x-request-id") values.append(context.request_id);
    values.append("\n");
  }
  return values;
}

bool carries_credentials(const RequestContext& context, const CacheSettings& settings) {
  const http::ConnectionInfo* connection = context.request.connection.get();
  if (context.identity || (connection != nullptr && connection->tls && connection->tls->peer)) return true;
  for (const http::Headers::Field field : context.request.headers) {
    if (std::ranges::any_of(kCredentialWords, [&](std::string_view word) { return field.name.contains(word); }))
      return true;
    const auto matches = [&](const std::string& listed) { return header_name_matches(listed, field.name); };
    if (std::ranges::any_of(settings.credential_headers, matches)) return true;
  }
  return false;
}

}  // namespace skerry::platform::gateway
