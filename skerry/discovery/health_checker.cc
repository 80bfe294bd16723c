// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/health_checker.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/discovery/internal/endpoint_pool.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/internal/repeated_check.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/lock.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::discovery {
namespace {

using std::chrono::milliseconds;

// The shortest time between two looks at the directory, and between two attempts to become the active checker.
constexpr milliseconds kCheckerPause{200};
constexpr std::size_t kMaxConcurrentChecks = 256;
// A TTL check looks for a heartbeat four times per TTL, but at least this often.
constexpr milliseconds kMaxHeartbeatPoll{2'000};

// Whether a check of `a` is also one of `b`.
bool same_check(const Instance& a, const Instance& b) {
  return a.address == b.address && a.started_at == b.started_at && a.check == b.check;
}

bool is_checked_by(const HealthCheckerOptions& options, const Instance& instance) {
  return options.host_zone.empty() ? !instance.zone.starts_with(kHostZonePrefix) : instance.zone == options.host_zone;
}

bool refuses_certificate(const Result<>& probed) {
  for (const Error* error = probed ? nullptr : &probed.error(); error != nullptr; error = error->cause()) {
    if (error->code() == Code::kUnauthenticated) return true;
  }
  return false;
}

// The checker while it holds the lock. Belongs to one worker.
class ActiveChecker {
 public:
  ActiveChecker(Directory& directory, const HealthCheckerOptions& options, etcd::LockHeld held)
      : directory_(directory),
        store_(directory.registry()->health_store()),
        options_(options),
        held_(std::move(held)),
        http1_({.tls = options.tls}),
        http2_({.protocol = http::Protocol::kHttp2, .tls = options.tls}) {}

  Task<> run(Scope& scope) {
    const etcd::RangeResult earlier = co_await store_->list(
        etcd::KeyRange::prefix(settings_prefix(directory_.options().namespace_, Setting::kHealth)));
    for (const etcd::KeyValue& entry : earlier.key_values) checks_[entry.key] = std::make_shared<Check>();
    for (;;) {
      Live<std::uint64_t>::Watcher watcher = directory_.changes().watch();
      co_await follow_directory(scope);
      co_await sleep(kCheckerPause);
      (void)co_await watcher.changed();
    }
  }

 private:
  struct Check {
    Instance instance;
    Event stop;
    // What the registry has. An empty reason means that it has nothing.
    HealthVerdict recorded;
  };

  Task<> follow_directory(Scope& scope) {
    std::map<std::string, std::shared_ptr<Check>> before = std::exchange(checks_, {});
    for (Instance& instance : directory_.checked_instances()) {
      const std::string key = setting_key(Setting::kHealth, name_of(instance));
      if (!is_checked_by(options_, instance)) {
        if (const auto other = before.extract(key)) other.mapped()->stop.set();
        continue;
      }
      std::shared_ptr<Check>& check = checks_[key];
      if (auto known = before.extract(key)) check = std::move(known.mapped());
      if (check && same_check(check->instance, instance)) continue;
      if (check) check->stop.set();
      check = std::make_shared<Check>();
      check->recorded = {instance.status.healthy, instance.status.health_reason, instance.started_at};
      check->instance = std::move(instance);
      scope.go([this, started = check] {
        const bool is_ttl = started->instance.check->kind == CheckKind::kTtl;
        return race(is_ttl ? await_heartbeats(*started) : probe_repeatedly(*started), started->stop.wait());
      });
    }
    for (const auto& [key, check] : before) check->stop.set();
    for (const auto& [key, check] : before) co_await commit(etcd::Operation::remove(key));
  }

  // A checker that has lost the lock without noticing must not overwrite its successor's results.
  Task<> commit(etcd::Operation operation) {
    etcd::Txn txn;
    txn.when(etcd::create_revision_of(held_.key) == held_.token).then(std::move(operation));
    const etcd::TxnResult result = co_await store_->commit(std::move(txn));
    if (!result.succeeded) co_await etcd::lease_not_found();
  }

  Task<> record(Check& check, bool healthy, std::string reason) {
    const HealthVerdict verdict{healthy, as_reason(reason), check.instance.started_at};
    // A failure whose text changes with each check, as with a timestamp, must not cause a write each time.
    const bool same_kind = verdict.reason.substr(0, verdict.reason.rfind(": ")) ==
                           check.recorded.reason.substr(0, check.recorded.reason.rfind(": "));
    if (healthy == check.recorded.healthy && same_kind) co_return;
    co_await commit(etcd::Operation::put(setting_key(Setting::kHealth, name_of(check.instance)), to_json(verdict)));
    check.recorded = verdict;
    if (options_.on_result) options_.on_result(check.instance, healthy, verdict.reason);
  }

  // Calls verify the service's name, so a certificate need not have the instance's address. Under mutual TLS it never
  // has, and only a service name gets the project's CA and this process's identity.
  Task<> probe(std::string service, HealthCheck check, net::HostPort address) {
    const ProbeClients clients{&http1_, &http2_};
    if (!check.tls || options_.tls == nullptr) co_return co_await probe_instance(clients, check, address);
    const bool has_identity = net::internal::ServiceTlsClient::encrypts(options_.tls.get(), service);
    const std::string by_address;
    Result<> first = co_await probe_instance(clients, check, address, has_identity ? service : by_address).result();
    if (!refuses_certificate(first)) co_return co_await std::move(first);
    Result<> second = co_await probe_instance(clients, check, address, has_identity ? by_address : service).result();
    co_await std::move(refuses_certificate(second) ? first : second);
  }

  Task<> probe_repeatedly(Check& check) {
    const HealthCheck how = *check.instance.check;
    const net::HostPort address = co_await net::HostPort::parse(check.instance.address);
    co_await check_repeatedly(
        {.rounds = {milliseconds(how.interval_ms)}, .thresholds = {how.failures}},
        [&]() -> Task<> {
          co_await slots_.acquire();
          const Defer release([this] { slots_.release(); });
          co_await with_probe_timeout(how, probe(check.instance.service, how, address));
        },
        [&](const Result<>& probed) {
          return record(check, probed.has_value(), describe_result(how, address, probed));
        });
  }

  // Measures on the checker's own clock. A new checker cannot know the age of the last heartbeat, so it keeps the
  // recorded result until it sees another heartbeat or the TTL passes.
  Task<> await_heartbeats(Check& check) {
    const milliseconds ttl(check.instance.check->interval_ms);
    const std::string key = heartbeat_key(name_of(check.instance));
    std::optional<etcd::Revision> seen;
    for (auto last = steady_now();;) {
      const auto asked = steady_now();
      const std::optional<etcd::KeyValue> beat = co_await store_->get(key);
      const etcd::Revision revision = beat ? beat->mod_revision : 0;
      if (beat && (seen ? revision != *seen : check.recorded.reason.empty())) {
        last = steady_now();
        const bool healthy = beat->value.empty();
        const std::string reason = healthy ? "TTL passed" : "TTL failed, as the instance reports: " + beat->value;
        co_await record(check, healthy, reason);
      } else if (asked - last > ttl) {
        co_await record(check, false, fmt::format("TTL failed: no heartbeat for {} ms", ttl.count()));
      }
      seen = revision;
      co_await skerry::internal::pause_between_rounds(std::min(ttl / 4, kMaxHeartbeatPoll));
    }
  }

  Directory& directory_;
  const std::shared_ptr<etcd::Client> store_;
  const HealthCheckerOptions& options_;
  const etcd::LockHeld held_;
  http::Client http1_;
  http::Client http2_;
  Semaphore slots_{kMaxConcurrentChecks};
  // By the key of the result.
  std::map<std::string, std::shared_ptr<Check>> checks_;
};

}  // namespace

Task<> run_health_checks(std::shared_ptr<Directory> directory, HealthCheckerOptions options) {
  const std::shared_ptr<etcd::Client> store = directory->registry() ? directory->registry()->health_store() : nullptr;
  if (store == nullptr) co_return;
  for (;;) {
    Live<std::uint64_t>::Watcher watcher = directory->changes().watch();
    if (std::ranges::none_of(directory->checked_instances(), std::bind_front(is_checked_by, std::cref(options)))) {
      (void)co_await watcher.changed();
    } else {
      const etcd::LockOptions lock{.name = checker_lock(directory->options().namespace_) +
                                           (options.host_zone.empty() ? "" : "-" + options.host_zone)};
      Result<> ended = co_await etcd::with_lock(store, lock, [&](etcd::LockHeld held) -> Task<> {
                         ActiveChecker checker(*directory, options, std::move(held));
                         co_await with_scope([&](Scope& scope) { return checker.run(scope); });
                       }).result();
      if (!ended && !etcd::is_transient(ended.error()) && !etcd::is_lease_lost(ended.error()))
        co_await std::move(ended);
    }
    co_await sleep(kCheckerPause);
  }
}

}  // namespace skerry::discovery
