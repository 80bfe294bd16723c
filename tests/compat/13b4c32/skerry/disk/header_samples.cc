// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file.
#include "skerry/disk/disk.h"
#include "skerry/disk/memory_disk.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/disk/wal.h"
#include "skerry/disk/wal_format.h"

namespace skerry::disk {

Result<> apply(std::string_view entry);
void open_store(const std::filesystem::path& path);
void print(std::string_view entry);
void run_store_until_it_fails(Disk& disk);

Result<> disk_sample(Disk& disk) {
  auto file = disk.create("data/log");
  if (!file) return fail(std::move(file));
  if (Result<> written = (*file)->append("record"); !written) return written;
  if (Result<> synced = (*file)->sync(); !synced) return synced;
  return disk.sync_directory("data");
}

void memory_disk_sample(std::uint32_t seed) {
  MemoryDisk disk;
  disk.crash_after(12);  // the twelfth change from now on is the last one
  run_store_until_it_fails(disk);
  disk.restart(seed);  // the state after a power cycle
}

void temporary_directory_sample() {
  disk::TemporaryDirectory directory;
  open_store(directory.path() / "data");
}

void wal_sample(Disk& disk) {
  auto wal = Wal::open(disk, "data", 1, [&](std::uint64_t index, std::string_view entry) { return apply(entry); });
  const std::vector<std::string> entries{"first", "second"};
  Result<> durable = (*wal)->append(entries);
}

void segment_sample(const std::vector<std::string>& entries) {
  std::string segment = encode_segment_header(1);
  append_frame(segment, 1, entries);
  SegmentScan scan = scan_segment(segment, 1, [](std::uint64_t index, std::string_view entry) { print(entry); });
}

void frame_sample(std::string& out) {
  FrameBuilder frame(out, 1);
  std::size_t at = frame.add("head", "body");  // where the entry's bytes begin in `out`
  frame.finish();
}

}  // namespace skerry::disk
