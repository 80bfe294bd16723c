// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/engine/engine_metrics.h"

#include "platform/etcd/protocol/version.h"

namespace skerry::platform::etcd {

EngineMetrics::EngineMetrics(Engine& engine, telemetry::Metrics& metrics) {
  const auto gauge = [&](std::string_view name, std::string_view help, auto read) {
    callbacks_.push_back(
        metrics.gauge_callback(name, help, {}, [&engine, read] { return static_cast<double>(read(engine.counts())); }));
  };
  const auto counter = [&](std::string_view name, std::string_view help, auto read) {
    callbacks_.push_back(metrics.counter_callback(
        name, help, {}, [&engine, read] { return static_cast<double>(read(engine.counts())); }));
  };
  using Counts = Engine::Counts;
  callbacks_.push_back(
      metrics.gauge_callback("etcd_server_has_leader", "Whether a leader exists (always 1)", {}, [] { return 1.0; }));
  callbacks_.push_back(metrics.gauge_callback("etcd_server_is_leader", "Whether this member is the leader (always 1)",
                                              {}, [] { return 1.0; }));
  callbacks_.push_back(metrics.gauge_callback("etcd_cluster_version", "API version of the cluster",
                                              {{"cluster_version", kEtcdClusterVersion}}, [] { return 1.0; }));
  callbacks_.push_back(metrics.gauge_callback("etcd_server_version", "API version of this server",
                                              {{"server_version", kEtcdVersion}}, [] { return 1.0; }));
  gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store",
        [](const Counts& c) { return c.revision; });
  gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction",
        [](const Counts& c) { return c.compact_revision; });
  gauge("etcd_debugging_mvcc_keys_total", "Number of live keys", [](const Counts& c) { return c.keys; });
  gauge("etcd_mvcc_db_total_size_in_bytes", "Bytes of memory used by all key versions",
        [](const Counts& c) { return c.store_bytes; });
  gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Bytes of the store in use (always equal to its total size)",
        [](const Counts& c) { return c.store_bytes; });
  gauge("etcd_server_quota_backend_bytes", "Store size in bytes at which the NOSPACE alarm is raised",
        [](const Counts& c) { return c.quota_bytes; });
  gauge("etcd_server_proposals_pending", "Log entries waiting to be written to disk",
        [](const Counts& c) { return c.queued_entries; });
  gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams",
        [](const Counts& c) { return c.watch_streams; });
  gauge("etcd_debugging_mvcc_watcher_total", "Watchers", [](const Counts& c) { return c.watchers; });
  gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers that lag behind the current revision",
        [](const Counts& c) { return c.unsynced_watchers; });
  gauge("etcd_debugging_lease_active", "Leases", [](const Counts& c) { return c.leases; });
  gauge("etcd_disk_log_size_in_bytes", "Bytes of the log and the snapshot on disk",
        [](const Counts& c) { return c.log_bytes; });
  counter("etcd_server_proposals_applied_total", "Log entries applied", [](const Counts& c) { return c.entries; });
  counter("etcd_server_proposals_committed_total", "Log entries committed to disk (each is applied immediately)",
          [](const Counts& c) { return c.entries; });
  counter("etcd_disk_wal_syncs_total", "Disk syncs that committed log entries",
          [](const Counts& c) { return c.syncs; });
}

}  // namespace skerry::platform::etcd
