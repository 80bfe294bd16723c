// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/etcd/session.h"

namespace skerry::platform::hosts {
namespace {

namespace kv = skerry::etcd;

constexpr std::chrono::seconds kHostTtl{5};
constexpr std::chrono::milliseconds kRejoinInterval{500};
constexpr std::chrono::milliseconds kLockInterval{200};
// Enough for a lock that has just been given up, and for a host that has just started.
constexpr int kLockAttempts = 15;

std::string host_key(std::string_view kind, std::string_view name = "") {
  return fmt::format("/skerry/hosts/{}/{}", kind, name);
}

}  // namespace

Task<> Membership::run(std::shared_ptr<kv::Client> registry, HostRecord own) {
  registry_ = std::move(registry);
  own_ = std::move(own);
  outside_since_ = steady_now();
  return race(follow(), stay());
}

Task<> Membership::follow() {
  kv::MirrorOptions options{.keys = kv::KeyRange::prefix("/skerry/hosts/")};
  co_await kv::mirror(registry_, std::move(options),
                      [this](kv::MirrorUpdate update) { return take_update(std::move(update)); });
}

Task<> Membership::take_update(kv::MirrorUpdate update) {
  std::map<std::string, kv::KeyValue> before;
  if (update.kind == kv::MirrorUpdate::Kind::kAll) before.swap(entries_);
  for (const kv::KeyValue& entry : update.key_values) entries_[entry.key] = entry;
  for (const kv::Event& event : update.events) {
    entries_.erase(event.key_value.key);
    if (event.type == kv::Event::Type::kPut) entries_[event.key_value.key] = event.key_value;
  }
  // A lost host cannot enter itself into a registry that has lost its data, and would be forgotten.
  for (const auto& [key, entry] : before) {
    if (!update.after_loss || !key.starts_with(host_key("known")) || !entries_.emplace(key, entry).second) continue;
    kv::Txn txn;
    txn.when(kv::version_of(key) == 0).then(kv::Operation::put(key, entry.value));
    (void)co_await registry_->commit(std::move(txn)).result();
  }
}

Task<> Membership::stay() {
  for (const auto started = steady_now();; co_await sleep(kRejoinInterval)) {
    trouble_ = co_await kv::with_session(registry_, {.ttl = kHostTtl}, [this](kv::Session& session) {
                 return attend(session.lease());
               }).result();
    if (std::exchange(lease_, 0) != 0) outside_since_ = steady_now();
    // The entry of this host's own killed process ends with its lease.
    const bool is_taken = !trouble_ && trouble_.error().code() == Code::kAlreadyExists;
    if (is_taken && !has_entered_ && steady_now() - started > 2 * kHostTtl) co_await Error(trouble_.error());
  }
}

Task<> Membership::enter(kv::LeaseId lease) {
  const std::string live = host_key("live", own_.name);
  const std::string record = to_json(own_);
  // The same admin listener means the same host, after an upgrade or a crash.
  const std::optional<kv::KeyValue> present = co_await registry_->get(live);
  const HostRecord other = present ? parse_json<HostRecord>(present->value).value_or(own_) : own_;
  if (other.url != own_.url) {
    co_await Error::make(Code::kAlreadyExists, "the host at {} has the name {} too; give each its own with --host-name",
                         other.address, own_.name);
  }
  kv::Txn txn;
  txn.when(kv::mod_revision_of(live) == (present ? present->mod_revision : 0))
      .then(kv::Operation::put(live, record, {.lease = lease}))
      .then(kv::Operation::put(host_key("known", own_.name), record));
  const kv::TxnResult result = co_await registry_->commit(std::move(txn));
  if (!result.succeeded) co_await Error::aborted("the entry of this host has just changed");
}

Task<> Membership::attend(kv::LeaseId lease) {
  co_await enter(lease);
  lease_ = lease;
  // After an outage of the registry, the holders of locks get the time to take them again.
  if (std::exchange(has_entered_, true)) claims_from_ = steady_now() + 2 * kHostTtl;
  trouble_ = {};
  {
    const Mutex::Guard guard = co_await locking_.lock();
    lost_locks_.clear();
    for (const auto& held : locks_) {
      std::string holder = co_await take_lock(held.first);
      if (!holder.empty()) lost_locks_[held.first] = std::move(holder);
    }
  }
  for (;;) {
    co_await has_work_.wait();
    co_await sleep(kLockInterval);
    // A failure ends the lease, which frees them too.
    co_await free_unused_locks();
    if (std::exchange(is_record_outdated_, false)) co_await enter(lease);
  }
}

Task<std::string> Membership::take_lock(std::string name) {
  const std::string key = host_key("locks", name);
  for (;;) {
    // This host's own key may still hang on its former lease.
    const std::optional<kv::KeyValue> present = co_await registry_->get(key);
    if (present && present->value != own_.name) co_return present->value;
    kv::Txn txn;
    txn.when(kv::mod_revision_of(key) == (present ? present->mod_revision : 0))
        .then(kv::Operation::put(key, own_.name, {.lease = lease_}));
    const kv::TxnResult result = co_await registry_->commit(std::move(txn));
    if (result.succeeded) co_return std::string();
  }
}

Task<> Membership::free_unused_locks() {
  const Mutex::Guard guard = co_await locking_.lock();
  for (auto held = locks_.begin(); held != locks_.end();) {
    if (!held->second.expired()) {
      ++held;
      continue;
    }
    const std::string key = host_key("locks", held->first);
    lost_locks_.erase(held->first);
    held = locks_.erase(held);
    kv::Txn txn;
    txn.when(kv::lease_of(key) == lease_).then(kv::Operation::remove(key));
    (void)co_await registry_->commit(std::move(txn));
  }
  if (locks_.empty()) has_work_.reset();
}

Task<std::shared_ptr<const void>> Membership::claim(std::string name) {
  std::string holder;
  for (int attempt = 0; attempt < kLockAttempts; ++attempt) {
    if (attempt > 0) co_await sleep(kLockInterval);
    const Mutex::Guard guard = co_await locking_.lock();
    if (lease_ == 0 || steady_now() < claims_from_) continue;
    holder = own_.name;
    if (!locks_[name].expired()) continue;
    // Without a holder, it is freed again, also if the write fails after it has taken effect.
    has_work_.set();
    holder = co_await take_lock(name);
    if (!holder.empty()) continue;
    std::shared_ptr<const void> token = std::make_shared<bool>();
    locks_[name] = token;
    co_return token;
  }
  if (holder.empty())
    co_return Error::unavailable("this host has no contact with the registry, or has only just regained it");
  co_return Error::make(Code::kAlreadyExists, "the host {} has the lock", holder);
}

Task<> Membership::announce_stop() {
  if (lease_ == 0) co_return;
  if (own_.address.empty()) {
    (void)co_await registry_->remove(host_key("known", own_.name));
    co_return;
  }
  HostRecord stopped = own_;
  stopped.has_stopped = true;
  (void)co_await registry_->put(host_key("known", own_.name), to_json(stopped));
}

Task<> Membership::forget(std::string name) {
  if (!hosts().contains(name)) co_await Error::not_found("there is no host \"{}\"; see skerry ctl hosts", name);
  kv::Txn txn;
  txn.when(kv::version_of(host_key("live", name)) == 0).then(kv::Operation::remove(host_key("known", name)));
  const kv::TxnResult result = co_await registry_->commit(std::move(txn));
  if (!result.succeeded) co_await Error::failed_precondition("{} is running; stop skerry there first", name);
  if (!entries_.contains(host_key("live", name))) entries_.erase(host_key("known", name));
}

std::map<std::string, KnownHost> Membership::hosts() const {
  std::map<std::string, KnownHost> found;
  // A live entry sorts after the lasting one, and replaces it.
  for (const auto& [key, entry] : entries_) {
    const bool is_live = key.starts_with(host_key("live"));
    if (!is_live && !key.starts_with(host_key("known"))) continue;
    const Result<HostRecord> record = parse_json<HostRecord>(entry.value);
    if (record) found[record->name] = {*record, is_live ? entry.create_revision : 0, entry.lease};
  }
  return found;
}

std::string Membership::eldest() const {
  KnownHost first;
  for (const auto& [name, host] : hosts()) {
    if (host.is_callable() && (first.joined_at == 0 || host.joined_at < first.joined_at)) first = host;
  }
  return first.record.name;
}

bool Membership::is_sender(const std::string& name) const {
  const std::map<std::string, KnownHost> all = hosts();
  const auto own = all.find(name);
  if (own == all.end() || own->second.joined_at == 0) return false;
  return std::ranges::all_of(all, [&](const auto& other) {
    const KnownHost& host = other.second;
    return !host.is_callable() || host.joined_at >= own->second.joined_at || host.record.fails_to_notify;
  });
}

void Membership::set_fails_to_notify(bool fails) {
  if (std::exchange(own_.fails_to_notify, fails) == fails) return;
  is_record_outdated_ = true;
  has_work_.set();
}

std::chrono::nanoseconds Membership::time_outside() const {
  if (lease_ != 0) return {};
  return std::max<std::chrono::nanoseconds>(steady_now() - outside_since_, std::chrono::nanoseconds(1));
}

}  // namespace skerry::platform::hosts
