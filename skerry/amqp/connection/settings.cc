// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/settings.h"

#include <charconv>
#include <utility>

#include "skerry/amqp/protocol/wire.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"

namespace skerry::amqp::internal {
namespace {

// Precondition: the escapes are well-formed.
std::string unescaped(std::string_view text) { return *http::percent_decode(text); }

bool apply_parameter(Settings& settings, std::string_view name, const std::string& value) {
  std::uint32_t number = 0;
  const auto parsed = std::from_chars(value.data(), value.data() + value.size(), number);
  const bool is_number = parsed.ec == std::errc() && parsed.ptr == value.data() + value.size();
  const bool is_short = is_number && std::in_range<std::uint16_t>(number);
  if (name == "heartbeat" && is_short) {
    settings.heartbeat_seconds = static_cast<std::uint16_t>(number);
  } else if (name == "channel_max" && is_short) {
    settings.max_channel = static_cast<std::uint16_t>(number);
  } else if (name == "frame_max" && is_number && (number == 0 || number >= kMinRequestedFrameBytes)) {
    settings.max_frame_bytes = number;
  } else if (name == "connection_timeout" && is_number && number > 0) {
    settings.connect_timeout = std::chrono::milliseconds(number);
  } else if (name == "auth_mechanism" && (value == "plain" || value == "external")) {
    settings.external_login = value == "external";
  } else if (name == "cacertfile" && settings.tls) {
    settings.tls->ca = value;
  } else if (name == "certfile" && settings.tls) {
    settings.tls->certificate.chain = value;
  } else if (name == "keyfile" && settings.tls) {
    settings.tls->certificate.key = value;
  } else if (name == "server_name_indication" && settings.tls) {
    settings.tls->server_name = value;
  } else {
    return false;
  }
  return true;
}

std::unexpected<Error> invalid_url(std::string_view problem) {
  return fail(Error::invalid_argument("invalid AMQP URL: {}", problem));
}

}  // namespace

Result<Settings> parse_url(std::string_view url) {
  Settings settings;
  Url parts(url);
  if (parts.scheme == "amqps") {
    settings.tls = net::TlsClientOptions{.protocols = {}};
  } else if (parts.scheme != "amqp") {
    return invalid_url("it must start with amqp:// or amqps://");
  }
  if (!http::percent_decode(url)) return invalid_url("write % as %25");
  if (parts.path.contains('@') || parts.query.contains('@'))
    return invalid_url("write /, ? and @ in values as %2F, %3F and %40");
  if (parts.login) {
    settings.user = unescaped(parts.user);
    settings.password = unescaped(parts.password);
  }
  if (!parts.path.empty()) settings.virtual_host = unescaped(parts.path);
  if (settings.virtual_host.size() > kMaxShortStringBytes) return invalid_url("the virtual host is too long");
  do {
    std::string host(take_until(parts.hosts, ','));
    if (!host.contains(':') || host.ends_with(']')) host += settings.tls ? ":5671" : ":5672";
    Result<net::HostPort> parsed = net::HostPort::parse(host);
    if (!parsed || parsed->host.empty()) return invalid_url("expected HOST or HOST:PORT, separated by commas");
    settings.hosts.push_back(*std::move(parsed));
  } while (!parts.hosts.empty());
  while (!parts.query.empty()) {
    std::string_view value = take_until(parts.query, '&');
    const std::string_view name = take_until(value, '=');
    if (!apply_parameter(settings, name, unescaped(value))) {
      return invalid_url(
          "the parameters are heartbeat and channel_max (0 to 65535), frame_max (0 or at least 8192), "
          "connection_timeout (at least 1), auth_mechanism (plain or external), and "
          "with amqps:// cacertfile, certfile, keyfile and server_name_indication");
    }
  }
  return settings;
}

}  // namespace skerry::amqp::internal
