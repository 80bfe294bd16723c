// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/nacos_registrar.h"

#include <algorithm>
#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/internal/until_changed.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/telemetry/log.h"

namespace skerry::discovery {
namespace {

// Nacos collects changes for about 0.6 s before it tells the callers.
constexpr std::chrono::seconds kNacosLeaveDelay{1};
constexpr BackoffPolicy kNacosRestorePause{
    .first = std::chrono::seconds(2), .max = std::chrono::seconds(30), .jitter = 0.1};

}  // namespace

Task<> store_nacos_overflow(nacos::Client& client, NacosEntry entry) {
  const std::optional<nacos::DocumentName> name = nacos_overflow_name(entry.host, client.settings());
  if (!name) co_return;
  const nacos::Publication publication{.content = entry.overflow, .type = "json"};
  Result<> stored = co_await client
                        .with_session(nacos::Module::kConfig,
                                      [&](nacos::Session& session) -> Task<> {
                                        const nacos::Document known = co_await nacos::get_document(session, *name);
                                        if (known.content != publication.content)
                                          co_await nacos::publish_document(session, *name, publication);
                                      })
                        .result();
  if (!stored) co_await std::move(stored).error().annotate("cannot store long metadata in " + name->data_id);
}

NacosRegistrar::NacosRegistrar(nacos::Client& client, Live<Instance> instance, RegistrarOptions options)
    : client_(client), instance_(std::move(instance)), options_(std::move(options)), name_(name_of(*instance_.get())) {}

Task<> NacosRegistrar::run() {
  const auto body = [this](nacos::Session& session) {
    return finally(register_changes(session), [this, &session] { return deregister(session); },
                   {.timeout = options_.session.revoke_timeout});
  };
  const auto on_failure = [this](const Error& error) {
    if (std::exchange(failure_, error.code()) != error.code() && options_.on_state) options_.on_state(fail(error));
    if (error.code() == Code::kInvalidArgument) return was_registered_ && current_entry().has_value();
    return was_registered_ || error.code() != Code::kPermissionDenied;
  };
  return finally(race(client_.keep_session(nacos::Module::kNaming, body, on_failure), follow_overrides()),
                 [this]() -> Task<> {
                   if (was_registered_ && !failure_) co_await sleep(kNacosLeaveDelay);
                 },
                 {.prefer_cancellation = true});
}

// Callers and `skerry ctl` report a document that cannot be read.
Task<> NacosRegistrar::follow_overrides() {
  nacos::DocumentWatch watch;
  watch.names.set({nacos_settings_name(client_.settings())});
  watch.on_documents = [this](const nacos::Documents& documents) {
    if (Result<TextMap> read = parse_nacos_settings(documents.begin()->second)) overrides_.set(*std::move(read));
  };
  watch.on_connection = [this](const Result<>&) { has_overrides_.set(); };
  return nacos::follow_documents(client_, std::move(watch));
}

Result<NacosEntry> NacosRegistrar::current_entry() const {
  const Live<Instance>::Snapshot current = instance_.get();
  if (name_of(*current) == name_) return nacos_entry(*current, client_.settings(), *overrides_.get());
  return fail(
      Error::invalid_argument("{}: the namespace, service and id of a registered instance cannot change", name_.id));
}

// A cluster can drop the entry of a live session, as when the server of the former session wakes up and ends that one.
// An instance that is offline in the console looks the same, and stays offline when it registers again.
Task<> NacosRegistrar::restore(nacos::Session& session, nacos::Host host) {
  const nacos::ServiceHosts listed = co_await nacos::query_service(session, name_.service);
  const auto own = std::ranges::find(listed.hosts, host.address, &nacos::Host::address);
  if (own == listed.hosts.end()) co_return co_await nacos::register_host(session, name_.service, std::move(host));
  const bool was_pinned = !pinned_.empty();
  pinned_ = has_pinned_metadata(*own, host) ? own->metadata : TextMap();
  if (pinned_.empty() || was_pinned) co_return;
  log::warning(
      "Nacos lists this instance with the metadata of an earlier process, as after Offline in its console; callers "
      "without Skerry see the old values until you delete the instance's metadata in Nacos",
      {{"service", name_.service}, {"address", host.address.to_string()}});
}

Task<> NacosRegistrar::register_changes(nacos::Session& session) {
  co_await has_overrides_.wait();
  for (Backoff pause(kNacosRestorePause);;) {
    const Live<Instance>::Watcher changes = instance_.watch();
    const Live<TextMap>::Watcher overridden = overrides_.watch();
    NacosEntry entry = co_await current_entry();
    add_correction(entry.host, pinned_);
    if (registered_ != entry.host) {
      co_await store_nacos_overflow(client_, entry);
      // r-nacos keeps a former address, and takes the weight 1 for "unchanged".
      if (registered_ &&
          (registered_->address != entry.host.address || (entry.host.weight == 1 && registered_->weight != 1))) {
        co_await deregister(session);
      }
      co_await nacos::register_host(session, name_.service, entry.host);
      registered_ = entry.host;
      was_registered_ = true;
      failure_.reset();
      if (options_.on_state) options_.on_state({});
    }
    const Result<> changed = co_await with_timeout(pause.next(), race(skerry::internal::until_changed(changes),
                                                                      skerry::internal::until_changed(overridden)))
                                 .result();
    // A failure must not end the session, which probably still has its entry.
    if (!changed) (void)co_await restore(session, entry.host).result();
  }
}

// If this fails, the end of the connection has the same effect.
Task<> NacosRegistrar::deregister(nacos::Session& session) {
  const std::optional<nacos::Host> host = std::exchange(registered_, std::nullopt);
  if (host) (void)co_await nacos::deregister_host(session, name_.service, *host).result();
}

}  // namespace skerry::discovery
