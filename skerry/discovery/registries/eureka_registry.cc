// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/eureka_registry.h"

#include "skerry/async/finally.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/discovery/registries/eureka_watch.h"
#include "skerry/discovery/registries/retry_pause.h"
#include "skerry/http/uri.h"

namespace skerry::discovery {
namespace {

constexpr BackoffPolicy kRenewalBackoff{.first = std::chrono::milliseconds(200), .max = std::chrono::seconds(10)};

std::string eureka_setting_path(const std::string& key) { return eureka_path(name_of(eureka_setting(key, ""))); }

}  // namespace

Result<std::shared_ptr<Registry>> EurekaRegistry::open(RegistryUrl url, const RegistryOptions& options) {
  const Result<ServiceLimit> limit = service_limit_of(url);
  if (!limit) return fail(limit.error());
  Result<EurekaSettings> settings = EurekaSettings::from(std::move(url), options.environment);
  if (!settings) return fail(std::move(settings));
  return std::make_shared<EurekaRegistry>(*std::move(settings), *limit);
}

Task<> EurekaRegistry::watch(RegistryWatch watcher) {
  EurekaWatch following(client_, std::move(watcher));
  co_await following.run();
}

// Eureka forgets an override when its instance leaves, but a drain has to last.
Task<std::int64_t> EurekaRegistry::enter(Instance instance, bool is_persistent) {
  const InstanceName name = name_of(instance);
  const std::string path = eureka_setting_path(setting_key(Setting::kDrain, name));
  std::optional<EurekaEntry> drain = co_await client_.read(path);
  instance.status = {.persistent = is_persistent, .drained = drain.has_value()};
  const std::int64_t changed_ms = co_await client_.write(std::move(instance));
  // Whoever has changed the setting meanwhile may have looked at the entry before it was written.
  constexpr int kMaxLooks = 5;
  for (int look = 0; look < kMaxLooks; ++look) {
    const bool was_drained = drain.has_value();
    drain = co_await client_.read(path);
    if (drain.has_value() == was_drained) co_return changed_ms;
    co_await override_status(name, !was_drained);
  }
  co_return Error::aborted("the drain setting of the instance keeps changing in Eureka");
}

Task<bool> EurekaRegistry::renew(Live<Instance>::Snapshot instance, Registration& registration) {
  if (registration.sent && name_of(*registration.sent) != name_of(*instance)) {
    co_return Error::invalid_argument("{}: the namespace, service and id of a registered instance cannot change",
                                      registration.sent->id);
  }
  if (registration.sent == instance && registration.changed_ms != 0) {
    // With the time stamp, a server that has an older version asks for a new registration too.
    const EurekaReply reply = co_await client_.call(
        "PUT", fmt::format("{}?lastDirtyTimestamp={}", eureka_path(name_of(*instance)), registration.changed_ms));
    if (reply.found) co_return false;
  }
  registration = {.sent = instance};
  registration.changed_ms = co_await enter(*instance, false);
  co_return true;
}

Task<> EurekaRegistry::renew_repeatedly(Live<Instance> instance, RegistrarOptions options, Registration& registration) {
  Backoff backoff(kRenewalBackoff);
  std::optional<Code> failure;
  for (bool was_registered = false;;) {
    Live<Instance>::Watcher changes = instance.watch();
    const Result<bool> is_new = co_await renew(instance.get(), registration).result();
    if (is_new) {
      if ((*is_new || failure) && options.on_state) options.on_state({});
      was_registered = true;
      failure.reset();
      backoff.reset();
      (void)co_await with_timeout(client_.settings().renew_interval, changes.changed()).result();
      continue;
    }
    const Code code = is_new.error().code();
    if (std::exchange(failure, code) != code && options.on_state) options.on_state(fail(is_new.error()));
    if (code == Code::kInvalidArgument || (code != Code::kUnavailable && !was_registered)) co_await is_new.error();
    co_await sleep(pause_after(is_new.error(), backoff));
  }
}

// DOWN tells callers that the entry has not expired by accident.
Task<> EurekaRegistry::leave(Live<Instance>::Snapshot instance) {
  if (!instance) co_return;
  const std::optional<EurekaEntry> listed = co_await client_.read(eureka_path(name_of(*instance)));
  // Another process may have taken over the id.
  if (!listed || listed->instance.started_at != instance->started_at) co_return;
  Instance stopping = listed->instance;
  stopping.weight = 0;
  (void)co_await client_.write(std::move(stopping));
  (void)co_await client_.call("DELETE", listed->path);
}

Task<> EurekaRegistry::keep_registered(Live<Instance> instance, RegistrarOptions options) {
  co_await instance.get()->validate();
  Registration registration;
  // An entry that is left behind stays for minutes, so this is worth getting past a server that does not answer.
  const int attempts = client_.settings().servers.size() > 1 ? 2 : 1;
  const FinallyOptions leaving{.timeout = attempts * client_.settings().timeout, .prefer_cancellation = true};
  co_await finally(
      renew_repeatedly(std::move(instance), std::move(options), registration), [&] { return leave(registration.sent); },
      leaving);
}

Task<EurekaEntry> EurekaRegistry::find(InstanceName name) {
  std::optional<EurekaEntry> entry = co_await client_.read(eureka_path(name));
  if (!entry) entry = co_await client_.read(eureka_path(name.service) + "/" + http::percent_encode(name.id));
  if (entry && name_of(entry->instance) == name) co_return *std::move(entry);
  co_return Error::not_found("{} has no instance {}", name.service, name.id);
}

Task<> EurekaRegistry::add(Instance instance) {
  co_await instance.validate();
  const Result<EurekaEntry> former = co_await find(name_of(instance)).result();
  if (!former && former.error().code() != Code::kNotFound) co_await former.error();
  if (former && !former->instance.status.persistent) {
    co_await Error::already_exists("a running process has registered {}; choose another id", instance.id);
  }
  (void)co_await enter(std::move(instance), true);
}

Task<> EurekaRegistry::remove_entry(InstanceName name) {
  const EurekaEntry entry = co_await find(name);
  (void)co_await client_.call("PUT", entry.path + "/status?value=DOWN");
  (void)co_await client_.call("DELETE", entry.path);
  co_await store_setting(heartbeat_key(name), std::nullopt);
}

Task<> EurekaRegistry::heartbeat(InstanceName name, std::string problem) {
  co_await check_names(name);
  const EurekaEntry entry = co_await find(name);
  std::string beat = co_await heartbeat_setting(entry.instance, problem);
  co_await store_setting(heartbeat_key(name), std::move(beat));
}

Task<> EurekaRegistry::override_status(InstanceName name, bool is_drained) {
  const Result<EurekaEntry> entry = co_await find(std::move(name)).result();
  if (!entry && entry.error().code() != Code::kNotFound) co_await entry.error();
  if (!entry || entry->instance.status.drained == is_drained) co_return;
  // Without a status to return to, the instance would be UNKNOWN until its next renewal.
  const std::string restored = entry->status == kOutOfService ? "UP" : http::percent_encode(entry->status);
  const std::string method = is_drained ? "PUT" : "DELETE";
  const std::string target = entry->path + "/status?value=" + (is_drained ? kOutOfService : restored);
  (void)co_await client_.call(method, target);
}

Task<> EurekaRegistry::store_setting(std::string key, std::optional<std::string> value) {
  if (value) {
    (void)co_await client_.write(eureka_setting(key, *value));
  } else {
    (void)co_await client_.call("DELETE", eureka_setting_path(key));
  }
  const std::optional<SettingKey> setting = parse_setting_key(key);
  if (!setting || setting->setting != Setting::kDrain) co_return;
  std::string_view rest = std::string_view(key).substr(kSettingsRoot.size());
  const InstanceName name{std::string(take_until(rest, '/')), setting->service, key.substr(key.rfind('/') + 1)};
  co_await override_status(name, value.has_value());
}

}  // namespace skerry::discovery
