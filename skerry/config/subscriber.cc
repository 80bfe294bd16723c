// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/subscriber.h"

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/config/registry/journal.h"
#include "skerry/config/registry/keys.h"
#include "skerry/config/registry/reports.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/session.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::config {
namespace {

// How long the reports of a killed instance remain.
constexpr std::chrono::seconds kReportTtl{10};
constexpr BackoffPolicy kReportBackoff{.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(5)};
constexpr std::chrono::seconds kRefusedReportDelay{60};
// Half of etcd's default limit.
constexpr std::size_t kMaxReportOperations = 64;
constexpr std::size_t kMaxUnusedSchemas = 8;
constexpr std::size_t kSchemaNameDigits = 16;

}  // namespace

Subscriber::Subscriber(std::shared_ptr<etcd::Client> client, SubscriberOptions options)
    : client_(std::move(client)), options_(std::move(options)) {}

std::size_t Subscriber::add(ConfigKey key, std::string schema) {
  const std::lock_guard lock(mutex_);
  entries_.push_back({.key = std::move(key), .schema = std::move(schema)});
  return entries_.size() - 1;
}

void Subscriber::report(std::size_t index, InstanceStatus status) {
  status.instance = options_.instance;
  status.service = options_.service;
  status.tags = options_.tags;
  {
    const std::lock_guard lock(mutex_);
    Entry& entry = entries_[index];
    if (!entry.schema.empty()) status.schema = internal::digest_of(entry.schema).substr(0, kSchemaNameDigits);
    if (entry.status == status) return;
    entry.status = std::move(status);
    entry.is_written = false;
  }
  changed_.set();
}

etcd::Txn Subscriber::take_unwritten(etcd::LeaseId lease, std::vector<ConfigKey>& with_schema) {
  // By key, because a transaction must not write a key twice.
  std::map<std::string, etcd::Operation> writes;
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < entries_.size() && writes.size() < kMaxReportOperations; ++i) {
    Entry& entry = entries_[i];
    if (!entry.status || std::exchange(entry.is_written, true)) continue;
    const std::string key = fmt::format("{}{}/{}", internal::status_prefix(entry.key), options_.instance, i);
    writes.emplace(key, etcd::Operation::put(key, to_json(*entry.status), {.lease = lease}));
    if (entry.schema.empty() || std::exchange(entry.is_schema_written, true)) continue;
    const std::string schema_key = internal::schema_prefix(entry.key) + entry.status->schema;
    writes.emplace(schema_key, etcd::Operation::put(schema_key, entry.schema));
    with_schema.push_back(entry.key);
  }
  etcd::Txn txn;
  for (auto& [key, write] : writes) txn.then(std::move(write));
  return txn;
}

Task<> Subscriber::keep_written(etcd::LeaseId lease) {
  {
    const std::lock_guard lock(mutex_);
    for (Entry& entry : entries_) entry.is_written = entry.is_schema_written = false;
  }
  for (;;) {
    changed_.reset();
    std::vector<ConfigKey> with_schema;
    etcd::Txn txn = take_unwritten(lease, with_schema);
    if (txn.then_operations().empty()) {
      co_await changed_.wait();
      continue;
    }
    co_await client_->commit(std::move(txn));
    for (const ConfigKey& key : with_schema) {
      // Counted first, because the pruning reads the status of every instance.
      const etcd::RangeResult stored =
          co_await client_->range(etcd::KeyRange::prefix(internal::schema_prefix(key)), {.count_only = true});
      if (std::cmp_less_equal(stored.count, 2 * kMaxUnusedSchemas)) continue;
      co_await internal::remove_unused_schemas(client_, key, kMaxUnusedSchemas);
    }
  }
}

Task<> Subscriber::run() {
  co_await changed_.wait();
  bool has_warned = false;
  for (Backoff backoff(kReportBackoff);;) {
    const auto began = steady_now();
    const Result<> ended = co_await etcd::with_session(client_, {.ttl = kReportTtl}, [&](etcd::Session& session) {
                             return keep_written(session.lease());
                           }).result();
    // A registry in trouble may grant each lease and then refuse the write.
    if (steady_now() - began > kReportTtl) backoff.reset();
    if (ended || etcd::is_transient(ended.error()) || etcd::is_lease_lost(ended.error())) {
      co_await sleep(backoff.next());
      continue;
    }
    if (!std::exchange(has_warned, true)) {
      log::warning("cannot report the configuration's version and schema to the registry",
                   {{"error", ended.error().message()}});
    }
    co_await sleep(kRefusedReportDelay);
  }
}

}  // namespace skerry::config
