// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tls/tls_hosts.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/listener_flags.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/tls/tls_settings.h"

namespace skerry::platform::gateway {
namespace {

/// Keeps its session keys, and its last usable certificates, across reloads.
struct LoadedTlsServer final : Component {
  std::shared_ptr<net::TlsServer> server;
};

/// Null without certificates.
Result<std::shared_ptr<net::TlsServer>> load_tls_server(Setup& setup, const std::string& name,
                                                        const std::vector<net::TlsCertificate>& certificates,
                                                        const ClientRules& rules) {
  if (certificates.empty()) return nullptr;
  auto loaded = setup.component<LoadedTlsServer>(
      name, std::pair(certificates, rules), [&]() -> Result<std::shared_ptr<LoadedTlsServer>> {
        Result<std::shared_ptr<net::TlsServer>> server = rules.make_server(certificates);
        if (!server) return fail(std::move(server));
        auto component = std::make_shared<LoadedTlsServer>();
        component->server = *std::move(server);
        return component;
      });
  if (!loaded) return fail(std::move(loaded));
  return (*loaded)->server;
}

ClientRules client_rules_of(const HandshakeSettings& settings, ClientRules rules) {
  if (!settings.client_ca.value.empty()) rules = {settings.client_ca.value, false, rules.min_version};
  if (settings.sets_optional) rules.is_optional = settings.client_cert_optional;
  if (settings.min_version) rules.min_version = settings.min_version->value;
  return rules;
}

/// What a name below a wildcard starts from. An exception that the wildcard makes is not passed on.
ClientRules stricter_of(const ClientRules& section, const ClientRules& wildcard) {
  const bool adds_ca = section.client_ca.empty() || (section.is_optional && wildcard.requires_certificate());
  ClientRules rules = adds_ca ? wildcard : section;
  rules.min_version = std::max(section.min_version, wildcard.min_version);
  return rules;
}

}  // namespace

Result<std::shared_ptr<const TlsHosts>> TlsHosts::of(Setup& setup) {
  const std::optional<TlsSettings>& settings = setup.settings<TlsKeys>().tls;
  if (!settings || setup.options().server.tls || setup.settings<DryRun>().is_on) return nullptr;
  auto hosts = std::make_shared<TlsHosts>();
  Result<> loaded = hosts->load(setup, *settings);
  if (loaded) return hosts;
  const auto& flags = setup.settings<ListenerFlags>();
  const bool has_flags = !flags.certificate.chain.empty() || !flags.client_ca.empty();
  return fail(std::move(loaded).error().annotate(has_flags ? "gateway.tls or the --tls options" : "gateway.tls"));
}

Result<> TlsHosts::load(Setup& setup, const TlsSettings& settings) {
  const auto& flags = setup.settings<ListenerFlags>();
  std::vector<net::TlsCertificate> common = settings.handshake.files();
  if (!flags.certificate.chain.empty()) common = {flags.certificate};
  default_.rules = client_rules_of(settings.handshake, {});
  if (!flags.client_ca.empty()) default_.rules = {flags.client_ca, false, default_.rules.min_version};
  Result<std::shared_ptr<net::TlsServer>> server = load_tls_server(setup, "", common, default_.rules);
  if (!server) return fail(std::move(server));
  default_.server = *server;
  // Shorter keys come first, so a wildcard is loaded before the names that it covers.
  std::vector<std::pair<std::string, const TlsHostSettings*>> keys;
  for (const TlsHostSettings& host : settings.hosts) {
    for (const std::string& name : host.names) keys.emplace_back(name.substr(name.starts_with('*') ? 1 : 0), &host);
  }
  std::ranges::sort(keys, {}, [](const auto& key) { return key.first.size(); });
  for (const auto& [key, host] : keys) {
    const Entry& wider = entry_for(key);
    ClientRules rules = client_rules_of(host->handshake, stricter_of(default_.rules, wider.rules));
    // The flag is a promise that no client gets in without a certificate.
    if (!flags.client_ca.empty()) rules = {flags.client_ca, false, rules.min_version};
    const std::vector<net::TlsCertificate> own = host->handshake.files();
    std::vector<net::TlsCertificate> inherited = common;
    inherited.insert(inherited.end(), wider.files.begin(), wider.files.end());
    server = load_tls_server(setup, host->names.front(), own.empty() ? inherited : own, rules);
    if (!server) return fail(std::move(server).error().annotate(host->names.front()));
    named_[key] = {*server, rules, own.empty() ? wider.files : own};
  }
  if (!settings.acme) return {};
  for (const CertificateSettings& further : settings.handshake.certificates) {
    for (std::string& name : names_in_certificate(further.cert.value)) with_own_files_.insert(std::move(name));
  }
  for (const auto& [key, host] : keys) {
    if (!host->handshake.files().empty()) with_own_files_.insert(key);
  }
  AcmeCertificates::Hosts wanted;
  for (const std::string& name : settings.acme->hosts) wanted[name] = rules_below(name);
  auto acme = setup.component<AcmeCertificates>("", std::pair(*settings.acme, wanted), [&] {
    return AcmeCertificates::make(*settings.acme, wanted, setup.options().registry);
  });
  if (!acme) return fail(std::move(acme).error().annotate("acme"));
  acme_ = *std::move(acme);
  return {};
}

AcmeCertificates::AllRules TlsHosts::rules_below(const std::string& name) const {
  AcmeCertificates::AllRules all{rules_for(name)};
  for (const auto& [key, entry] : named_) {
    if (name.starts_with('*') && key.ends_with(name.substr(1)) && std::ranges::count(all, entry.rules) == 0)
      all.push_back(entry.rules);
  }
  return all;
}

const TlsHosts::Entry& TlsHosts::entry_for(std::string_view host) const {
  for (; !host.empty() && !named_.empty(); host.remove_prefix(std::min(host.find('.', 1), host.size()))) {
    if (const auto found = named_.find(host); found != named_.end()) return found->second;
  }
  return default_;
}

TlsHosts::Choice TlsHosts::choose(const ClientHello& hello) const {
  if (acme_ && std::ranges::count(hello.protocols, kAcmeProtocol) > 0)
    return {.server = acme_->challenge_server(hello.server_name), .is_challenge = true};
  const Entry& entry = entry_for(hello.server_name);
  if (!acme_) return {.server = entry.server, .rules = entry.rules};
  std::string name = hello.server_name;
  std::shared_ptr<net::TlsServer> other = entry.server;
  // A certificate for the very name comes before a wildcard.
  if (!with_own_files_.contains(name))
    other = acme_->server_for(name.replace(0, name.find('.'), "*"), entry.rules, other);
  return {.server = acme_->server_for(hello.server_name, entry.rules, other), .rules = entry.rules};
}

}  // namespace skerry::platform::gateway
