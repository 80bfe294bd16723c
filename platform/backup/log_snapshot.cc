// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/log_snapshot.h"

#include <algorithm>
#include <array>

#include "platform/backup/store_id.h"
#include "skerry/base/byte_order.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/disk/wal_format.h"

namespace skerry::platform::backup {
namespace {

constexpr std::uint64_t kTailBlockBytes = 64 * 1024;

// Without the broker's indexes, which it rebuilds, and without unfinished files.
Result<std::vector<std::string>> log_files(const Path& data) {
  std::vector<std::string> files;
  for (const char* folder : {kRegistryFolder, kBrokerLogFolder}) {
    Result<std::vector<std::string>> names = names_in(data / folder);
    if (!names && names.error().code() == Code::kNotFound) continue;
    if (!names) return names;
    for (const std::string& name : *names) {
      if (name.ends_with(".log") || name.ends_with(".wal") || name.ends_with(".snapshot") || name == kFolderIdFile)
        files.push_back(Path(folder) / name);
    }
  }
  return files;
}

Result<std::uint64_t> length_without_zeros(const disk::Reader& reader, std::uint64_t end) {
  std::string block;
  while (end > 0) {
    block.resize(std::min(end, kTailBlockBytes));
    end -= block.size();
    if (Result<> read = reader.read(end, block); !read) return fail(std::move(read));
    if (const std::size_t last = block.find_last_not_of('\0'); last != std::string::npos) return end + last + 1;
  }
  return 0;
}

Result<PinnedFile> pin_file(const Path& data, const std::string& path) {
  disk::PosixDisk disk;
  auto reader = disk.open_reader(data / path);
  if (!reader) return fail(std::move(reader));
  Result<std::uint64_t> bytes = disk.size(data / path);
  if (!bytes) return fail(std::move(bytes));
  Result<std::uint64_t> written = path.ends_with(".wal") ? length_without_zeros(**reader, *bytes) : bytes;
  if (!written) return fail(std::move(written));
  return PinnedFile{path, *std::move(reader), *bytes, *written};
}

}  // namespace

Result<Content> PinnedFile::copy_to(const Path& copy) const {
  if (written_bytes == bytes) return read_content(*reader, bytes, copy);
  // The last frame may end in zeros, or may have been half written, so the copy goes on to its end.
  std::uint64_t end = disk::kSegmentHeaderBytes;
  while (end < written_bytes && end + disk::kFrameHeadBytes <= bytes) {
    std::array<char, sizeof(std::uint32_t)> length{};  // follows the frame's magic number
    if (Result<> read = reader->read(end + sizeof(std::uint32_t), length); !read) return fail(std::move(read));
    std::string_view field(length.data(), length.size());
    end += disk::kFrameHeadBytes + take_integer<std::uint32_t>(field);
  }
  return read_content(*reader, std::min(end, bytes), copy);
}

Result<std::vector<PinnedFile>> pin_logs(const Path& data) {
  Result<std::vector<std::string>> paths = log_files(data);
  if (!paths) return fail(std::move(paths));
  std::vector<PinnedFile> files;
  for (const std::string& path : *paths) {
    Result<PinnedFile> file = pin_file(data, path);
    if (!file && file.error().code() == Code::kNotFound) break;
    if (!file) return fail(std::move(file));
    files.push_back(*std::move(file));
  }
  if (files.size() == paths->size() && log_files(data) == paths) return files;
  return fail(Error::aborted("the registry or the broker keeps replacing its files"));
}

}  // namespace skerry::platform::backup
