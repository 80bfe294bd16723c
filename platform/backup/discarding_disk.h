// SPDX-License-Identifier: Apache-2.0
//
// DiscardingDisk reads the real files, and drops the repairs that a store makes when it opens.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {

class DiscardingFile final : public disk::File {
 public:
  Result<> append(std::string_view) override { return {}; }
  Result<> sync() override { return {}; }
  Result<> reserve(std::uint64_t) override { return {}; }
  Result<> truncate(std::uint64_t) override { return {}; }
};

class DiscardingDisk final : public disk::Disk {
 public:
  Result<std::string> read(const std::string& path, std::uint64_t offset, std::size_t max_bytes) override {
    return real_.read(path, offset, max_bytes);
  }
  Result<std::unique_ptr<disk::Reader>> open_reader(const std::string& path) override {
    return real_.open_reader(path);
  }
  Result<std::uint64_t> size(const std::string& path) override { return real_.size(path); }
  Result<std::vector<std::string>> list(const std::string& directory) override { return real_.list(directory); }

  Result<std::unique_ptr<disk::File>> create(const std::string& path) override { return open(path); }
  Result<std::unique_ptr<disk::File>> open(const std::string&) override { return std::make_unique<DiscardingFile>(); }
  Result<> rename(const std::string&, const std::string&) override { return {}; }
  Result<> remove(const std::string&) override { return {}; }
  Result<> create_directories(const std::string&) override { return {}; }
  Result<> sync_directory(const std::string&) override { return {}; }

 private:
  disk::PosixDisk real_;
};

}  // namespace skerry::platform::backup
