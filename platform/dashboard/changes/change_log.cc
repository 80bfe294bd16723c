// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/changes/change_log.h"

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

constexpr const char* kChangesFile = "/changes.jsonl";
constexpr const char* kPreviousChangesFile = "/changes.previous.jsonl";
/// Above what kMaxChangesPerFile changes take, even if every byte of their texts is escaped.
constexpr std::size_t kMaxChangesFileBytes = std::size_t{64} << 20;

}  // namespace

ChangeLog::ChangeLog(disk::Disk& disk, std::string directory, std::size_t max_changes_per_file)
    : disk_(disk), directory_(std::move(directory)), max_changes_per_file_(max_changes_per_file) {}

Result<std::vector<Change>> ChangeLog::read_file(const std::string& path) const {
  std::vector<Change> changes;
  const Result<std::uint64_t> size = disk_.size(path);
  if (!size && size.error().code() == Code::kNotFound) return changes;
  if (!size) return fail(size.error());
  const Result<std::string> text = disk_.read(path, 0, std::min<std::uint64_t>(*size, kMaxChangesFileBytes));
  if (!text) return fail(text.error());
  for (std::string_view rest = *text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (Result<Change> change = parse_json<Change>(line)) changes.push_back(*std::move(change));
  }
  return changes;
}

Task<> ChangeLog::open() {
  const Mutex::Guard guard = co_await writing_.lock();
  if (opened_ || directory_.empty()) co_return;
  std::vector<Change> previous = co_await blocking([this] { return read_file(directory_ + kPreviousChangesFile); });
  std::vector<Change> current = co_await blocking([this] { return read_file(directory_ + kChangesFile); });
  opened_ = true;
  const std::lock_guard lock(mutex_);
  previous_ = std::move(previous);
  current_ = std::move(current);
}

Result<> ChangeLog::append(const std::string& line, bool rotate) {
  const std::string path = directory_ + kChangesFile;
  if (rotate) {
    file_ = nullptr;
    Result<> moved = disk_.rename(path, directory_ + kPreviousChangesFile);
    if (!moved && moved.error().code() != Code::kNotFound) return moved;
  }
  std::string bytes = line + "\n";
  if (file_ == nullptr) {
    if (Result<> made = disk_.create_directories(directory_); !made) return made;
    const std::uint64_t size = disk_.size(path).value_or(0);
    // A crash or a full disk may have left half a line.
    if (size > 0 && disk_.read(path, size - 1, 1).value_or("") != "\n") bytes.insert(0, "\n");
    Result<std::unique_ptr<disk::File>> file = disk_.open(path);
    if (!file && file.error().code() == Code::kNotFound) file = disk_.create(path);
    if (!file) return fail(std::move(file));
    if (Result<> synced = disk_.sync_directory(directory_); !synced) return synced;
    file_ = *std::move(file);
  }
  Result<> written = file_->append(bytes);
  if (written) written = file_->sync();
  if (!written) file_ = nullptr;
  return written;
}

Task<> ChangeLog::record(Change change) {
  change.what = telemetry::bounded_text(change.what, kMaxChangeTextBytes);
  change.request = telemetry::bounded_text(change.request, kMaxChangeTextBytes);
  if (change.error) change.error = telemetry::bounded_text(*change.error, kMaxChangeTextBytes);
  const std::string line = to_json(change);
  const Mutex::Guard guard = co_await writing_.lock();
  bool rotate = false;
  {
    const std::lock_guard lock(mutex_);
    rotate = current_.size() >= max_changes_per_file_;
    if (rotate) previous_ = std::exchange(current_, {});
    current_.push_back(std::move(change));
  }
  if (directory_.empty()) co_return;
  const Result<> stored = co_await blocking([this, line, rotate] { return append(line, rotate); }).result();
  const std::lock_guard lock(mutex_);
  disk_error_ = stored ? std::string() : stored.error().message();
}

std::vector<Change> ChangeLog::latest(std::size_t limit) const {
  std::vector<Change> changes;
  const std::lock_guard lock(mutex_);
  for (const std::vector<Change>* file : {&current_, &previous_}) {
    for (auto it = file->rbegin(); it != file->rend() && changes.size() < limit; ++it) changes.push_back(*it);
  }
  return changes;
}

std::string ChangeLog::disk_error() const {
  const std::lock_guard lock(mutex_);
  return disk_error_;
}

}  // namespace skerry::platform::dashboard
