// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/upstream.h"

#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/stage/sockets.h"
#include "platform/settings/service_name.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

enum class WrittenProtocol : std::uint8_t { kHttp1, kHttp2 };
BOOST_DESCRIBE_ENUM(WrittenProtocol, kHttp1, kHttp2)

struct UpstreamTlsSettings {
  FilePath ca;
  FilePath cert;
  FilePath key;
  std::string server_name;

  void declare(Fields& fields) {
    fields.add("ca", ca, "The CAs to trust instead of the system's, as PEM.");
    fields.add("cert", cert, "The gateway's client certificate, as PEM.");
    fields.add("key", key, "The private key of `cert`.");
    fields.add("server_name", server_name, "The name in the server's certificate, if it is not the URL's host.");
  }
  Result<> validate() const {
    if (cert.value.empty() != key.value.empty())
      return fail(Error::invalid_argument("set both cert and key, or neither"));
    return {};
  }
  bool operator==(const UpstreamTlsSettings&) const = default;
};

struct UpstreamTlsKeys {
  std::optional<UpstreamTlsSettings> tls;

  void declare(Fields& fields) { fields.add("upstream_tls", tls, "The certificates for an `https` URL."); }
};

struct UpstreamTlsClient final : Component {
  explicit UpstreamTlsClient(std::shared_ptr<net::TlsClient> made) : client(std::move(made)) {}

  const std::shared_ptr<net::TlsClient> client;
};

}  // namespace

void declare_upstream(Fields& fields, Route& route) {
  constexpr std::size_t kMaxServiceNameBytes = 63;
  fields.add("service", route.service, "A service in the registry.");
  fields.add("url", route.url,
             "Instead of `service`: a server, as `http://host:port`, `https://host` or `unix:/path`.");
  check_socket_address(fields, "url", route.url);
  std::optional<WrittenProtocol> protocol;
  fields.add("protocol", protocol, "Defaults to `http2` for a service and `http1` for a URL. gRPC needs `http2`.");
  const bool is_http1 = protocol ? protocol == WrittenProtocol::kHttp1 : !route.url.empty();
  route.protocol = is_http1 ? http::Protocol::kHttp1 : http::Protocol::kHttp2;
  section<UpstreamTlsKeys>(fields, route.settings);
  if (route.service.size() > kMaxServiceNameBytes ||
      route.service.find_first_not_of(kServiceNameCharacters) != std::string::npos) {
    fields.check(fail(invalid_field("service",
                                    "expected the name of a service in lower case (a-z, 0-9, - and _); for an address, "
                                    "write url: http://host:port")));
  }
}

Result<> normalize_upstream(Route& route) {
  // The messages do not quote the URL: it may hold a password.
  const auto refuse = [](std::string_view why) { return fail(Error::invalid_argument("{}", why)); };
  if (route.url.empty()) {
    if (!http::is_valid_authority(route.service)) return refuse("the service name is missing or invalid");
    return {};
  }
  if (!route.service.empty()) return refuse("set either a service or a url, not both");
  if (is_socket_url(route.url)) return {};
  const Result<http::Uri> uri = http::Uri::parse(route.url);
  if (!uri) {
    return refuse(
        "url: expected one http://host:port or https://host:port without credentials, also for WebSockets and gRPC, "
        "or unix:/path");
  }
  if (uri->target() != "/") return refuse("url: remove the path and query; use rewrite to change the request's path");
  route.url = uri->scheme + "://" + uri->authority();
  return {};
}

Result<> load_upstream_tls(Setup& setup, Route& route) {
  const std::optional<UpstreamTlsSettings>& tls = route.settings.get<UpstreamTlsKeys>().tls;
  if (!tls) return {};
  if (!route.url.starts_with("https://")) {
    return fail(invalid_field("upstream_tls", "needs an https url; services are called with the --tls-* flags"));
  }
  if (setup.settings<DryRun>().is_on) return {};
  auto loaded =
      setup.component<UpstreamTlsClient>(tls->server_name, *tls, [&]() -> Result<std::shared_ptr<UpstreamTlsClient>> {
        auto client = net::TlsClient::make({.ca = tls->ca.value,
                                            .certificate = {.chain = tls->cert.value, .key = tls->key.value},
                                            .server_name = tls->server_name});
        if (!client) return fail(std::move(client));
        return std::make_shared<UpstreamTlsClient>(*std::move(client));
      });
  if (!loaded) return fail(std::move(loaded).error().annotate("upstream_tls"));
  route.tls = (*loaded)->client;
  return {};
}

}  // namespace skerry::platform::gateway
