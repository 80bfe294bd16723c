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

  Path path_in(const Path& folder) const { return folder / std::to_string(number) / file; }
};
BOOST_DESCRIBE_STRUCT(SavedRelease, (), (number, state, file, is_original))

struct SavedStatus {
  std::vector<SavedRelease> releases;
};
BOOST_DESCRIBE_STRUCT(SavedStatus, (), (releases))

struct SavedLedger {
  SavedStatus status;
};
BOOST_DESCRIBE_STRUCT(SavedLedger, (), (status))

}  // namespace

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
      if (release.state != "current" || release.is_original || manifest.has(path)) continue;
      return fail(Error::failed_precondition(
          "{} is missing, so {} cannot start its current release; put that program into the data directory", path,
          folder.filename().string()));
    }
  }
  return {};
}

}  // namespace skerry::platform::backup
