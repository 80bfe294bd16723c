// SPDX-License-Identifier: Apache-2.0
//
// Membership is this host's part in what all hosts agree on through etcd: who belongs to the system, who is there now,
// and who holds which lock.
//
//   /skerry/hosts/known/NAME   a HostRecord, until an operator forgets the host
//   /skerry/hosts/live/NAME    the same, under the host's lease
//   /skerry/hosts/locks/LOCK   the holder's name, under its lease
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/base/json.h"
#include "skerry/etcd/mirror.h"

namespace skerry::platform::hosts {

struct HostRecord {
  std::string name;
  /// Empty, as is `url`, without --host-address. Such a host shares only the locks, and is not known after a stop.
  std::string address = {};
  /// Of its admin listener.
  std::string url = {};
  bool has_stopped = false;
  /// Whether its latest message to some receiver has failed.
  bool fails_to_notify = false;
};
BOOST_DESCRIBE_STRUCT(HostRecord, (), (name, address, url, has_stopped, fails_to_notify))

struct KnownHost {
  HostRecord record;
  /// Both are zero while it is away. The lease is new after each restart.
  skerry::etcd::Revision joined_at = 0;
  skerry::etcd::LeaseId lease = 0;

  bool is_callable() const { return joined_at != 0 && !record.url.empty(); }
};

/// Use only on the worker that created it.
class Membership {
 public:
  /// Keeps this host in the system until cancelled. Fails if it never got in, because another has its name.
  Task<> run(std::shared_ptr<skerry::etcd::Client> registry, HostRecord own);
  /// Records that this host is meant to be away. Call it before cancelling run().
  Task<> announce_stop();

  /// As last heard, by name.
  std::map<std::string, KnownHost> hosts() const;
  /// Of the hosts with an address, the one that has been there longest. Empty if none is known to be.
  std::string eldest() const;
  /// Whether it is the eldest, or all elder hosts fail to notify.
  bool is_sender(const std::string& name) const;
  void set_fails_to_notify(bool fails);
  /// Zero while this host is in the system; otherwise for how long it has not been, and why.
  std::chrono::nanoseconds time_outside() const;
  const Result<>& trouble() const { return trouble_; }

  /// See ClaimLock. A host that is cut off loses its locks with its lease, and takes them again if they are free.
  Task<std::shared_ptr<const void>> claim(std::string name);
  /// The locks that are still in use here although another host has taken them meanwhile, and that host.
  std::map<std::string, std::string> lost_locks() const { return lost_locks_; }
  /// Fails unless that host is known and away.
  Task<> forget(std::string name);

 private:
  Task<> follow();
  Task<> take_update(skerry::etcd::MirrorUpdate update);
  Task<> stay();
  Task<> attend(skerry::etcd::LeaseId lease);
  Task<> enter(skerry::etcd::LeaseId lease);
  /// Returns the name of the other host that has it, or nothing.
  Task<std::string> take_lock(std::string name);
  Task<> free_unused_locks();

  std::shared_ptr<skerry::etcd::Client> registry_;
  HostRecord own_;
  std::map<std::string, skerry::etcd::KeyValue> entries_;
  skerry::etcd::LeaseId lease_ = 0;
  bool has_entered_ = false;
  std::chrono::steady_clock::time_point outside_since_ = steady_now();
  std::chrono::steady_clock::time_point claims_from_;
  Result<> trouble_;
  /// Held while a lock's key changes.
  Mutex locking_;
  std::map<std::string, std::weak_ptr<const void>> locks_;
  std::map<std::string, std::string> lost_locks_;
  bool is_record_outdated_ = false;
  /// Set while there are locks to look after, or the record is outdated.
  Event has_work_;
};

}  // namespace skerry::platform::hosts
