// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/endpoint.h"

#include <fmt/format.h>

#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"

namespace skerry::otlp {
namespace {

constexpr std::string_view kGrpcScheme = "grpc://";
constexpr std::string_view kHttpScheme = "http://";
constexpr std::string_view kHttpsScheme = "https://";

std::string authority_text(std::string_view host, std::uint16_t port) {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

Result<Endpoint> parse_http(std::string_view text, std::optional<Protocol> protocol) {
  Result<http::Uri> uri = http::Uri::parse(text);
  if (!uri) return fail(std::move(uri).error().annotate("invalid collector URL"));
  std::string base = uri->path;
  while (base.ends_with('/')) base.pop_back();
  const Protocol implied = base.empty() && uri->port == kGrpcPort ? Protocol::kGrpc : Protocol::kHttp;
  return Endpoint{protocol.value_or(implied), authority_text(uri->host, uri->port), std::move(base),
                  uri->scheme == "https"};
}

}  // namespace

Result<Endpoint> Endpoint::parse(std::string_view text, std::optional<Protocol> protocol) {
  // Checked first because the other errors quote the text.
  if (text.contains('?') || text.substr(0, text.find('/', kHttpsScheme.size())).contains('@')) {
    return fail(Error::invalid_argument(
        "the collector's URL has a user or a query; put credentials in OTEL_EXPORTER_OTLP_HEADERS"));
  }
  if (text.starts_with(kHttpScheme) || text.starts_with(kHttpsScheme)) return parse_http(text, protocol);
  std::string_view host = text;
  if (host.starts_with(kGrpcScheme)) host.remove_prefix(kGrpcScheme.size());
  if (host.ends_with('/')) host.remove_suffix(1);
  const Result<http::Authority> authority = http::Authority::parse(host);
  if (!authority) {
    return fail(
        Error::invalid_argument("invalid collector URL '{}': expected grpc://HOST:PORT, HOST:PORT or "
                                "http://HOST:PORT/PATH",
                                Url(text).redacted()));
  }
  const Protocol chosen = text.starts_with(kGrpcScheme) ? Protocol::kGrpc : protocol.value_or(Protocol::kGrpc);
  const std::uint16_t port = authority->port.value_or(chosen == Protocol::kGrpc ? kGrpcPort : kHttpPort);
  return Endpoint{chosen, authority_text(authority->host, port), ""};
}

}  // namespace skerry::otlp
