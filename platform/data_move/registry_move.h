// SPDX-License-Identifier: Apache-2.0
//
// RegistryMove copies the embedded registry's keys to etcd, without those that a lease holds. It never overwrites a
// key.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "platform/data_move/report.h"
#include "platform/etcd/stored_data.h"
#include "skerry/etcd/client.h"

namespace skerry::platform::data_move {

class RegistryMove {
 public:
  /// The report must outlive the move.
  RegistryMove(std::shared_ptr<skerry::etcd::Client> target, const Report& report)
      : target_(std::move(target)), report_(report) {}

  /// Reads the source. Fails if the target has keys of Skerry's that the source lacks, or other values.
  Task<> check(std::string folder);
  void describe() const;
  /// Copies what is missing, and compares.
  Task<> copy();

 private:
  using Values = std::map<std::string, std::string>;

  /// Returns the source's keys that the target has too.
  Task<Values> compare() const;

  const std::shared_ptr<skerry::etcd::Client> target_;
  const Report& report_;
  platform::etcd::StoredKeys source_;
};

}  // namespace skerry::platform::data_move
