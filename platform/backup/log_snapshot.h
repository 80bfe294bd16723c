// SPDX-License-Identifier: Apache-2.0
//
// Pins the log of the registry or the broker without the server's help, in the state that a crash would leave. Both
// only append to their files or delete them, so an open descriptor and a length keep a file's content for a later copy.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/backup/files.h"

namespace skerry::platform::backup {

inline constexpr const char* kRegistryFolder = "etcd";
inline constexpr const char* kBrokerLogFolder = "kafka/log";

struct PinnedFile {
  /// Relative to the data directory.
  std::string path;
  std::unique_ptr<disk::Reader> reader;
  std::uint64_t bytes = 0;
  /// How far it was written. The registry fills the rest with zeros in advance, and overwrites them later.
  std::uint64_t written_bytes = 0;

  Result<Content> copy_to(const Path& copy) const;
};

/// Pins both logs, where they exist. Fails with ABORTED if a server added or removed a file meanwhile.
Result<std::vector<PinnedFile>> pin_logs(const Path& data);

}  // namespace skerry::platform::backup
