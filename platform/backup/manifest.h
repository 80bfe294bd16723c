// SPDX-License-Identifier: Apache-2.0
//
// The format of a backup: a folder with the saved files in data/, their list in manifest.json, and that list's checksum
// in manifest.sha256.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/backup/files.h"
#include "skerry/base/json.h"

namespace skerry::platform::backup {

inline constexpr int kFormat = 1;
inline constexpr const char* kManifestFile = "manifest.json";
inline constexpr const char* kDataFolder = "data";
/// In data/, and after a restore: what was outside the data directory, under its absolute path.
inline constexpr const char* kElsewhereFolder = "elsewhere";
inline constexpr std::size_t kMaxEntries = 500'000;
/// In a warning, this follows the path of a file that is damaged or kept changing.
inline constexpr const char* kFlawMark = " may be unusable in this backup: ";
/// The error of a backup that was saved after an unconfirmed loss. Another attempt would be no better.
inline constexpr const char* kIncompleteText = "the backup is incomplete; restore the lost data, or run skerry confirm";

enum class Kind : std::uint8_t { kFolder, kFile, kDatabase, kLink };
BOOST_DESCRIBE_ENUM(Kind, kFolder, kFile, kDatabase, kLink)

struct Entry {
  /// Relative to data/.
  std::string path;
  Kind kind = Kind::kFile;
  std::uint16_t mode = 0600;
  /// Seconds since 1970.
  std::int64_t modified = 0;
  std::uint64_t bytes = 0;
  std::string sha256 = {};
  /// Of a link, which exists only in the manifest.
  std::string target = {};

  bool has_content() const { return kind == Kind::kFile || kind == Kind::kDatabase; }
};
BOOST_DESCRIBE_STRUCT(Entry, (), (path, kind, mode, modified, bytes, sha256, target))

/// Which data a backup holds.
struct Lineage {
  /// DataIdentity::origins.
  std::set<std::string> origins = {};
  std::set<std::string> store_ids = {};
  /// A sentence for each store whose loss nobody had confirmed.
  std::vector<std::string> losses = {};
};
BOOST_DESCRIBE_STRUCT(Lineage, (), (origins, store_ids, losses))

struct Manifest {
  int format = kFormat;
  /// Of the program that took the backup.
  std::string version = {};
  /// RFC 3339 in UTC, with milliseconds.
  std::string taken_at = {};
  /// The data directory.
  std::string source = {};
  std::int64_t pause_ms = 0;
  /// What the backup lacks, for whoever takes or restores it.
  std::vector<std::string> warnings = {};
  /// Each follows the folder that it is in.
  std::vector<Entry> entries = {};
  /// DataIdentity::id. Release 0.2 wrote none.
  std::optional<std::string> data_id = {};
  std::optional<Lineage> lineage = {};

  std::uint64_t bytes() const;
  /// Whether `skerry run` has given the stores ids, so that the system waits for a confirmation after a loss.
  bool is_guarded() const { return lineage && !lineage->store_ids.empty(); }
  bool has_losses() const { return lineage && !lineage->losses.empty(); }
  bool has(std::string_view path) const;
};
BOOST_DESCRIBE_STRUCT(Manifest, (), (format, version, taken_at, source, pause_ms, warnings, entries, data_id, lineage))

/// Paths are percent-encoded, because a file's name need not be UTF-8.
std::string encode_manifest(Manifest manifest);
/// Fails with FAILED_PRECONDITION if a newer Skerry wrote it, and with DATA_LOSS if it is invalid. No entry of the
/// result leads out of the data directory or through a link.
Result<Manifest> parse_manifest(std::string_view text);

Result<> write_manifest(const Path& backup, const Manifest& manifest);
Result<Manifest> read_manifest(const Path& backup);
/// Makes the names of the entries, which have been written below `root`, durable.
Result<> sync_folders(const Path& root, const Manifest& manifest);

}  // namespace skerry::platform::backup
