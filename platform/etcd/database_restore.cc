// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/database_restore.h"

#include "platform/etcd/backup/database_file.h"
#include "platform/etcd/internal/sha256.h"
#include "platform/etcd/storage/snapshot_file.h"

namespace skerry::platform::etcd {
namespace {

// Pages are a multiple of this, so a file with a checksum can be told from one that was copied from a data directory.
constexpr std::size_t kSectorBytes = 512;
// The first entry of the log follows it.
constexpr std::uint64_t kIndex = 1;

Result<std::string_view> without_checksum(std::string_view file) {
  if (file.size() % kSectorBytes != Sha256::kBytes) return file;
  const std::string_view pages = file.substr(0, file.size() - Sha256::kBytes);
  Sha256 sum;
  sum.add(pages);
  if (sum.finish() != file.substr(pages.size()))
    return fail(Error::data_loss("the snapshot is damaged: checksum mismatch"));
  return pages;
}

Result<> write_snapshot(disk::Disk& disk, const std::string& directory, const StateMachine& machine) {
  auto writer = SnapshotWriter::begin(disk, directory, kIndex);
  if (!writer) return fail(std::move(writer));
  SnapshotSource source(machine, kIndex);
  while (auto step = source.next())
    for (const std::string& chunk : step->encode())
      if (auto added = (*writer)->add(chunk); !added) return added;
  return (*writer)->finish();
}

}  // namespace

Result<RestoredDatabase> restore_database(disk::Disk& disk, const std::string& directory, std::string_view file) {
  const Result<std::string_view> pages = without_checksum(file);
  if (!pages) return fail(pages.error());
  const Result<BoltReader> database = BoltReader::open(*pages);
  if (!database) return fail(database.error());
  if (auto made = disk.create_directories(directory); !made) return fail(std::move(made));
  const auto there = disk.list(directory);
  if (!there) return fail(there.error());
  if (!there->empty())
    return fail(
        Error::failed_precondition("data directory {} is not empty; restore into an empty directory", directory));
  StateMachine machine;
  if (auto imported = import_database(*database, machine, {}); !imported) return fail(std::move(imported));
  if (auto written = write_snapshot(disk, directory, machine); !written) return fail(std::move(written));
  return RestoredDatabase{
      .revision = machine.store().revision(), .keys = machine.store().live_keys(), .leases = machine.leases().size()};
}

}  // namespace skerry::platform::etcd
