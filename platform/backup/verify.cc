// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/verify.h"

#include "platform/backup/discarding_disk.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/sqlite_snapshot.h"
#include "platform/etcd/stored_data.h"
#include "platform/kafka/stored_data.h"

namespace skerry::platform::backup {

Result<> verify_file(const Path& backup, const Entry& entry, const Path& copy) {
  Result<Content> found = read_content(backup / kDataFolder / entry.path, copy);
  if (!found && found.error().code() == Code::kNotFound) return fail(Error::data_loss("{} is missing", entry.path));
  if (!found) return fail(std::move(found));
  if (found->bytes != entry.bytes)
    return fail(Error::data_loss("{} has {} bytes instead of {}", entry.path, found->bytes, entry.bytes));
  if (found->sha256 != entry.sha256) return fail(Error::data_loss("{} does not match its checksum", entry.path));
  return {};
}

Result<Manifest> verify_backup(const Path& backup) {
  Result<Manifest> manifest = read_manifest(backup);
  if (!manifest) return manifest;
  const Path data = backup / kDataFolder;
  for (const Entry& entry : manifest->entries) {
    if (!entry.has_content()) continue;
    if (Result<> intact = verify_file(backup, entry); !intact) return fail(std::move(intact));
    Result<> opened = entry.kind == Kind::kDatabase ? check_database(data / entry.path) : Result<>();
    if (opened) continue;
    if (opened.error().code() != Code::kUnimplemented) return fail(std::move(opened));
    manifest->warnings.push_back("only the checksum is verified of " + opened.error().message());
  }
  DiscardingDisk disk;
  Result<> opened;
  if (manifest->has(kRegistryFolder)) opened = etcd::check_stored_data(disk, data / kRegistryFolder);
  if (opened && manifest->has(kBrokerLogFolder))
    opened = kafka::check_stored_data(disk, (data / kBrokerLogFolder).parent_path());
  if (!opened) return fail(std::move(opened));
  return manifest;
}

}  // namespace skerry::platform::backup
