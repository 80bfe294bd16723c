// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/address_header.h"

#include <algorithm>
#include <ranges>

#include "platform/gateway/headers/header_spelling.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// Reads from the right, where the proxies write, so that a client's unclosed quote changes nothing there.
std::string_view take_last_unquoted(std::string_view& list, char separator) {
  std::size_t begin = list.size();
  for (bool is_quoted = false; begin > 0 && (is_quoted || list[begin - 1] != separator); --begin) {
    if (list[begin - 1] == '"') is_quoted = !is_quoted;
  }
  const std::string_view last = list.substr(begin);
  list = list.substr(0, std::max<std::size_t>(begin, 1) - 1);
  return http::internal::trim(last);
}

/// The parameter `for` of one element of Forwarded (RFC 7239).
std::string_view forwarded_node(std::string_view element) {
  constexpr std::string_view kName = "for=";
  while (!element.empty()) {
    const std::string_view pair = take_last_unquoted(element, ';');
    if (!http::internal::equals_ignoring_case(pair.substr(0, kName.size()), kName)) continue;
    const std::string_view node = pair.substr(kName.size());
    return node.size() > 1 && node.starts_with('"') ? node.substr(1, node.size() - 2) : node;
  }
  return {};
}

/// The rightmost address that is not a trusted proxy, or else the leftmost. Empty if the header ends in no address.
std::string_view last_untrusted_hop(std::string_view header, const http::Headers& headers,
                                    const TrustedProxies& proxies) {
  std::string_view client;
  for (std::string_view line : headers.get_all(header) | std::views::reverse) {
    while (!line.empty()) {
      const std::string_view element = take_last_unquoted(line, ',');
      const std::string_view hop = proxies.client_of(header == "forwarded" ? forwarded_node(element) : element);
      if (!hop.empty()) client = hop;
      if (!proxies.contains(hop)) return client;
    }
  }
  return client;
}

}  // namespace

std::string_view address_header_of(const LimitBy& by) {
  if (by.source != LimitBy::Source::kHeader) return {};
  for (const std::string_view name : {"x-forwarded-for", "x-real-ip", "forwarded"}) {
    if (reads_as_header(by.name, name)) return name;
  }
  return {};
}

std::string address_in(std::string_view header, const RequestContext& context, const GatewayOptions& options) {
  // Arrival has removed the headers that the peer is not trusted with.
  const std::string_view named = last_untrusted_hop(header, context.request.headers, options.trusted_proxies);
  return named.empty() ? context.client_address : std::string(named);
}

}  // namespace skerry::platform::gateway
