// SPDX-License-Identifier: Apache-2.0
//
// The slot of this instance, from SKERRY_SLOT, SKERRY_SLOTS and SKERRY_SLOT_DATA.
#pragma once

#include <filesystem>
#include <mutex>
#include <optional>

#include "skerry/base/unique_fd.h"
#include "skerry/discovery/internal/slots.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/headers.h"
#include "skerry/process/options.h"

namespace skerry::internal {

/// Thread-safe after read().
class OwnSlot {
 public:
  Result<> read(const ReadEnvironment& environment, const std::filesystem::path& data);
  /// Creates, locks and checks the directory, once. If that fails or the process will not serve, an empty one takes its
  /// place, because the program may open it before run().
  Result<> use(bool will_serve);

  bool is_used() const;
  /// Fails if the caller of Service::shards means another slot, as it may while their number changes.
  Result<> check_call(const http::Headers& headers) const;
  /// Empty if the instance was given no slot and has not asked for one.
  std::optional<discovery::SlotNumber> number() const;
  const std::filesystem::path& directory() const { return directory_; }

 private:
  Result<> lock();
  /// Fails if the directory was last used with another number of slots, unless SKERRY_CONFIRMED_SLOTS has the new one.
  Result<> check_count() const;

  std::optional<discovery::SlotNumber> given_;
  std::string confirmed_count_;
  std::filesystem::path directory_;
  mutable std::mutex mutex_;
  bool is_used_ = false;
  UniqueFd lock_;
  std::optional<disk::TemporaryDirectory> stand_in_;
};

}  // namespace skerry::internal
