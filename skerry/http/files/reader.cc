// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files/reader.h"

#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "skerry/async/blocking.h"

namespace skerry::http::internal {
namespace {

Error cut_off() { return Error::unavailable("the file was truncated while it was being sent"); }

/// Whether the byte is in the page cache. File systems that cannot report this are assumed to be in-memory.
bool is_cached(int fd, std::uint64_t offset) {
  char byte = 0;
  const iovec part{&byte, 1};
  return ::preadv2(fd, &part, 1, static_cast<off_t>(offset), RWF_NOWAIT) >= 0 || errno != EAGAIN;
}

/// Reads the range, blocking on disk I/O if necessary.
Result<std::string> read_blocking(int fd, std::uint64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  std::size_t read = 0;
  while (read < size) {
    const ssize_t count = ::pread(fd, bytes.data() + read, size - read, static_cast<off_t>(offset + read));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return fail(system_error(errno, "read"));
    if (count == 0) return fail(cut_off());
    read += static_cast<std::size_t>(count);
  }
  return bytes;
}

/// Brings the range into the page cache, piece by piece.
Result<> load(int fd, std::uint64_t offset, std::uint64_t size) {
  for (std::uint64_t at = 0; at < size; at += FileReader::kChunkBytes) {
    const std::uint64_t piece = std::min(size - at, FileReader::kChunkBytes);
    Result<std::string> read = read_blocking(fd, offset + at, piece);
    if (!read) return fail(std::move(read));
  }
  return {};
}

}  // namespace

std::string read_cached(int fd, std::uint64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  const iovec part{bytes.data(), size};
  const ssize_t count = ::preadv2(fd, &part, 1, static_cast<off_t>(offset), RWF_NOWAIT);
  if (count != static_cast<ssize_t>(size)) bytes.clear();
  return bytes;
}

FileReader::Part* FileReader::current() {
  while (index_ < parts_.size() && parts_[index_].text.empty() && parts_[index_].size == 0) ++index_;
  return index_ < parts_.size() ? &parts_[index_] : nullptr;
}

std::string FileReader::take_text() {
  Part* part = current();
  return part == nullptr ? std::string() : std::exchange(part->text, std::string());
}

Task<std::optional<std::string>> FileReader::read() {
  std::string bytes = take_text();
  if (!bytes.empty()) co_return std::move(bytes);
  Part* part = current();
  if (part == nullptr) co_return std::nullopt;
  const std::uint64_t size = std::min(part->size, kChunkBytes);
  bytes = read_cached(file_->get(), part->offset, size);
  if (bytes.empty()) {
    bytes =
        co_await blocking([fd = file_->get(), offset = part->offset, size] { return read_blocking(fd, offset, size); });
  }
  part->offset += size;
  part->size -= size;
  co_return std::move(bytes);
}

Task<std::optional<net::FileSlice>> FileReader::read_slice() {
  Part* part = current();
  if (part == nullptr) co_return std::nullopt;
  const net::FileSlice slice{.file = file_, .offset = part->offset, .size = std::min(part->size, kSliceBytes)};
  // Files are cached from the front and evicted at random, so checking both ends covers most cases.
  const int fd = slice.file->get();
  if (!is_cached(fd, slice.offset) || !is_cached(fd, slice.offset + slice.size - 1)) {
    co_await blocking([slice] { return load(slice.file->get(), slice.offset, slice.size); });
  }
  part->offset += slice.size;
  part->size -= slice.size;
  co_return slice;
}

}  // namespace skerry::http::internal
