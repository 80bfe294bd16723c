// SPDX-License-Identifier: Apache-2.0
//
// StoredService is one service's files in one store, as the storage rule (storage_rule.h) sees them. Services share no
// file, and files are deleted whole, oldest first.
#pragma once

#include <chrono>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// What becomes of a file that cannot be deleted. Forgetting it keeps a quota, but makes no room on the disk.
enum class IfStuck : std::uint8_t { kForget, kKeep };

class StoredService {
 public:
  using Time = std::chrono::system_clock::time_point;

  explicit StoredService(std::string name) : name_(std::move(name)) {}
  StoredService(const StoredService&) = delete;
  StoredService& operator=(const StoredService&) = delete;
  virtual ~StoredService() = default;

  const std::string& name() const { return name_; }
  virtual std::uint64_t bytes() const = 0;
  /// Whether it counts against the number of services.
  virtual bool holds_place() const { return bytes() > 0; }
  /// The default is for a service that is never replaced.
  virtual Time last_written() const { return Time::max(); }
  /// How much of its retention the oldest file has used up; zero if none can expire yet. Milliseconds, because a
  /// retention of centuries would overflow nanoseconds.
  virtual std::chrono::milliseconds age_of_oldest(Time now) const = 0;

  virtual bool has_removable_file() const { return bytes() > 0; }
  /// Whether somebody else has deleted the oldest file. Precondition: has_removable_file().
  virtual bool is_oldest_deleted() const { return false; }
  /// Whether the oldest file stays even if the service exceeds its own quota.
  virtual bool may_exceed_quota() const { return false; }
  /// Returns how many spans, samples or lines the file had. Precondition: has_removable_file() or can_give_up_log().
  virtual Result<std::uint64_t> remove_oldest(IfStuck if_stuck) = 0;
  /// Turns what cannot be removed, such as a write-ahead log, into a file that can.
  virtual Result<> make_removable() { return {}; }
  /// Whether remove_oldest() may delete such a log first, on a disk that has no room to convert it.
  virtual bool can_give_up_log() const { return false; }

 private:
  const std::string name_;
};

using StoredServices = std::vector<StoredService*>;

/// `owners` is a range of smart pointers.
template <class Owners>
StoredServices stored_services_in(const Owners& owners) {
  StoredServices services;
  services.reserve(std::size(owners));
  for (const auto& owner : owners) services.push_back(owner.get());
  return services;
}

}  // namespace skerry::platform::collector
