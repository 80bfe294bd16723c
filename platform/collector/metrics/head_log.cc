// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/head_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "platform/collector/storage/damage.h"
#include "platform/collector/storage/file_remover.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::string_view kLogMagic = "SKYSLOG1";
constexpr std::size_t kRecordHeaderBytes = 8;

void frame_record(std::string& out, std::string_view record) {
  append_integer(out, static_cast<std::uint32_t>(record.size()));
  append_integer(out, crc32c(record));
  out.append(record);
}

/// Reads the record at `offset` into `record`. Returns false if no valid record is there.
Result<bool> read_record(const disk::Reader& file, std::uint64_t offset, std::uint64_t file_bytes,
                         std::string& record) {
  if (file_bytes - offset < kRecordHeaderBytes) return false;
  record.resize(kRecordHeaderBytes);
  if (Result<> read = file.read(offset, record); !read) return fail(std::move(read));
  std::string_view header = record;
  const auto size = take_integer<std::uint32_t>(header);
  const auto checksum = take_integer<std::uint32_t>(header);
  if (size == 0 || size > file_bytes - offset - kRecordHeaderBytes) return false;
  record.resize(size);
  if (Result<> read = file.read(offset + kRecordHeaderBytes, record); !read) return fail(std::move(read));
  return crc32c(record) == checksum;
}

}  // namespace

HeadLog::HeadLog(disk::Disk& disk, std::string path, std::string service)
    : disk_(disk), path_(std::move(path)), service_(std::move(service)) {}

Result<std::unique_ptr<HeadLog>> HeadLog::recover(disk::Disk& disk, std::string path, Head& head) {
  const Result<std::uint64_t> size = disk.size(path);
  if (!size) return fail(size.error());
  Result<std::unique_ptr<disk::Reader>> file = disk.open_reader(path);
  if (!file) return fail(std::move(file));
  auto log = std::make_unique<HeadLog>(disk, std::move(path), "");
  for (std::string record;; log->bytes_ += kRecordHeaderBytes + record.size()) {
    const Result<bool> valid = read_record(**file, log->bytes_, *size, record);
    if (!valid) return fail(valid.error());
    if (log->bytes_ > 0) {
      if (*valid && head.replay(record)) continue;
      const std::uint64_t next = log->bytes_ + kRecordHeaderBytes + record.size();
      log->was_damaged_ = record.size() > kRecordHeaderBytes && next < *size;
      break;
    } else if (*valid && record.starts_with(kLogMagic)) {
      log->service_ = record.substr(kLogMagic.size());
    } else {
      return fail(Error::data_loss("{} has no valid header", log->path_));
    }
  }
  log->exists_ = true;
  if (Result<> salvaged = log->salvage(**file, *size, head); !salvaged) return fail(std::move(salvaged));
  return log;
}

Result<> HeadLog::salvage(const disk::Reader& file, std::uint64_t size, Head& head) {
  if (bytes_ == size) return {};
  std::string rest(std::min<std::uint64_t>(size - bytes_, kMaxSalvagedBytes), '\0');
  if (Result<> read = file.read(bytes_, rest); !read) return read;
  const Salvage found = salvage_records(rest, Head::may_be_record, [&head](const SalvagedRecord& record) {
    // replay() has refused the first one, and may have applied a part of it.
    return record.offset > 0 && head.salvage(record.payload, record.follows_damage);
  });
  bytes_ += found.end;
  was_damaged_ = was_damaged_ || found.end > 0;
  torn_bytes_ = size - bytes_ + found.skipped_bytes;
  needs_truncation_ = bytes_ < size;
  return {};
}

Result<> HeadLog::prepare_file() {
  if (file_ == nullptr) {
    Result<std::unique_ptr<disk::File>> file = exists_ ? disk_.open(path_) : disk_.create(path_);
    if (!file) return fail(std::move(file));
    file_ = *std::move(file);
    exists_ = needs_directory_sync_ = true;
  }
  if (needs_truncation_) {
    if (Result<> truncated = file_->truncate(bytes_); !truncated) return truncated;
    // Records depend on their predecessors, so discarded ones must not reappear behind new ones.
    if (Result<> synced = file_->sync(); !synced) return synced;
    needs_truncation_ = false;
  }
  return {};
}

Result<> HeadLog::append(std::string_view record) {
  if (Result<> prepared = prepare_file(); !prepared) return prepared;
  std::string bytes;
  if (bytes_ == 0) frame_record(bytes, std::string(kLogMagic) + service_);
  frame_record(bytes, record);
  Result<> appended = file_->append(bytes);
  needs_truncation_ = !appended;
  needs_sync_ = true;
  // What was written of the record holds the last free space. If this fails, the next append tries again.
  if (!appended) (void)prepare_file();
  if (appended) bytes_ += bytes.size();
  return appended;
}

Result<> HeadLog::sync() {
  if (!needs_sync_) {
    // A sender that has come and gone keeps no descriptor. The next append opens the file again.
    file_.reset();
    return {};
  }
  if (Result<> synced = file_->sync(); !synced) return synced;
  if (needs_directory_sync_) {
    if (Result<> synced = disk_.sync_directory(path_.substr(0, path_.rfind('/'))); !synced) return synced;
  }
  needs_sync_ = needs_directory_sync_ = false;
  return {};
}

bool HeadLog::is_deleted() const { return exists_ && is_missing(disk_, path_); }

}  // namespace skerry::platform::collector::tsdb
