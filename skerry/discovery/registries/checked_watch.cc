// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/checked_watch.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/discovery/internal/activator_metadata.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/internal/repeated_check.h"

namespace skerry::discovery {
namespace {

constexpr std::size_t kMaxOwnProbes = 256;
constexpr std::size_t kMaxRememberedWarnings = 10'000;
constexpr std::chrono::seconds kFirstChecksTimeout{3};
constexpr std::chrono::milliseconds kHeartbeatLookInterval{250};

std::int64_t heartbeat_clock() { return system_now().time_since_epoch() / std::chrono::milliseconds(1); }

std::optional<HealthCheck> check_for(const Instance& instance, std::optional<HealthCheck> usual) {
  if (instance.check || !usual) return instance.check;
  if (!instance.started_at.empty() && !instance.status.persistent) {
    // A Skerry process has neither the path nor the port of Spring's actuator.
    usual->kind = CheckKind::kTcp;
    usual->port = 0;
  }
  const auto secure = instance.metadata.find("secure");
  if (usual->port == 0 && secure != instance.metadata.end() && secure->second == "true") usual->tls = true;
  if (usual->kind == CheckKind::kTcp) usual->tls = false;
  return usual;
}

}  // namespace

Result<std::string> heartbeat_setting(const Instance& instance, std::string_view problem) {
  if (!instance.check || instance.check->kind != CheckKind::kTtl) {
    return fail(Error::failed_precondition("{} has no TTL check; register it with --check ttl", instance.id));
  }
  return fmt::format("{} {}", heartbeat_clock(), as_reason(problem));
}

CheckedWatch::CheckedWatch(RegistryWatch watcher, std::optional<HealthCheck> default_check)
    : watcher_(std::move(watcher)), default_check_(std::move(default_check)), slots_(kMaxOwnProbes) {}

Task<> CheckedWatch::run() {
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return complete(); });
    for (;;) {
      co_await has_unstarted_.wait();
      has_unstarted_.reset();
      for (const std::shared_ptr<Check>& check : std::exchange(unstarted_, {})) {
        scope.go([this, check] { return race(keep_checking(check), check->stop.wait()); });
      }
    }
  });
}

Task<> CheckedWatch::complete() {
  co_await listed_.wait();
  std::vector<std::shared_ptr<Check>> first;
  for (const auto& [name, service] : services_) {
    for (const auto& [id, check] : service.checks) first.push_back(check);
  }
  const auto deadline = steady_now() + kFirstChecksTimeout;
  for (const std::shared_ptr<Check>& check : first)
    (void)co_await with_deadline(deadline, check->has_run.wait()).result();
  RegistryUpdate all{.prefixes = {}};
  if (!watcher_.only_requested) {
    all.prefixes.push_back(namespace_prefix(watcher_.namespace_));
    for (const auto& [name, service] : services_) append_entries(service, all.entries.key_values);
  }
  is_complete_ = true;
  watcher_.on_update(all);
}

void CheckedWatch::warn(const std::string& warning) {
  if (warned_.size() == kMaxRememberedWarnings) warned_.clear();
  if (warned_.insert(warning).second) watcher_.on_warning(warning);
}

void CheckedWatch::set_settings(TextMap settings) {
  if (settings_ == settings) return;
  settings_ = std::move(settings);
  RegistryUpdate update{.prefixes = {}, .is_complete = is_complete_};
  for (const Setting setting : {Setting::kBalancing, Setting::kDrain, Setting::kWeight}) {
    const std::string& prefix = update.prefixes.emplace_back(settings_prefix(watcher_.namespace_, setting));
    for (const auto& [key, value] : *settings_) {
      if (key.starts_with(prefix)) update.entries.key_values.push_back({.key = key, .value = value});
    }
  }
  watcher_.on_update(update);
}

void CheckedWatch::set_instances(const std::string& service, std::vector<Instance> instances, bool after_loss,
                                 const std::function<bool(const std::string&)>& has_expired) {
  std::map<std::string, Instance> by_id;
  for (Instance& instance : instances) {
    if (instance.namespace_ != watcher_.namespace_) continue;
    if (const Result<> valid = instance.validate(); !valid) {
      warn(as_reason(fmt::format("ignored: {} of {}: {}", instance.id, service, valid.error().message())));
      continue;
    }
    // A process that has died can be listed beside its successor.
    Instance& kept = by_id[instance.id];
    if (kept.started_at <= instance.started_at) kept = std::move(instance);
  }
  const auto at = services_.try_emplace(service).first;
  if (std::exchange(at->second.is_reported, true) && at->second.instances == by_id) return;
  at->second.instances = std::move(by_id);
  plan_checks(at->second);
  RegistryUpdate update{.entries = {.after_loss = after_loss},
                        .prefixes = {service_prefix(service, watcher_.namespace_),
                                     setting_key(Setting::kHealth, {watcher_.namespace_, service, ""})},
                        .is_complete = is_complete_,
                        .has_expired = has_expired};
  append_entries(at->second, update.entries.key_values);
  watcher_.on_update(update);
}

void CheckedWatch::forget(const std::string& service) {
  set_instances(service, {}, false, [](const std::string&) { return false; });
  services_.erase(service);
}

std::set<std::string> CheckedWatch::services() const {
  std::set<std::string> names;
  for (const auto& [name, service] : services_) names.insert(name);
  return names;
}

void CheckedWatch::plan_checks(Service& service) {
  auto former = std::exchange(service.checks, {});
  for (const auto& [id, instance] : service.instances) {
    const std::optional<HealthCheck> how = check_for(instance, default_check_);
    if (!how || !instance.status.healthy || instance.metadata.contains(kActivatorMetadata)) continue;
    const auto known = former.find(id);
    if (known != former.end() && known->second->how == *how && known->second->instance.address == instance.address &&
        known->second->instance.started_at == instance.started_at) {
      service.checks.insert(former.extract(known));
      continue;
    }
    const std::shared_ptr<Check> check = service.checks[id] = std::make_shared<Check>();
    check->instance = instance;
    check->how = *how;
    unstarted_.push_back(check);
    has_unstarted_.set();
  }
  for (const auto& [id, check] : former) check->stop.set();
}

void CheckedWatch::append_entries(const Service& service, std::vector<etcd::KeyValue>& entries) {
  for (const auto& [id, instance] : service.instances) {
    const InstanceStatus& status = instance.status;
    entries.push_back({.key = instance_key(instance), .value = to_json(instance), .lease = status.persistent ? 0 : 1});
    const HealthVerdict verdict = service.checks.contains(id) ? service.checks.at(id)->verdict
                                                              : HealthVerdict{status.healthy, status.health_reason};
    if (verdict.reason.empty()) continue;
    entries.push_back({.key = setting_key(Setting::kHealth, name_of(instance)), .value = to_json(verdict)});
  }
}

void CheckedWatch::record(Check& check, HealthVerdict verdict) {
  check.has_run.set();
  verdict.reason = as_reason(verdict.reason);
  if (check.stop.is_set() || verdict == check.verdict) return;
  check.verdict = std::move(verdict);
  RegistryUpdate update{.prefixes = {}, .is_complete = is_complete_};
  update.entries.key_values.push_back(
      {.key = setting_key(Setting::kHealth, name_of(check.instance)), .value = to_json(check.verdict)});
  watcher_.on_update(update);
}

HealthVerdict CheckedWatch::judge_heartbeat(const Check& check) const {
  const std::string key = heartbeat_key(name_of(check.instance));
  std::string_view beat;
  if (settings_ && settings_->contains(key)) beat = settings_->at(key);
  if (parse_number(take_until(beat, ' ')).value_or(0) < heartbeat_clock() - check.how.interval_ms) {
    return {false, fmt::format("TTL failed: no heartbeat for {} ms", check.how.interval_ms)};
  }
  return {beat.empty(), beat.empty() ? "TTL passed" : fmt::format("TTL failed, as the instance reports: {}", beat)};
}

Result<http::Client*> CheckedWatch::client_for(const HealthCheck& how) {
  http::ClientOptions options{.protocol =
                                  how.kind == CheckKind::kGrpc ? http::Protocol::kHttp2 : http::Protocol::kHttp1};
  const std::pair key(options.protocol, how.tls);
  // A probe sends nothing secret, and calls verify the certificate themselves.
  if (how.tls && !clients_.contains(key)) {
    auto tls = net::TlsClient::make({.accept_any_server = true});
    if (!tls) return fail(std::move(tls));
    options.tls = *std::move(tls);
  }
  return &clients_.try_emplace(key, std::move(options)).first->second;
}

Task<> CheckedWatch::probe(HealthCheck how, net::HostPort address) {
  co_await slots_.acquire();
  const Defer release([this] { slots_.release(); });
  http::Client* client = co_await client_for(how);
  const ProbeClients clients{client, client};
  co_await with_probe_timeout(how, probe_instance(clients, how, std::move(address)));
}

Task<> CheckedWatch::keep_checking(std::shared_ptr<Check> check) {
  while (check->how.kind == CheckKind::kTtl) {
    record(*check, judge_heartbeat(*check));
    co_await skerry::internal::pause_between_rounds(kHeartbeatLookInterval);
  }
  const net::HostPort address = co_await net::HostPort::parse(check->instance.address);
  HealthCheck how;
  // The instance may have been dead for long when this process first sees it, so the first failure counts.
  const RepeatedCheck repeated{.rounds = {std::chrono::milliseconds(check->how.interval_ms)},
                               .thresholds = {check->how.failures},
                               .is_healthy = false};
  co_await check_repeatedly(
      repeated,
      [&]() -> Task<> {
        how = check->how;
        Result<> probed = co_await probe(how, address).result();
        if (probed || !how.tls || probed.error().code() == Code::kDeadlineExceeded ||
            is_unhealthy_answer(probed.error()))
          co_return co_await std::move(probed);
        // A port with mutual TLS hangs up on a probe, which has no certificate.
        how.kind = CheckKind::kTcp;
        co_await probe(how, address);
      },
      [&](Result<> probed) -> Task<> {
        co_return record(*check, {probed.has_value(), describe_result(how, address, probed)});
      });
}

}  // namespace skerry::discovery
