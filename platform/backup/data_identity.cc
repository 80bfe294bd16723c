// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/data_identity.h"

#include <algorithm>
#include <array>

#include "platform/backup/log_snapshot.h"
#include "platform/backup/store_id.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::backup {
namespace {

constexpr std::size_t kMaxOrigins = 100;
constexpr const char* kUnconfirmedFile = "unconfirmed.json";
constexpr const char* kConfirmedFile = "confirmed.json";
constexpr const char* kMovedFile = "moved.json";
constexpr std::array<std::string_view, 3> kNotes{kUnconfirmedFile, kConfirmedFile, kMovedFile};

template <class T>
Result<T> read_document(const Path& file) {
  Result<std::string> text = disk::PosixDisk().read(file, 0, kMaxJsonBytes);
  if (!text) return fail(std::move(text));
  return parse_json<T>(*text);
}

// On a full disk, this succeeds as long as nothing has changed.
Result<> write_document(const Path& file, const std::string& text) {
  disk::PosixDisk disk;
  if (disk.read(file, 0, kMaxJsonBytes).value_or("") == text) return {};
  Result<> written = disk::internal::replace_file(file, text);
  return written ? disk.sync_directory(file.parent_path()) : written;
}

}  // namespace

Result<DataIdentity> read_identity(const Path& data) {
  Result<DataIdentity> stored = read_document<DataIdentity>(data / kIdentityFile);
  if (stored) return stored;
  if (stored.error().code() != Code::kNotFound) {
    return fail(Error::failed_precondition(
        "cannot read {}: {}; copy it from a backup, or remove it to accept the data as it is",
        (data / kIdentityFile).string(), stored.error().message()));
  }
  const auto has = [&data](const char* name) { return has_data(data / name); };
  if (std::ranges::none_of(std::array{kStoresFile, kRegistryFolder, kBrokerLogFolder}, has)) return stored;
  DataIdentity earlier;
  const Stores stores = read_stores(data).value_or(Stores());
  // With other paths or engines in use, a file in its usual place may be left over.
  if (has(kStoresFile) && stores.paths.empty() && stores.coupled.empty()) {
    for (const std::string& service : sample_of(data / "services")) {
      const std::string file = fmt::format("services/{0}/{0}.db", service);
      earlier.stores[kDatabaseRole + service] = {.name = file, .holds_data = has_data(data / file), .is_unused = true};
    }
  }
  for (const std::string& service : stores.on_servers)
    earlier.stores[kDatabaseRole + service] = {.engine = kSomeServer, .holds_data = true};
  return earlier;
}

Result<> write_identity(const Path& data, const DataIdentity& identity) {
  return write_document(data / kIdentityFile, to_json(identity));
}

std::set<std::string> origins_of(const Path& data, const DataIdentity& identity) {
  const Path here = resolved(data);
  std::set<std::string> origins = identity.origins;
  const bool is_copy = std::ranges::any_of(origins, [&](const std::string& origin) {
    const Path place = resolved(origin.substr(std::min(origin.find('/'), origin.size())));
    return place != here && read_identity(place).value_or(DataIdentity()).id == identity.id;
  });
  if (is_copy || origins.size() > kMaxOrigins) origins.clear();
  origins.insert(identity.id + here.string());
  return origins;
}

Result<> ask_to_confirm(const Path& data, const Changes& changes) {
  return write_document(data / kUnconfirmedFile, to_json(changes));
}

// Renaming keeps the owner, so root can confirm for the system's user.
Result<Changes> confirm_changes(const Path& data) {
  Result<> renamed = disk::PosixDisk().rename(data / kUnconfirmedFile, data / kConfirmedFile);
  if (renamed) return read_document<Changes>(data / kConfirmedFile);
  if (renamed.error().code() != Code::kNotFound) return fail(std::move(renamed));
  return fail(Error::not_found("no change waits in {}; name the data directory with --data", data.string()));
}

Changes confirmed_changes(const Path& data) {
  return read_document<Changes>(data / kConfirmedFile).value_or(Changes());
}

Result<> add_move_targets(const Path& data, std::vector<Store> targets) {
  for (Store& earlier : move_targets(data)) {
    if (std::ranges::count(targets, earlier.engine, &Store::engine) == 0) targets.push_back(std::move(earlier));
  }
  return write_document(data / kMovedFile, to_json(targets));
}

std::vector<Store> move_targets(const Path& data) {
  return read_document<std::vector<Store>>(data / kMovedFile).value_or(std::vector<Store>());
}

bool is_note(std::string_view name) { return std::ranges::count(kNotes, name) > 0; }

Result<> remove_notes(const Path& data) {
  for (const std::string_view name : kNotes) {
    if (Result<> removed = remove_tree(data / name); !removed) return removed;
  }
  return {};
}

}  // namespace skerry::platform::backup
