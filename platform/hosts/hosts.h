// SPDX-License-Identifier: Apache-2.0
//
// Hosts makes one `skerry run` part of a system of several (docs/operate/three-servers.md). Each host runs and judges
// everything by itself. They share locks, telemetry and silences, and only the eldest tells the receivers,
// unless it cannot reach them.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/hosts/membership.h"
#include "platform/hosts/peer.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/live.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"

namespace skerry::platform::hosts {

struct HostsOptions {
  std::string name;
  /// Empty without --host-address: the host then calls no other, and serve_peers() is not used.
  std::string address;
  /// The service token.
  std::string token;
  std::shared_ptr<Terminal> terminal;
  /// Runs on the creator's worker, and leaves out the problems.
  std::function<Task<HostReport>()> describe;
  /// The groups whose problems only this host can see.
  std::vector<std::shared_ptr<dashboard::ApiGroup>> own_groups = {};
};

/// Use only on the worker that created it, except where noted, and as an ApiGroup.
class Hosts final : public dashboard::ApiGroup {
 public:
  explicit Hosts(HostsOptions options);

  /// Adds the routes under kPeerPrefix, which the caller must guard. `collector` must outlive all later calls.
  void serve_peers(http::Routes& routes, collector::Collector& collector);
  /// Runs until leave(). `url` is that of the admin listener.
  Task<> run(std::shared_ptr<skerry::etcd::Client> registry, std::string url);
  Task<> leave();

  /// For the collector's options. Thread-safe.
  void copy(collector::ExportCopy copy);
  bool sends_alerts() const { return sends_alerts_; }
  /// False while this host reaches neither the registry nor any other host.
  const Live<bool>& is_connected() const { return is_connected_; }
  Task<std::shared_ptr<const void>> claim(std::string name) { return membership_.claim(std::move(name)); }

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the other hosts"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  Task<> follow(Scope& scope);
  void note_changes(const std::map<std::string, KnownHost>& known);
  void inherit_notified(const std::map<std::string, KnownHost>& known);
  Task<> keep_sending(std::string name, std::shared_ptr<Peer> peer);
  Task<> send_last_copies();
  Task<> keep_checking_contact();
  std::shared_ptr<Peer> peer_named(const std::string& name);
  Task<HostReport> own_report(bool with_problems);
  Task<HostStatus> status_of(KnownHost host);
  Task<AllHosts> list();
  Task<AllHosts> forget(std::string name);
  Task<std::vector<dashboard::Problem>> find_problems();
  Task<http::Response> take_copy(http::Request request);

  const HostsOptions options_;
  Worker& worker_;
  collector::Collector* collector_ = nullptr;
  Membership membership_;
  std::mutex peers_mutex_;
  std::map<std::string, std::shared_ptr<Peer>> peers_;
  /// By host, what it has told the receivers. Guarded by peers_mutex_.
  std::map<std::string, std::string> notified_;
  /// What the log last said about each host.
  std::map<std::string, HostState> noted_;
  std::atomic<bool> sends_alerts_ = false;
  const Live<bool> is_connected_{true};
  Event leaving_;
};

}  // namespace skerry::platform::hosts
