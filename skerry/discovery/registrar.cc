// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registrar.h"

#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/with.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/mirror.h"

namespace skerry::discovery {
namespace {

// The shortest pause before registering again. Limits the writes if another program keeps deleting the entry.
constexpr std::chrono::milliseconds kRegisterAgainDelay{100};

// Unlike the lease of a session, this lease is kept when renewals go unconfirmed: etcd expires no lease while it has no
// leader, and a new leader renews them all. Revoking the lease then would delete the entry of a live instance.
struct RegistrationLease {
  std::shared_ptr<etcd::Client> client;
  // Drained before the lease is revoked.
  std::optional<Live<Instance>> instance = std::nullopt;
  std::optional<etcd::Lease> lease = std::nullopt;

  Task<> close() {
    if (!lease) co_return;
    if (instance) {
      Instance drained = *instance->get();
      drained.weight = 0;
      const std::string key = instance_key(drained);
      etcd::Txn txn;
      txn.when(etcd::lease_of(key) == lease->id)
          .then(etcd::Operation::put(key, to_json(drained), {.lease = lease->id}));
      (void)co_await client->commit(std::move(txn)).result();
    }
    co_await client->revoke(lease->id);
  }
};

// A mirrored key after the update, null if the key does not exist. Precondition: a list, or at least one event.
const etcd::KeyValue* entry_after(const etcd::MirrorUpdate& update) {
  if (update.events.empty()) return update.key_values.empty() ? nullptr : &update.key_values.front();
  const etcd::Event& last = update.events.back();
  return last.type == etcd::Event::Type::kPut ? &last.key_value : nullptr;
}

Task<> wait_for_change(Live<Instance>::Watcher changes) { co_await changes.changed(); }

}  // namespace

Registrar::Registrar(std::shared_ptr<etcd::Client> client, RegistrarOptions options)
    : client_(std::move(client)), options_(std::move(options)) {}

void Registrar::set_state(const Result<>& state) {
  if (*registered_.get() != state.has_value()) registered_.set(state.has_value());
  if (options_.on_state) options_.on_state(state);
}

Task<> Registrar::run(Live<Instance> instance) {
  co_await instance.get()->validate();
  const auto drained = options_.drain_on_exit ? std::optional(instance) : std::nullopt;
  co_await with(
      RegistrationLease{.client = client_, .instance = drained},
      [&](RegistrationLease& held) { return register_repeatedly(instance, held.lease); },
      options_.session.revoke_timeout);
}

Task<> Registrar::register_repeatedly(Live<Instance> instance, std::optional<etcd::Lease>& lease) {
  const std::string key = instance_key(*instance.get());
  Backoff backoff(client_->options().backoff);
  for (bool was_registered = false;;) {
    Result<> ended = co_await register_once(instance, key, lease, backoff).result();
    was_registered = was_registered || *registered_.get();
    const bool expired = ended.error().code() == Code::kNotFound && etcd::is_lease_lost(ended.error());
    if (expired) lease.reset();
    // An expiry usually shows first as the deletion of the entry, and is reported once.
    if (!expired || *registered_.get()) set_state(ended);
    // A role that is being edited must not stop all instances at once.
    const bool is_locked_out = was_registered && ended.error().code() == Code::kPermissionDenied;
    if (!is_locked_out && !etcd::is_transient(ended.error()) && !etcd::is_lease_lost(ended.error())) {
      co_await std::move(ended);
    }
    co_await sleep(kRegisterAgainDelay + backoff.next());
  }
}

// Grants a lease if there is none. Ends only by failing.
Task<> Registrar::register_once(Live<Instance> instance, std::string key, std::optional<etcd::Lease>& lease,
                                Backoff& outer) {
  auto renewed = steady_now();
  if (lease) {
    // The remaining time is unknown. A lease that counts as half used is renewed at once.
    renewed -= std::chrono::milliseconds(lease->ttl) / 2;
  } else {
    lease = co_await client_->grant(options_.session.ttl);
  }
  co_await race(client_->keep_alive(*lease, renewed), keep_registered(instance, key, lease->id, outer));
}

// Ends only by failing.
Task<> Registrar::keep_registered(Live<Instance> instance, std::string key, etcd::LeaseId lease, Backoff& outer) {
  for (;;) {
    const Live<Instance>::Watcher changes = instance.watch();
    const Live<Instance>::Snapshot current = instance.get();
    co_await current->validate();
    if (instance_key(*current) != key)
      co_await Error::invalid_argument("{}: the namespace, service and id of a registered instance cannot change", key);
    const std::string value = to_json(*current);
    co_await put_until_done(key, value, lease);
    outer.reset();
    set_state({});
    co_await race(wait_for_change(changes), watch_entry(key, value, lease));
  }
}

// Fails with ABORTED when the entry has to be written again.
Task<> Registrar::watch_entry(std::string key, std::string value, etcd::LeaseId lease) {
  Task<> watching =
      etcd::mirror(client_, {.keys = etcd::KeyRange::single(key)}, [&](etcd::MirrorUpdate update) -> Task<> {
        if (update.kind == etcd::MirrorUpdate::Kind::kChanges && update.events.empty()) co_return;
        const etcd::KeyValue* entry = entry_after(update);
        if (entry == nullptr) {
          co_await Error::aborted("{} was deleted or has expired; registering again", key);
        } else if (entry->lease != lease && entry->lease != 0 && parse_instance(key, entry->value)) {
          // Writing the entry back would make the two processes overwrite each other forever.
          set_state(
              fail(Error::already_exists("another process has registered {}; give each instance its own id", key)));
        } else if (entry->lease != lease || entry->value != value || !*registered_.get()) {
          co_await Error::aborted("{} was overwritten; registering again", key);
        }
      });
  Result<> ended = co_await std::move(watching).result();
  if (ended.error().code() != Code::kPermissionDenied) co_await std::move(ended);
  // A user who may write the entry but not read it stays registered without the watch.
  Event never;
  co_await never.wait();
}

// The same put may be made twice without harm, so that here an unknown outcome is no reason to give up.
Task<> Registrar::put_until_done(std::string key, std::string value, etcd::LeaseId lease) {
  Backoff backoff(client_->options().backoff);
  for (;;) {
    Result<etcd::PutResult> put = co_await client_->put(key, value, {.lease = lease}).result();
    if (put) co_return;
    if (!etcd::is_transient(put.error())) co_await std::move(put).error();
    co_await sleep(backoff.next());
  }
}

}  // namespace skerry::discovery
