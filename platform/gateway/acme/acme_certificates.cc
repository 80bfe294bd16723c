// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/acme_certificates.h"

#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "platform/gateway/acme/dns_command.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/resilience/backoff.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::chrono::milliseconds kChallengePollInterval{500};
/// How long the other gateways get to read a challenge.
constexpr std::chrono::milliseconds kChallengeSpreadDelay = 3 * kChallengePollInterval;
/// The stores are read this often for a host that needs a certificate, and every so many rounds for all.
constexpr std::chrono::seconds kStorePollInterval{1};
constexpr std::uint64_t kRoundsPerFullRead = 60;
constexpr std::chrono::minutes kOrderTimeout{5};
constexpr std::chrono::hours kMaxOrderDelay{6};
constexpr std::chrono::hours kMaxRequestedPause{24};
constexpr const char* kAccountEntry = "account.pem";
constexpr const char* kChallengeEntry = "challenge.json";
/// Begins a line before the PEM blocks. The certificate's own dates cannot tell, because CAs round and backdate them.
constexpr std::string_view kObtainedLabel = "Obtained: ";

/// A shell would expand a file name with a star.
std::string entry_of(std::string_view host, std::string_view ending) {
  return fmt::format("{}{}{}", host.starts_with('*') ? "_." : "", without_wildcard(host), ending);
}

std::int64_t acme_time() {
  return std::chrono::floor<std::chrono::milliseconds>(system_now()).time_since_epoch().count();
}

std::string acme_time_text(std::chrono::system_clock::time_point time) {
  return format_rfc3339<std::chrono::seconds>(time);
}

Result<std::shared_ptr<net::TlsServer>> make_challenge_server(const AcmeChallenge& challenge) {
  if (challenge.token.empty()) return nullptr;
  Result<net::TlsCertificate> certificate = make_challenge_certificate(challenge.host, challenge.key_authorization);
  if (!certificate) return fail(std::move(certificate));
  return net::TlsServer::make({.certificates = {*std::move(certificate)}, .protocols = {std::string(kAcmeProtocol)}});
}

/// A mistake in the rules must show now, not when the first certificate arrives.
Result<> check_client_rules(const std::string& name, const ClientRules& rules) {
  if (rules.client_ca.empty()) return {};
  Result<net::TlsCertificate> any = make_challenge_certificate(name, "");
  if (!any) return fail(std::move(any));
  Result<std::shared_ptr<net::TlsServer>> server = rules.make_server({*std::move(any)});
  return server ? Result<>() : fail(std::move(server));
}

}  // namespace

bool AcmeCertificates::Certificate::has_expired() const {
  return std::chrono::floor<std::chrono::seconds>(system_now()) >= validity.expires;
}

bool AcmeCertificates::Certificate::replaces(const Certificate* other) const {
  return other == nullptr ||
         std::pair(!has_expired(), obtained_at) > std::pair(!other->has_expired(), other->obtained_at);
}

bool AcmeCertificates::Host::is_due() const { return !certificate || system_now() >= certificate->validity.renewal(); }

bool AcmeCertificates::Host::wants_order() const { return is_forced || (is_due() && acme_time() >= failure.retry_at); }

Result<std::shared_ptr<AcmeCertificates>> AcmeCertificates::make(const AcmeSettings& settings, const Hosts& hosts,
                                                                 std::shared_ptr<skerry::etcd::Client> registry) {
  std::shared_ptr<AcmeCertificates> made(new AcmeCertificates(settings));
  made->shared_ = made->folder_ = make_folder_store(settings);
  if (!settings.shared_secret.value.empty()) {
    if (!registry) return fail(invalid_field("shared_secret", "needs a registry; start the gateway with --etcd"));
    made->shared_ = make_registry_store(settings, std::move(registry));
  }
  if (const std::string& program = settings.dns_command.value; !program.empty() && ::access(program.c_str(), X_OK) != 0)
    return fail(invalid_field("dns_command", program + " is no executable file; name one program, without arguments"));
  if (!settings.ca.value.empty()) {
    Result<std::shared_ptr<net::TlsClient>> tls = net::TlsClient::make({.ca = settings.ca.value});
    if (!tls) return fail(std::move(tls));
    made->tls_ = *std::move(tls);
  }
  for (const auto& [name, rules] : hosts) {
    for (const ClientRules& one : rules) {
      if (Result<> usable = check_client_rules(name, one); !usable) return fail(std::move(usable));
    }
    // run() reports a file that cannot be read.
    const std::string pem = read_stored_file(settings, entry_of(name, ".pem")).value_or("");
    const auto stored = load(name, rules, pem);
    if (!stored && !pem.empty())
      log::warning("replacing a damaged certificate", {{"host", name}, {"error", stored.error().message()}});
    Host& host = made->hosts_[name] = {.rules = rules, .certificate = stored.value_or(nullptr)};
    if (stored) continue;
    for (std::string& text : read_files_of_all_servers(settings, entry_of(name, ".pem"))) {
      const auto former = load(name, rules, std::move(text));
      if (former && (*former)->replaces(host.former.get())) host.former = *former;
    }
  }
  return made;
}

Result<std::shared_ptr<const AcmeCertificates::Certificate>> AcmeCertificates::load(const std::string& name,
                                                                                    const AllRules& rules,
                                                                                    std::string pem) {
  Result<Validity> validity = validity_of(pem, name);
  if (!validity) return fail(std::move(validity));
  std::vector<std::shared_ptr<net::TlsServer>> servers;
  for (const ClientRules& one : rules) {
    Result<std::shared_ptr<net::TlsServer>> server = one.make_server({{pem, pem}});
    if (!server) return fail(std::move(server));
    servers.push_back(*std::move(server));
  }
  std::string_view note = pem.starts_with(kObtainedLabel) ? std::string_view(pem).substr(kObtainedLabel.size()) : "";
  const std::chrono::milliseconds begins = validity->begins.time_since_epoch();
  const std::int64_t obtained_at = parse_number<std::int64_t>(take_until(note, '\n')).value_or(begins.count());
  return std::make_shared<const Certificate>(Certificate{std::move(pem), *validity, std::move(servers), obtained_at});
}

AcmeCertificates::Host AcmeCertificates::state_of(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  return hosts_.at(name);
}

template <class Change>
void AcmeCertificates::change(const std::string& name, Change change) {
  const std::lock_guard lock(mutex_);
  change(hosts_.at(name));
}

std::shared_ptr<net::TlsServer> AcmeCertificates::server_for(std::string_view name, const ClientRules& rules,
                                                             const std::shared_ptr<net::TlsServer>& other) const {
  const std::lock_guard lock(mutex_);
  const auto found = hosts_.find(name);
  if (found == hosts_.end()) return other;
  const Certificate* best = (found->second.certificate ? found->second.certificate : found->second.former).get();
  const AllRules& known = found->second.rules;
  const auto place = std::ranges::find(known, rules);
  if (best == nullptr || place == known.end() || (other && best->has_expired())) return other;
  return best->servers[static_cast<std::size_t>(place - known.begin())];
}

std::shared_ptr<net::TlsServer> AcmeCertificates::challenge_server(std::string_view host) const {
  const std::lock_guard lock(mutex_);
  return host == challenge_.host ? challenge_server_ : nullptr;
}

std::string AcmeCertificates::challenge_answer(std::string_view token) const {
  const std::lock_guard lock(mutex_);
  return token == challenge_.token ? challenge_.key_authorization : "";
}

Task<> AcmeCertificates::run() {
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return follow_challenge(); });
    scope.go([this] { return follow_stores(); });
    co_await order_when_due();
  });
}

Task<> AcmeCertificates::follow_challenge() {
  // follow_stores() reports a store that fails.
  for (;; co_await sleep(kChallengePollInterval)) (void)co_await read_challenge().result();
}

Task<> AcmeCertificates::read_challenge() {
  const std::string text = co_await shared_->get(kChallengeEntry);
  AcmeChallenge stored = parse_json<AcmeChallenge>(text).value_or(AcmeChallenge());
  if (const std::lock_guard lock(mutex_); stored == challenge_) co_return;
  if (!is_dns_name(stored.host)) stored = {};
  std::shared_ptr<net::TlsServer> server = co_await blocking([stored] { return make_challenge_server(stored); });
  const std::lock_guard lock(mutex_);
  challenge_ = std::move(stored);
  challenge_server_.swap(server);
}

Task<> AcmeCertificates::present(AcmeChallenge challenge) {
  co_await shared_->put(kChallengeEntry, to_json(challenge));
  co_await sleep(kChallengeSpreadDelay);
  co_await read_challenge();
}

Task<> AcmeCertificates::follow_stores() {
  for (std::uint64_t round = 0;; ++round) {
    for (const std::string& name : hosts_ | std::views::keys) {
      const Host host = state_of(name);
      if (round % kRoundsPerFullRead == 0 || host.is_due() || !host.storage_problem.empty()) co_await synchronize(name);
    }
    co_await skerry::internal::pause_between_rounds(kStorePollInterval);
  }
}

Task<> AcmeCertificates::synchronize(std::string name) {
  Result<> outcome = co_await exchange_with(shared_.get(), name).result();
  if (folder_ != shared_) {
    Result<> kept = co_await exchange_with(folder_.get(), name).result();
    if (outcome) outcome = std::move(kept);
  }
  const std::string text = (co_await shared_->get(entry_of(name, ".failure")).result()).value_or("");
  const AcmeFailure failure = parse_json<AcmeFailure>(text).value_or(AcmeFailure());
  if (!outcome && outcome.error().code() == Code::kCancelled) co_return;
  note_storage(name, &Host::storage_problem, outcome);
  change(name, [&](Host& host) {
    if (failure.at > host.failure.at) host.failure = failure;
  });
}

Task<> AcmeCertificates::exchange_with(AcmeStore* store, std::string name) {
  const std::string pem = co_await store->get(entry_of(name, ".pem"));
  Host host = state_of(name);
  if (host.certificate && host.certificate->pem == pem) co_return;
  if (!pem.empty()) {
    // One that cannot be loaded is replaced below, or by the next order.
    const auto stored = co_await blocking([name, rules = host.rules, pem] { return load(name, rules, pem); }).result();
    change(name, [&](Host& now) {
      if (stored && (*stored)->replaces(now.certificate.get())) now.certificate = *stored;
      host = now;
    });
  }
  if (host.certificate && host.certificate->pem != pem)
    co_await store->put(entry_of(name, ".pem"), host.certificate->pem);
}

Task<> AcmeCertificates::order_when_due() {
  for (;; co_await skerry::internal::pause_between_rounds(kStorePollInterval)) {
    for (const std::string& name : hosts_ | std::views::keys) {
      Result<> done;
      if (state_of(name).wants_order())
        done = co_await shared_->exclusively([this, &name] { return order_unless_done(name); }).result();
      if (!done && done.error().code() == Code::kCancelled) co_return;
      // Such a failure keeps an order from reaching the CA, so the next round may try again.
      note_storage(name, &Host::locking_problem, done);
    }
  }
}

void AcmeCertificates::note_storage(const std::string& name, std::string Host::* problem, const Result<>& outcome) {
  const std::string text = outcome ? "" : "cannot use the storage: " + outcome.error().message();
  bool is_new = false;
  change(name, [&](Host& host) { is_new = std::exchange(host.*problem, text).empty() && !text.empty(); });
  if (is_new)
    log::error("cannot use the storage for certificates", {{"host", name}, {"error", outcome.error().message()}});
}

Task<> AcmeCertificates::order_unless_done(std::string name) {
  co_await synchronize(name);
  if (!state_of(name).wants_order()) co_return;
  // A store that cannot hold these would lose the certificate, too.
  co_await shared_->put(kChallengeEntry, "{}");
  auth::Key account = co_await account_key();
  change(name, [](Host& host) { host.is_forced = false; });
  std::chrono::milliseconds timeout = kOrderTimeout;
  if (!settings_.dns_command.value.empty()) timeout += kDnsCommandTimeout + settings_.dns_delay;
  Result<> ordered = co_await with_timeout(timeout, order(name, std::move(account))).result();
  if (!ordered && ordered.error().code() == Code::kCancelled) co_await ordered.error();
  if (!ordered) co_await note_failure(name, ordered.error());
  co_await synchronize(name);
  co_await shared_->put(entry_of(name, ".failure"), to_json(state_of(name).failure));
  co_await shared_->put(kChallengeEntry, "{}");
}

Task<> AcmeCertificates::order(std::string name, auth::Key account) {
  AcmeClient client(settings_, tls_, std::move(account),
                    [this](AcmeChallenge challenge) { return present(std::move(challenge)); });
  std::string pem = co_await client.obtain(name);
  // The gateway that obtained the previous one may have a faster clock.
  const std::shared_ptr<const Certificate> previous = state_of(name).certificate;
  pem.insert(0, fmt::format("{}{}\n", kObtainedLabel, std::max(acme_time(), previous ? previous->obtained_at + 1 : 0)));
  const std::shared_ptr<const Certificate> certificate =
      co_await blocking([name, rules = state_of(name).rules, pem] { return load(name, rules, pem); });
  change(name, [&](Host& host) { host.certificate = certificate; });
  const std::string expiry = acme_time_text(certificate->validity.expires);
  // Otherwise the orders would follow each other without a pause.
  if (state_of(name).is_due())
    co_await Error::failed_precondition("the new certificate expires at {}; check the clock", expiry);
  change(name, [](Host& host) { host.failure = {.at = acme_time()}; });
  log::info("obtained a certificate", {{"host", name}, {"expires", expiry}});
}

Task<auth::Key> AcmeCertificates::account_key() {
  const std::string stored = co_await shared_->get(kAccountEntry);
  if (Result<auth::Key> key = auth::Key::from_pem(stored, "ES256"); key && key->private_pem())
    co_return *std::move(key);
  if (!stored.empty()) log::warning("the ACME account's key is damaged; creating another account");
  auth::Key key = co_await auth::Key::generate("ES256");
  std::string pem = co_await key.private_pem();
  co_await shared_->put(kAccountEntry, std::move(pem));
  co_return std::move(key);
}

Task<> AcmeCertificates::note_failure(std::string name, Error error) {
  const std::uint32_t count = state_of(name).failure.count + 1;
  // retry_after() would cut it to an hour, and a CA's limits last longer.
  std::string_view seconds = error.detail(kRetryAfterDetail);
  const std::chrono::seconds asked(parse_number(take_until(seconds, '.')).value_or(0));
  const std::chrono::nanoseconds usual =
      backoff_delay({.first = settings_.retry_delay, .max = kMaxOrderDelay, .factor = 2, .jitter = 0.1}, count);
  const auto pause = std::chrono::ceil<std::chrono::milliseconds>(
      std::max(usual, std::chrono::nanoseconds(std::min<std::chrono::seconds>(asked, kMaxRequestedPause))));
  const std::int64_t now = acme_time();
  const AcmeFailure failure{count, now, now + pause.count(), error.message()};
  // Stored before it shows, so that a restart in response keeps the pause. The caller reports a store that fails.
  (void)co_await shared_->put(entry_of(name, ".failure"), to_json(failure)).result();
  change(name, [&](Host& host) { host.failure = failure; });
  log::error("cannot obtain a certificate",
             {{"host", name}, {"error", error.message()}, {"next_attempt", acme_time_text(system_now() + pause)}});
}

void AcmeCertificates::report(std::vector<MechanismState>& states) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, host] : hosts_) {
    MechanismState state{.kind = "acme", .name = name, .state = "ok", .reason = host.storage_problem};
    if (state.reason.empty()) state.reason = host.locking_problem;
    if (!host.failure.reason.empty()) {
      state.reason += (state.reason.empty() ? "" : "; ") + host.failure.reason;
      const std::chrono::system_clock::time_point next{std::chrono::milliseconds(host.failure.retry_at)};
      if (host.is_due()) state.details["next_attempt"] = acme_time_text(next);
    }
    if (host.certificate) state.details["expires"] = acme_time_text(host.certificate->validity.expires);
    if (!host.certificate || host.certificate->has_expired()) {
      state.state = state.reason.empty() ? "pending" : "failing";
    } else if (!state.reason.empty()) {
      state.state = "renewal_failing";
    }
    states.push_back(std::move(state));
  }
}

Result<bool> AcmeCertificates::set_switch(const SwitchRequest& request) {
  if (request.kind != "acme" || !hosts_.contains(request.name)) return false;
  if (request.position != "renew") return fail(Error::invalid_argument("the only position for acme is renew"));
  change(request.name, [](Host& host) { host.is_forced = true; });
  return true;
}

}  // namespace skerry::platform::gateway
