// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/manifest.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/version.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/http/uri.h"

namespace skerry::platform::backup {
namespace {

constexpr const char* kChecksumFile = "manifest.sha256";
constexpr std::size_t kMaxManifestBytes = std::size_t{256} << 20;
constexpr std::size_t kMaxChecksumFileBytes = 1024;

/// What every later format keeps.
struct Origin {
  int format = 0;
  std::string version;
};
BOOST_DESCRIBE_STRUCT(Origin, (), (format, version))

std::array<int, 3> version_numbers(std::string_view version) {
  version = version.substr(0, version.find_first_of("-+"));
  std::array<int, 3> numbers{};
  for (int& number : numbers) number = parse_number<int>(take_until(version, '.')).value_or(0);
  return numbers;
}

std::vector<std::string*> texts_with_paths(Manifest& manifest) {
  std::vector<std::string*> texts{&manifest.source};
  for (std::string& warning : manifest.warnings) texts.push_back(&warning);
  for (Entry& entry : manifest.entries) texts.insert(texts.end(), {&entry.path, &entry.target});
  return texts;
}

Result<> check_paths(const std::vector<Entry>& entries) {
  std::map<std::string_view, Kind> known;
  for (const Entry& entry : entries) {
    const std::string_view path = entry.path;
    const std::size_t slash = path.rfind('/');
    const std::string_view name = path.substr(slash + 1);
    const auto parent = known.find(path.substr(0, slash));
    const bool is_placed =
        slash == std::string_view::npos || (parent != known.end() && parent->second == Kind::kFolder);
    const bool is_name = !name.empty() && name != "." && name != ".." && !name.contains('\0');
    if (!is_placed || !is_name || !known.emplace(path, entry.kind).second) {
      return fail(Error::data_loss("{} has the invalid path \"{}\"", kManifestFile, path));
    }
  }
  return {};
}

}  // namespace

std::uint64_t Manifest::bytes() const {
  std::uint64_t total = 0;
  for (const Entry& entry : entries) total += entry.bytes;
  return total;
}

bool Manifest::has(std::string_view path) const {
  return std::ranges::find(entries, path, &Entry::path) != entries.end();
}

std::string encode_manifest(Manifest manifest) {
  for (std::string* text : texts_with_paths(manifest)) {
    std::string encoded;
    for (const char c : *text)
      encoded += c >= ' ' && c <= '~' && c != '%' ? std::string(1, c) : http::percent_encode({&c, 1});
    *text = std::move(encoded);
  }
  return to_json(manifest) + "\n";
}

Result<Manifest> parse_manifest(std::string_view text) {
  const JsonOptions options{.bytes_max = kMaxManifestBytes};
  const Result<Origin> origin = parse_json<Origin>(text, options);
  if (origin && (origin->format > kFormat || version_numbers(origin->version) > version_numbers(kVersion))) {
    return fail(
        Error::failed_precondition("a newer Skerry took this backup (version {}, format {}; this is version {}, format "
                                   "{}); use that version or a later one",
                                   origin->version, origin->format, kVersion, kFormat));
  }
  Result<Manifest> manifest = parse_json<Manifest>(text, options);
  if (!manifest) return fail(Error::data_loss("{}: {}", kManifestFile, manifest.error().message()));
  const std::optional<Rfc3339Time> time = parse_rfc3339(manifest->taken_at);
  if (!time || time->whole < std::chrono::sys_seconds())
    return fail(Error::data_loss("{} has no valid taken_at", kManifestFile));
  for (std::string* encoded : texts_with_paths(*manifest)) {
    std::optional<std::string> decoded = http::percent_decode(*encoded);
    if (!decoded) return fail(Error::data_loss("{} has an invalid escape in \"{}\"", kManifestFile, *encoded));
    *encoded = *std::move(decoded);
  }
  if (Result<> checked = check_paths(manifest->entries); !checked) return fail(std::move(checked));
  return manifest;
}

Result<> write_manifest(const Path& backup, const Manifest& manifest) {
  const std::string text = encode_manifest(manifest);
  Result<> done = disk::internal::replace_file(backup / kManifestFile, text);
  if (done)
    done =
        disk::internal::replace_file(backup / kChecksumFile, fmt::format("{}  {}\n", sha256_of(text), kManifestFile));
  if (done) done = disk::PosixDisk().sync_directory(backup);
  return done;
}

Result<Manifest> read_manifest(const Path& backup) {
  Result<std::string> text = disk::PosixDisk().read(backup / kManifestFile, 0, kMaxManifestBytes);
  if (!text) return fail(std::move(text));
  Result<std::string> checksum = disk::PosixDisk().read(backup / kChecksumFile, 0, kMaxChecksumFileBytes);
  if (!checksum) return fail(std::move(checksum));
  if (!checksum->starts_with(sha256_of(*text)))
    return fail(Error::data_loss("{} does not match its checksum", kManifestFile));
  return parse_manifest(*text);
}

Result<> sync_folders(const Path& root, const Manifest& manifest) {
  disk::PosixDisk disk;
  Result<> done = disk.sync_directory(root);
  for (const Entry& entry : manifest.entries) {
    if (done && entry.kind == Kind::kFolder) done = disk.sync_directory(root / entry.path);
  }
  return done;
}

}  // namespace skerry::platform::backup
