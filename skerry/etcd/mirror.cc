// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/mirror.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/client/failover.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/internal/lasting_mirror.h"
#include "skerry/telemetry/log.h"

namespace skerry::etcd {
namespace {

// Restarts the listing if it gets no response or its revision is compacted between pages.
Task<RangeResult> list_until_answered(std::shared_ptr<Client> client, MirrorOptions options, bool outlasts_denial) {
  Backoff backoff(client->options().backoff);
  for (;;) {
    Result<RangeResult> listed = co_await client->list(options.keys).result();
    if (listed) co_return *std::move(listed);
    const bool is_locked_out = outlasts_denial && listed.error().code() == Code::kPermissionDenied;
    if (!is_locked_out && !is_transient(listed.error()) && !is_history_lost(listed.error())) co_await listed.error();
    if (options.on_connection) options.on_connection(fail(std::move(listed)));
    co_await sleep(backoff.next());
  }
}

std::size_t fingerprint_of(const KeyValue& entry) {
  return 31 * std::hash<std::string>()(entry.key) + std::hash<std::string>()(entry.value);
}

// What the range held at a revision, in a form that one small read can confirm.
struct MirrorSummary {
  Revision revision = 0;
  std::size_t count = 0;
  // The last change that still shows, and the entries that it wrote.
  Revision newest = 0;
  std::set<std::size_t> fingerprints = {};

  bool matches(const RangeResult& found) const {
    if (std::cmp_not_equal(found.count, count)) return false;
    if (found.key_values.empty()) return true;
    const KeyValue& entry = found.key_values.front();
    return entry.mod_revision == newest && fingerprints.contains(fingerprint_of(entry));
  }
};

// Follows the changes after one listing. A store that was restored from a backup uses its revisions a second time, so
// once it has caught up, a watch resumes there without an error. Each reconnect therefore compares the contents.
class MirrorWatch {
 public:
  MirrorWatch(Client& client, const MirrorOptions& options, const RangeResult& listed)
      : client_(client), options_(options), revision_(listed.header.revision) {
    for (const KeyValue& entry : listed.key_values) known_[entry.key] = {entry.mod_revision, fingerprint_of(entry)};
  }

  // Ends only by failing.
  Task<> run(const MirrorHandler* handler) {
    WatchOptions watch{.keys = options_.keys, .start_revision = revision_ + 1};
    watch.on_connection = [this](const Result<>& state) {
      if (std::exchange(has_connected_, true) && state && !unconfirmed_) {
        unconfirmed_ = summary();
        reconnected_.set();
      }
      if (options_.on_connection) options_.on_connection(state);
    };
    const WatchHandler take = [this, handler](WatchBatch batch) {
      note(batch);
      return (*handler)({.kind = MirrorUpdate::Kind::kChanges,
                         .revision = batch.revision,
                         .key_values = {},
                         .events = std::move(batch.events)});
    };
    co_await race(client_.watch(std::move(watch), take), confirm_after_reconnects());
  }

  // Resumes instead of listing again, so that a loss of data in the meantime is still noticed.
  Task<> run_through_denials(const MirrorHandler* handler) {
    for (Backoff backoff(client_.options().backoff);;) {
      const Result<> ended = co_await run(handler).result();
      if (ended.error().code() != Code::kPermissionDenied) co_await ended.error();
      if (options_.on_connection) options_.on_connection(ended);
      co_await sleep(backoff.next());
    }
  }

 private:
  struct Known {
    Revision revision = 0;
    std::size_t fingerprint = 0;
  };

  void note(const WatchBatch& batch) {
    revision_ = batch.revision;
    for (const Event& event : batch.events) {
      const KeyValue& entry = event.key_value;
      if (event.type == Event::Type::kDelete) {
        known_.erase(entry.key);
      } else {
        known_[entry.key] = {entry.mod_revision, fingerprint_of(entry)};
      }
    }
  }

  MirrorSummary summary() const {
    MirrorSummary made{.revision = revision_, .count = known_.size()};
    for (const auto& [key, known] : known_) made.newest = std::max(made.newest, known.revision);
    for (const auto& [key, known] : known_) {
      if (known.revision == made.newest) made.fingerprints.insert(known.fingerprint);
    }
    return made;
  }

  Task<> confirm_after_reconnects() {
    for (Backoff backoff(client_.options().backoff);;) {
      co_await reconnected_.wait();
      const RangeOptions newest{.limit = 1,
                                .revision = unconfirmed_->revision,
                                .sort_order = SortOrder::kDescend,
                                .sort_target = SortTarget::kModRevision};
      const Result<RangeResult> found = co_await client_.range(options_.keys, newest).result();
      if (!found && is_transient(found.error())) {
        co_await sleep(backoff.next());
        continue;
      }
      if (!found && !is_future_revision(found.error())) co_await found.error();
      if (!found || !unconfirmed_->matches(*found)) co_await history_differs(newest.revision);
      unconfirmed_.reset();
      reconnected_.reset();
      backoff.reset();
    }
  }

  Client& client_;
  const MirrorOptions& options_;
  Revision revision_;
  std::map<std::string, Known> known_;
  bool has_connected_ = false;
  std::optional<MirrorSummary> unconfirmed_;
  skerry::Event reconnected_;
};

Task<> run_mirror(std::shared_ptr<Client> client, MirrorOptions options, MirrorHandler handler, bool is_lasting) {
  bool has_listed = false;
  bool after_loss = false;
  for (Backoff backoff(client->options().backoff);;) {
    RangeResult listed = co_await list_until_answered(client, options, is_lasting && has_listed);
    has_listed = true;
    if (options.on_connection) options.on_connection({});
    MirrorWatch watch(*client, options, listed);
    co_await handler({.kind = MirrorUpdate::Kind::kAll,
                      .after_loss = after_loss,
                      .revision = listed.header.revision,
                      .key_values = std::move(listed.key_values),
                      .events = {}});
    const auto began = steady_now();
    Task<> watching = is_lasting ? watch.run_through_denials(&handler) : watch.run(&handler);
    Result<> ended = co_await std::move(watching).result();
    if (!is_history_lost(ended.error())) co_await ended.error();
    after_loss = !is_compacted(ended.error());
    if (options.on_connection) options.on_connection(ended);
    if (steady_now() - began > client->options().backoff.max) backoff.reset();
    co_await sleep(backoff.next());
  }
}

}  // namespace

Task<> mirror(std::shared_ptr<Client> client, MirrorOptions options, MirrorHandler handler) {
  return run_mirror(std::move(client), std::move(options), std::move(handler), false);
}

Task<> lasting_mirror(std::shared_ptr<Client> client, MirrorOptions options, MirrorHandler handler) {
  bool was_denied = false;
  options.on_connection = [&was_denied, key = options.keys.key, report = options.on_connection](const Result<>& state) {
    const bool is_denied = !state && state.error().code() == Code::kPermissionDenied;
    if (!std::exchange(was_denied, is_denied) && is_denied) {
      log::warning("lost the permission to read from etcd; keeping the last known data",
                   {{"key", key}, {"error", state.error().message()}});
    }
    if (report) report(state);
  };
  co_await run_mirror(std::move(client), std::move(options), std::move(handler), true);
}

}  // namespace skerry::etcd
