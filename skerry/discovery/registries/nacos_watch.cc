// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/nacos_watch.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/until_changed.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"

namespace skerry::discovery {
namespace {

// Nacos does not announce new services.
constexpr std::chrono::seconds kCatalogInterval{2};
// Makes up for a push that the server has dropped.
constexpr std::chrono::seconds kSubscriptionInterval{60};
constexpr std::chrono::seconds kRecoveryTime{15};
// The session of the services usually reports the same outage.
constexpr int kSilentDocumentFailures = 10;
constexpr std::chrono::seconds kSpellingInterval{10};

// Callers name a service as the host of a URL, which has no upper case, and goes to DNS if it has a dot.
std::string callable_name(const std::string& service) {
  std::string name = lower_case(service);
  std::ranges::replace(name, '.', '-');
  return name;
}

}  // namespace

NacosWatch::NacosWatch(nacos::Client& client, RegistryWatch watcher)
    : client_(client), watcher_(std::move(watcher)), checked_(watcher_, std::nullopt) {
  document_watch_.on_documents = [this](const nacos::Documents& documents) { take_documents(documents); };
  document_watch_.on_connection = [this](const Result<>& state) { take_document_state(state); };
  follow_overflows();
}

Task<> NacosWatch::run(bool was_accepted) {
  const auto on_failure = [this, was_accepted](const Error& error) {
    has_failed_ = true;
    watcher_.on_connection(fail(error));
    return was_accepted || has_listed_ || error.code() != Code::kPermissionDenied;
  };
  const auto body = [this](nacos::Session& session) { return follow_services(session); };
  return race(checked_.run(), nacos::follow_documents(client_, document_watch_),
              client_.keep_session(nacos::Module::kNaming, body, on_failure));
}

void NacosWatch::take_documents(const nacos::Documents& documents) {
  std::erase_if(documents_, [&](const auto& known) { return !documents.contains(known.first); });
  bool has_overflows = false;
  for (const auto& [name, document] : documents) {
    if (name != nacos_settings_name(client_.settings())) {
      // Its content never changes, so the copy outlasts a loss of data.
      if (documents_[name].exists()) continue;
      documents_[name] = document;
      has_overflows = true;
    } else if (Result<TextMap> settings = parse_nacos_settings(document)) {
      settings_ = *std::move(settings);
      report_settings();
    } else {
      checked_.warn("ignored: " + settings.error().message());
    }
  }
  has_settings_.set();
  if (!has_overflows) return;
  for (const auto& [name, service] : services_) report(service);
  follow_overflows();
}

void NacosWatch::report_settings() {
  TextMap all = settings_;
  for (const auto& [key, value] : settings_) {
    const std::optional<SettingKey> parsed = parse_setting_key(key);
    if (!parsed) continue;
    const auto spelling = spellings_.find(callable_name(parsed->service));
    const std::string prefix = settings_prefix(watcher_.namespace_, parsed->setting);
    if (spelling == spellings_.end() || spelling->second != parsed->service || !key.starts_with(prefix)) continue;
    all.emplace(prefix + spelling->first + key.substr(prefix.size() + parsed->service.size()), value);
  }
  checked_.set_settings(std::move(all));
}

void NacosWatch::take_document_state(const Result<>& state) {
  document_failures_ = state ? 0 : document_failures_ + 1;
  if (state) return;
  if (state.error().code() == Code::kUnavailable && document_failures_ <= kSilentDocumentFailures) {
    if (!has_settings_.is_set()) watcher_.on_connection(state);
    return;
  }
  checked_.warn("ignored: changes of drains and balancing policies: " + state.error().message());
  has_settings_.set();
}

// The first listing is complete once its overflows have been read.
void NacosWatch::follow_overflows() {
  std::set<nacos::DocumentName> names;
  for (const auto& [unused, service] : services_) {
    for (const nacos::Host& host : service.hosts) {
      if (auto name = nacos_overflow_name(host, client_.settings())) names.insert(*std::move(name));
    }
  }
  if (has_listed_ && (document_failures_ > 0 ||
                      std::ranges::all_of(names, [this](const auto& name) { return documents_.contains(name); }))) {
    checked_.set_listed();
  }
  names.insert(nacos_settings_name(client_.settings()));
  if (names != *document_watch_.names.get()) document_watch_.names.set(std::move(names));
}

// An instance that an operator takes offline vanishes like one that has died, so none counts as expired.
void NacosWatch::report(const nacos::ServiceHosts& service) {
  checked_.set_instances(service.name, nacos_instances(service, client_.settings(), documents_),
                         steady_now() < recovers_until_, [](const std::string&) { return false; });
}

void NacosWatch::take_service(nacos::ServiceHosts service) {
  nacos::ServiceHosts& known = services_[service.name];
  known = std::move(service);
  report(known);
}

Task<> NacosWatch::read_catalog(nacos::Session& session) {
  if (catalog_at_ && steady_now() < *catalog_at_ + kCatalogInterval) co_return;
  catalog_at_ = steady_now();
  catalog_ = co_await nacos::list_services(session);
}

void NacosWatch::set_spelling(const std::string& service, const std::string& spelling) {
  const std::string former = std::exchange(spellings_.try_emplace(service, service).first->second, spelling);
  if (former != spelling && !settings_.empty()) report_settings();
}

// The choice is never final, because a service may be replaced by one that spells its name differently.
Task<nacos::ServiceHosts> NacosWatch::subscribe_in_any_spelling(nacos::Session& session, std::string service) {
  nacos::ServiceHosts listed = co_await nacos::subscribe(session, service);
  if (!listed.hosts.empty()) set_spelling(service, service);
  const std::string known = spellings_.contains(service) ? spellings_[service] : service;
  if (known != service) listed = co_await nacos::subscribe(session, known);
  if (!listed.hosts.empty()) co_return listed;
  // A user may have the right to read a service but not to list them all.
  (void)co_await read_catalog(session).result();
  for (const std::string& other : catalog_) {
    if (other == service || other == known || callable_name(other) != service) continue;
    nacos::ServiceHosts alike = co_await nacos::subscribe(session, other);
    if (alike.hosts.empty()) continue;
    set_spelling(service, other);
    co_return alike;
  }
  co_return listed;
}

Task<> NacosWatch::subscribe_to(nacos::Session& session, std::string service) {
  Result<nacos::ServiceHosts> listed = co_await subscribe_in_any_spelling(session, service).result();
  const bool is_empty = listed && listed->hosts.empty();
  if (!listed) {
    // Only the text tells a missing right, which may concern this service alone, from a refused login.
    const bool lacks_right = listed.error().message().contains("authorization failed");
    if (listed.error().code() != Code::kInvalidArgument && !lacks_right) co_await listed.error();
    checked_.warn(fmt::format("ignored: the service {}: {}", service, listed.error().message()));
    listed = services_[service];
  }
  listed->name = service;
  renew_at_[service] = steady_now() + (is_empty ? kSpellingInterval : kSubscriptionInterval);
  take_service(*std::move(listed));
}

void NacosWatch::take_push(const std::string& name, nacos::ServiceHosts service) {
  if (!renew_at_.contains(name)) return;
  const nacos::ServiceHosts& known = services_[name];
  if (service.name != (spellings_.contains(name) ? spellings_[name] : name)) {
    if (service.hosts.empty() || (service.name != name && !known.hosts.empty())) return;
    set_spelling(name, service.name);
  } else if (service.version < known.version) {
    // Either the push is late or the server's clock was set back.
    renew_at_[name] = std::min(renew_at_[name], steady_now() + kCatalogInterval);
    return;
  } else if (service.hosts.empty() && !known.hosts.empty()) {
    // Another spelling may have instances.
    renew_at_[name] = steady_now();
  }
  service.name = name;
  take_service(std::move(service));
}

Task<> NacosWatch::take_pushes(nacos::Session& session) {
  const std::vector<nacos::Envelope> pushes = session.take_pushes();
  for (const nacos::Envelope& push : pushes) {
    const nacos::ServiceHosts service = co_await nacos::service_in(push);
    const std::string called = callable_name(service.name);
    if (called != service.name) take_push(called, service);
    take_push(service.name, service);
  }
}

Task<> NacosWatch::follow_services(nacos::Session& session) {
  // A drained instance must not receive calls in the meantime.
  co_await has_settings_.wait();
  renew_at_.clear();
  if (has_listed_ || has_failed_) recovers_until_ = steady_now() + kRecoveryTime;
  catalog_at_.reset();
  for (TimePoint next_look = steady_now();;) {
    const Live<std::set<std::string>>::Watcher requests = watcher_.requested.watch();
    if (steady_now() >= next_look) {
      if (!watcher_.only_requested) co_await read_catalog(session);
      next_look = steady_now() + kCatalogInterval;
    }
    std::set<std::string> wanted = *watcher_.requested.get();
    if (!watcher_.only_requested) wanted.insert(catalog_.begin(), catalog_.end());
    const std::set<std::string> followed = checked_.services();
    for (const std::string& name : followed) {
      // The catalog of a server that has lost its data lacks services that still exist.
      if (!watcher_.only_requested && (steady_now() < recovers_until_ || !services_[name].hosts.empty()))
        wanted.insert(name);
      if (wanted.contains(name)) continue;
      checked_.forget(name);
      services_.erase(name);
      spellings_.erase(name);
      if (renew_at_.erase(name) > 0) (void)co_await nacos::unsubscribe(session, name).result();
    }
    co_await take_pushes(session);
    for (const std::string& name : wanted) {
      if (!renew_at_.contains(name) || renew_at_[name] <= steady_now()) co_await subscribe_to(session, name);
      co_await take_pushes(session);
    }
    has_listed_ = true;
    watcher_.on_connection({});
    follow_overflows();
    (void)co_await with_deadline(next_look, race(session.pushed(), skerry::internal::until_changed(requests))).result();
  }
}

}  // namespace skerry::discovery
