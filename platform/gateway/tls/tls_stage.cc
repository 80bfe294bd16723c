// SPDX-License-Identifier: Apache-2.0
//
// Answers ACME's challenges over HTTP, and keeps a request from a host whose rules its connection has not met. A client
// names one host in the handshake and may name any other in its requests.
#include "platform/gateway/listener_keys.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/tls/tls_front.h"
#include "platform/gateway/tls/tls_settings.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

bool meets_rules(const std::shared_ptr<const net::TlsInfo>& connection, const ClientRules& wanted) {
  const ClientRules* met = handshake_rules_of(connection);
  return met != nullptr && met->client_ca == wanted.client_ca && (connection->peer || !wanted.requires_certificate()) &&
         (wanted.min_version == net::TlsVersion::kTls12 || connection->version != "TLSv1.2");
}

class TlsRuleStage final : public Stage {
 public:
  TlsRuleStage(std::shared_ptr<const TlsHosts> hosts, const ListenerKeys& listeners)
      : hosts_(std::move(hosts)), listeners_(listeners) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Request& request = context->request;
    if (hosts_->acme() && request.path().starts_with(kAcmeChallengePath)) {
      std::string answer = hosts_->acme()->challenge_answer(request.path().substr(kAcmeChallengePath.size()));
      if (!answer.empty()) return respond_with(http::text(std::move(answer)));
    }
    const ClientRules& wanted =
        hosts_->rules_for(hosts_->has_named_hosts() ? lower_case(host_name(request.authority)) : std::string());
    if (request.connection && request.connection->tls) {
      return meets_rules(request.connection->tls, wanted) ? next(context) : respond_with(misdirected(*context));
    }
    if (!wanted.requires_certificate() || listeners_.redirects(*context)) return next(context);
    return respond_with(Error::permission_denied("this host requires a client certificate; use https"));
  }

 private:
  static http::Response misdirected(RequestContext& context) {
    return context.error_response(
        http::http_error(421, "this host has other TLS settings than the connection; open a new one with its name"));
  }

  const std::shared_ptr<const TlsHosts> hosts_;
  const ListenerKeys& listeners_;
};

Result<StagePtr> make_tls_rule_stage(Setup& setup) {
  Result<std::shared_ptr<const TlsHosts>> hosts = TlsHosts::of(setup);
  if (!hosts) return fail(std::move(hosts));
  if (!*hosts) return nullptr;
  return std::make_shared<TlsRuleStage>(*std::move(hosts), setup.settings<ListenerKeys>());
}

}  // namespace

Feature tls_feature() { return {.gateway_settings = section<TlsKeys>, .gateway_stage = make_tls_rule_stage}; }

}  // namespace skerry::platform::gateway
