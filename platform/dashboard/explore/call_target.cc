// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/explore/call_target.h"

#include <utility>

#include "platform/dashboard/api/registry_view.h"

namespace skerry::platform::dashboard {

Task<std::unique_ptr<CallTarget>> CallTarget::find(GroupContext context, std::string service, std::string instance) {
  auto target = std::make_unique<CallTarget>();
  if (service == kGatewayTarget && !context.options.gateway.empty()) {
    const http::Uri gateway = co_await http::Uri::parse(context.options.gateway);
    target->scheme_ = gateway.scheme;
    target->authority_ = gateway.authority();
    target->address_ = {gateway.host, gateway.port};
    std::shared_ptr<net::TlsClient> tls;
    // The certificate of a gateway on this machine is for its public name, which the dashboard does not know.
    const Result<net::Address> ip = net::Address::from_ip(gateway.host, gateway.port);
    if (gateway.scheme == "https" && ip && ip->is_loopback()) {
      net::TlsClientOptions options{.accept_any_server = true};
      tls = co_await net::TlsClient::make(std::move(options));
    }
    target->connect(tls);
    co_return std::move(target);
  }
  const RegistryView registry = view_of(co_await context.options.read_registry());
  for (const ServiceView& registered : registry.services) {
    for (const InstanceView& candidate : registered.instances) {
      if (registered.name != service || (!instance.empty() && candidate.id != instance)) continue;
      target->instance_ = candidate.id;
      // As in a call from another service; with mutual TLS, the name selects the identity to verify.
      target->authority_ = http::is_valid_authority(service) ? service : candidate.address;
      target->address_ = co_await net::HostPort::parse(candidate.address);
      target->is_skerry_ = !candidate.admin_address.empty();
      target->connect(context.client.options().tls);
      co_return std::move(target);
    }
  }
  if (instance.empty()) co_return Error::not_found("no instance of {} is registered; start the service", service);
  co_return Error::not_found("{} has no instance {}; choose another", service, instance);
}

void CallTarget::connect(const std::shared_ptr<net::TlsClient>& tls) {
  http1_ = std::make_unique<http::Client>(http::ClientOptions{.tls = tls});
  http2_ = std::make_unique<http::Client>(http::ClientOptions{.protocol = http::Protocol::kHttp2, .tls = tls});
}

http::Handler CallTarget::grpc_handler() {
  return [this](http::Request&& request) { return send_by(http2_.get(), std::move(request)); };
}

Task<http::Response> CallTarget::send_by(http::Client* client, http::Request request) {
  request.scheme = scheme_;
  request.authority = request.headers.get("host").value_or(authority_);
  request.headers.remove("host");
  co_return co_await client->send(std::move(request), address_);
}

}  // namespace skerry::platform::dashboard
