// SPDX-License-Identifier: Apache-2.0
//
// A released folder on disk, below DATA/releases/SERVICE. NUMBER/files.json lists it, and objects/ has each distinct
// file once for all releases. The service runs in folders/NUMBER, which consists of hard links to those files, or of
// copies for root, and so is left out of backups and unpacked again after a restore. All calls block.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "platform/release/release_status.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::release {

/// Files, folders and links.
inline constexpr std::size_t kMaxFolderEntries = 200'000;

struct StagedFolder {
  /// In the data directory. The caller removes it.
  std::string name;
  /// Until it is closed, no other command takes the folder for the remains of one that was killed.
  UniqueFd lock;
};

/// Copies what the service's releases do not have yet into the data directory. Leaves nothing there if it fails.
Result<StagedFolder> stage_folder(const std::filesystem::path& folder, const std::filesystem::path& data,
                                  const std::string& service);

/// The same for a folder that another machine has staged. `sent` has its listing, and the objects that are missing
/// here.
Result<StagedFolder> stage_sent_folder(const std::filesystem::path& sent, const std::filesystem::path& data,
                                       const std::string& service);
/// An empty one, for files that are on their way.
Result<StagedFolder> make_staging_folder(const std::filesystem::path& data);

// `home` is DATA/releases/SERVICE.

std::filesystem::path unpacked_folder(const std::filesystem::path& home, std::uint32_t number);
/// Takes the listing and the new files of `origin`, which is a staged folder or another release's, and unpacks them.
/// Fills in the checksum.
Result<> store_folder(const std::filesystem::path& home, const std::filesystem::path& origin, Release& release);
/// If it is unpacked, only checks that none of its files has changed.
Result<> unpack_folder(const std::filesystem::path& home, std::uint32_t number);
/// A file that a program has added to the unpacked folder or changed in it, or empty. Python's caches do not count.
std::string find_written_file(const std::filesystem::path& home, std::uint32_t number);
Result<> remove_unpacked_folder(const std::filesystem::path& home, std::uint32_t number);
/// Removes the files that no listing names.
void remove_unused_objects(const std::filesystem::path& home);

/// The stored files whose content is still what their name says.
std::vector<std::string> intact_objects(const std::filesystem::path& home);

/// Of the names and contents in the listing in `folder`, but not of the times, which a copy to another host changes.
std::string folder_checksum(const std::filesystem::path& folder);

}  // namespace skerry::platform::release
