// SPDX-License-Identifier: Apache-2.0
//
// AcmeCertificates keeps a certificate for each host of `tls.acme`. Gateways that share a store take turns: the one
// with the store's lock orders a certificate, all of them present its challenge, and all adopt the result. A failure
// is stored too, so that neither restarts nor further gateways add to what the CA counts against its limits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "platform/gateway/acme/acme_client.h"
#include "platform/gateway/acme/acme_store.h"
#include "platform/gateway/acme/x509.h"
#include "platform/gateway/client_rules.h"
#include "platform/gateway/stage/component.h"

namespace skerry::platform::gateway {

struct AcmeFailure {
  /// In a row.
  std::uint32_t count = 0;
  /// Unix times, in milliseconds.
  std::int64_t at = 0;
  std::int64_t retry_at = 0;
  std::string reason = {};
};
BOOST_DESCRIBE_STRUCT(AcmeFailure, (), (count, at, retry_at, reason))

inline constexpr std::string_view kAcmeProtocol = "acme-tls/1";
inline constexpr std::string_view kAcmeChallengePath = "/.well-known/acme-challenge/";

class AcmeCertificates final : public Component {
 public:
  /// The names below a wildcard may have several rules.
  using AllRules = std::vector<ClientRules>;
  using Hosts = std::map<std::string, AllRules>;

  /// Loads the certificates that the folder has. Blocks, and writes nothing. `registry` may be null.
  static Result<std::shared_ptr<AcmeCertificates>> make(const AcmeSettings& settings, const Hosts& hosts,
                                                        std::shared_ptr<skerry::etcd::Client> registry);

  /// With a valid certificate, else `other`, else with an expired one. Both `other` and the result may be null.
  /// `name` is compared with `tls.acme.hosts` literally.
  std::shared_ptr<net::TlsServer> server_for(std::string_view name, const ClientRules& rules,
                                             const std::shared_ptr<net::TlsServer>& other) const;
  /// Each is null or empty if there is none.
  std::shared_ptr<net::TlsServer> challenge_server(std::string_view host) const;
  std::string challenge_answer(std::string_view token) const;

  Task<> run() override;
  void report(std::vector<MechanismState>& states) const override;
  /// The position "renew" orders a certificate at once.
  Result<bool> set_switch(const SwitchRequest& request) override;

 private:
  struct Certificate {
    std::string pem;
    Validity validity;
    /// One for each of the host's rules.
    std::vector<std::shared_ptr<net::TlsServer>> servers;
    /// Unix time in milliseconds.
    std::int64_t obtained_at = 0;

    bool has_expired() const;
    /// `other` may be null.
    bool replaces(const Certificate* other) const;
  };
  struct Host {
    AllRules rules = {};
    std::shared_ptr<const Certificate> certificate = nullptr;
    /// From an earlier `directory`. It is served until the present one has delivered.
    std::shared_ptr<const Certificate> former = nullptr;
    AcmeFailure failure = {};
    /// Why the stores may lack the certificate, or could not be read.
    std::string storage_problem = {};
    /// Why an order could not begin, or be recorded.
    std::string locking_problem = {};
    bool is_forced = false;

    bool is_due() const;
    bool wants_order() const;
  };

  explicit AcmeCertificates(AcmeSettings settings) : settings_(std::move(settings)) {}
  static Result<std::shared_ptr<const Certificate>> load(const std::string& name, const AllRules& rules,
                                                         std::string pem);
  Host state_of(const std::string& name) const;
  template <class Change>
  void change(const std::string& name, Change change);

  Task<> follow_challenge();
  Task<> read_challenge();
  Task<> present(AcmeChallenge challenge);
  Task<> follow_stores();
  /// Brings this gateway and the stores to the newest certificate that any of them has.
  Task<> synchronize(std::string name);
  Task<> exchange_with(AcmeStore* store, std::string name);
  Task<> order_when_due();
  Task<> order_unless_done(std::string name);
  Task<> order(std::string name, auth::Key account);
  Task<auth::Key> account_key();
  void note_storage(const std::string& name, std::string Host::* problem, const Result<>& outcome);
  Task<> note_failure(std::string name, Error error);

  const AcmeSettings settings_;
  std::shared_ptr<net::TlsClient> tls_;
  std::shared_ptr<AcmeStore> folder_;
  /// The registry, or else the folder.
  std::shared_ptr<AcmeStore> shared_;

  /// Guards the values of `hosts_`, whose keys are fixed, and the challenge.
  mutable std::mutex mutex_;
  std::map<std::string, Host, std::less<>> hosts_;
  AcmeChallenge challenge_;
  std::shared_ptr<net::TlsServer> challenge_server_;
};

}  // namespace skerry::platform::gateway
