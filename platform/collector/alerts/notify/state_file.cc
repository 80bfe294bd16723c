// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/state_file.h"

#include <fmt/core.h>

#include <utility>

namespace skerry::platform::collector::alerts {

StateFile::StateFile(std::shared_ptr<disk::Disk> disk, std::string directory, std::string_view name)
    : disk_(std::move(disk)), directory_(std::move(directory)), path_(fmt::format("{}/{}", directory_, name)) {}

Result<std::string> StateFile::read() const {
  const Result<std::uint64_t> size = disk_->size(path_);
  if (!size) return size.error().code() == Code::kNotFound ? Result<std::string>() : fail(size.error());
  if (*size > kMaxStateFileBytes) return fail(Error::data_loss("{} is larger than any valid file", path_));
  return disk_->read(path_, 0, *size);
}

Result<std::string> StateFile::set_aside() const {
  std::string aside = path_ + ".damaged";
  if (Result<> renamed = disk_->rename(path_, aside); !renamed) return fail(std::move(renamed));
  return aside;
}

Result<> StateFile::write(std::string_view content) const {
  if (content.size() > kMaxStateFileBytes) {
    return fail(Error::resource_exhausted("{} would exceed {} bytes", path_, kMaxStateFileBytes));
  }
  const std::string temporary = path_ + ".new";
  if (Result<> made = disk_->create_directories(directory_); !made) return made;
  (void)disk_->remove(temporary);
  const Result<std::unique_ptr<disk::File>> file = disk_->create(temporary);
  if (!file) return fail(file.error());
  Result<> written = (*file)->append(content);
  if (written) written = (*file)->sync();
  if (written) written = disk_->rename(temporary, path_);
  return written ? disk_->sync_directory(directory_) : written;
}

}  // namespace skerry::platform::collector::alerts
