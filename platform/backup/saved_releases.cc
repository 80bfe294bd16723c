// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/saved_releases.h"

#include <fcntl.h>

#include <cerrno>
#include <set>

namespace skerry::platform::backup {
namespace {

struct SavedRelease {
  std::uint32_t number = 0;
  std::string state;
  std::string file;
  bool is_original = false;
  bool is_folder = false;

  Path path_in(const Path& folder) const { return folder / std::to_string(number) / file; }
};
BOOST_DESCRIBE_STRUCT(SavedRelease, (), (number, state, file, is_original, is_folder))

struct SavedStatus {
  std::vector<SavedRelease> releases;
};
BOOST_DESCRIBE_STRUCT(SavedStatus, (), (releases))

struct SavedLedger {
  SavedStatus status;
};
BOOST_DESCRIBE_STRUCT(SavedLedger, (), (status))

constexpr std::size_t kMaxListingBytes = std::size_t{256} << 20;

Result<> check_objects(const Path& backup, const Manifest& manifest, const Path& home, const SavedRelease& release) {
  const Result<Manifest> listing = read_listing(backup / kDataFolder / release.path_in(home).parent_path());
  if (!listing) return fail(listing.error());
  std::set<std::string_view> saved;
  for (const Entry& entry : manifest.entries) saved.insert(entry.path);
  for (const Entry& entry : listing->entries) {
    if (entry.kind != Kind::kFile || saved.contains((home / kObjectsFolder / entry.target).native())) continue;
    return fail(Error::failed_precondition("the file {} of the current release of {} is missing; release it again",
                                           entry.path, home.filename().string()));
  }
  return {};
}

}  // namespace

bool is_part_of_releases(const Path& name, std::string_view part) {
  return name.filename() == part && name.parent_path().parent_path() == kReleasesFolder;
}

bool is_released_object(const Path& name) { return is_part_of_releases(name.parent_path(), kObjectsFolder); }

// A listing is a manifest without a time and a version, so that the same files give the same text.
std::string encode_listing(std::vector<Entry> entries) {
  return encode_manifest({.taken_at = "1970-01-01T00:00:00Z", .entries = std::move(entries)});
}

Result<Manifest> read_listing(const Path& folder) {
  const Result<std::string> text = disk::PosixDisk().read(folder / kListingFile, 0, kMaxListingBytes);
  if (!text) return fail(text.error());
  Result<Manifest> listing = parse_manifest(*text);
  if (!listing) return fail(Error::data_loss("{} is damaged; release again", (folder / kListingFile).string()));
  return listing;
}

// A ledger that cannot be read fails the backup when it is copied.
LedgerTexts read_ledger_texts(const Path& data) {
  LedgerTexts texts;
  for (const std::string& service : names_in(data / kReleasesFolder).value_or(std::vector<std::string>())) {
    const Path folder = Path(kReleasesFolder) / service;
    if (auto text = disk::PosixDisk().read(data / folder / kLedgerFile, 0, kMaxJsonBytes))
      texts[folder] = *std::move(text);
  }
  return texts;
}

Result<std::vector<UniqueFd>> pin_releases(const Path& data, const LedgerTexts& expected, Inventory& inventory) {
  std::set<std::string> wanted;
  for (const auto& [folder, text] : expected) {
    wanted.insert(folder / kLedgerFile);
    const SavedLedger ledger = parse_json<SavedLedger>(text).value_or(SavedLedger());
    for (const SavedRelease& release : ledger.status.releases) wanted.insert(release.path_in(folder));
  }
  std::vector<UniqueFd> pinned;
  for (Item& item : inventory.items) {
    if (item.entry.kind != Kind::kFile || !wanted.contains(item.entry.path)) continue;
    UniqueFd file(::open(item.source.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!file && errno == ENOENT) continue;
    if (!file) return fail(system_error(errno, "cannot read " + item.source.string()));
    item.source = path_of_descriptor(file.get());
    pinned.push_back(std::move(file));
  }
  if (read_ledger_texts(data) != expected) return fail(Error::aborted("the releases keep changing"));
  return pinned;
}

Result<> check_releases(const Path& backup, const Manifest& manifest) {
  for (const auto& [folder, text] : read_ledger_texts(backup / kDataFolder)) {
    const Result<SavedLedger> ledger = parse_json<SavedLedger>(text);
    if (!ledger) {
      return fail(
          Error::failed_precondition("{} is damaged, so the system cannot start; remove its folder, and release again",
                                     (folder / kLedgerFile).string()));
    }
    for (const SavedRelease& release : ledger->status.releases) {
      const std::string path = release.path_in(folder);
      if (release.state != "current" || release.is_original) continue;
      if (manifest.has(path)) {
        if (Result<> whole = release.is_folder ? check_objects(backup, manifest, folder, release) : Result<>(); !whole)
          return whole;
        continue;
      }
      return fail(Error::failed_precondition(
          "{} is missing, so {} cannot start its current release; put that program into the data directory", path,
          folder.filename().string()));
    }
  }
  return {};
}

}  // namespace skerry::platform::backup
