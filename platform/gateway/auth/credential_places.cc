// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/credential_places.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "platform/gateway/headers/request_parts.h"
#include "skerry/auth/internal/credential_schemes.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/cookie.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

using Found = std::vector<std::string>;
constexpr std::string_view kProtocolHeader = "sec-websocket-protocol";

Found values_in_header(const auth::CredentialSource& source, const http::Headers& headers) {
  Found found;
  for (std::string_view value : headers.get_all(source.header)) {
    if (source.scheme.empty() || equals_ignoring_case(take_until(value, ' '), source.scheme))
      found.emplace_back(trim(value));
  }
  return found;
}

Found take_from_header(const CredentialPlaces& places, http::Headers& headers) {
  const auth::CredentialSource source = auth::internal::normalized({.header = places.header, .scheme = places.scheme});
  Found found = values_in_header(source, headers);
  if (!found.empty()) headers.remove(source.header);
  return found;
}

/// The other parameters keep their spelling.
Found take_from_query(const std::string& name, http::RequestHead& request) {
  if (name.empty()) return {};
  return take_query_parameters(request.target, [&](std::string_view sent) { return sent == name; });
}

Found take_from_protocols(const std::string& marker, http::Headers& headers, std::string& accepted) {
  Found found;
  std::vector<std::string> kept;
  for (std::string_view rest : headers.get_all(kProtocolHeader)) {
    while (!marker.empty() && !rest.empty()) {
      const std::string_view offered = trim(take_until(rest, ','));
      if (marker.ends_with('.') ? !offered.starts_with(marker) : offered != marker) {
        kept.emplace_back(offered);
        continue;
      }
      accepted = offered;
      found.emplace_back(marker.ends_with('.') ? offered.substr(marker.size()) : trim(take_until(rest, ',')));
    }
  }
  if (found.empty()) return found;
  headers.remove(kProtocolHeader);
  if (!kept.empty()) (void)headers.add(kProtocolHeader, fmt::format("{}", fmt::join(kept, ", ")));
  return found;
}

Found take_from_cookies(const std::string& name, http::Headers& headers) {
  Found found;
  for (const auto& [sent, value] : http::parse_cookies(headers)) {
    if (sent == name) found.emplace_back(value);
  }
  if (!found.empty()) remove_cookies_if(headers, [&](std::string_view sent) { return sent == name; });
  return found;
}

}  // namespace

Result<std::string> gather_credential(const CredentialPlaces& places, auth::CredentialSource usual,
                                      http::RequestHead& request) {
  usual = auth::internal::normalized(std::move(usual));
  http::Headers& headers = request.headers;
  std::string accepted;
  const Found by_place[] = {
      values_in_header(usual, headers), take_from_header(places, headers), take_from_query(places.query, request),
      take_from_protocols(places.websocket_protocol, headers, accepted), take_from_cookies(places.cookie, headers)};
  const Found* first = std::ranges::find_if(by_place, [](const Found& found) { return !found.empty(); });
  if (first == std::end(by_place)) return accepted;
  if (first->size() > 1)
    return fail(Error::unauthenticated("the request has several credentials in one place; send only one"));
  if (!headers.set(usual.header, usual.scheme.empty() ? first->front() : usual.scheme + ' ' + first->front()))
    return fail(Error::unauthenticated("the credential is malformed"));
  return accepted;
}

void remove_query_credential(const CredentialPlaces& places, http::RequestHead& request) {
  take_from_query(places.query, request);
}

}  // namespace skerry::platform::gateway
