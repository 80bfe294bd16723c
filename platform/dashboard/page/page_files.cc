// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/page/page_files.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <system_error>

#include "platform/dashboard/page/built_in_page.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/http/media_type.h"

namespace skerry::platform::dashboard {
namespace {

namespace fs = std::filesystem;

/// FNV-1a. The tag only has to change with the build output; a forged tag only affects the forger's browser.
std::string entity_tag_of(std::string_view bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return fmt::format("\"{:016x}-{:x}\"", hash, bytes.size());
}

Error cannot_list(const fs::path& directory, const std::error_code& error) {
  return Error::unavailable("cannot list {}: {}", directory.string(), error.message());
}

bool is_hash_character(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '-';
}

PageFile page_file(std::string_view path, std::string bytes) {
  std::string tag = entity_tag_of(bytes);
  return {.bytes = std::move(bytes),
          .content_type = http::content_type_for(path),
          .hashed = has_hashed_name(path),
          .entity_tag = std::move(tag)};
}

Result<PageFiles> load_built_in_page() {
  PageFiles files;
  for (const BuiltInFile& file : built_in_page())
    files.emplace(file.path, page_file(file.path, std::string(file.bytes)));
  if (files.empty()) return fail(Error::not_found("this program was built before its page; build it again afterwards"));
  return files;
}

}  // namespace

bool has_hashed_name(std::string_view path) {
  // Vite writes NAME-HASH.EXTENSION with eight characters of base64url, and only there.
  constexpr std::size_t kHashCharacters = 8;
  if (!path.starts_with("/assets/")) return false;
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const std::string_view stem = name.substr(0, name.find('.'));
  if (stem.size() < kHashCharacters + 2 || stem[stem.size() - kHashCharacters - 1] != '-') return false;
  return std::ranges::all_of(stem.substr(stem.size() - kHashCharacters), is_hash_character);
}

Result<PageFiles> load_page(const fs::path& directory) {
  if (directory.empty()) return load_built_in_page();
  std::error_code error;
  if (!fs::is_regular_file(directory / kIndexName, error)) {
    return fail(Error::not_found("{} not found in {}", kIndexName, directory.string()));
  }
  PageFiles files;
  std::size_t bytes_left = kMaxPageBytes;
  fs::recursive_directory_iterator entry(directory, error);
  if (error) return fail(cannot_list(directory, error));
  for (; entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    // Hidden files are tool metadata.
    if (entry->path().filename().string().starts_with('.')) continue;
    // The status of the entry itself, without following symlinks.
    std::error_code unknown;
    if (!fs::is_regular_file(entry->symlink_status(unknown))) continue;
    if (files.size() == kMaxPageFiles) {
      return fail(Error::resource_exhausted("the dashboard UI has more than {} files", kMaxPageFiles));
    }
    Result<std::string> bytes = read_file(entry->path(), bytes_left);
    if (!bytes && bytes.error().code() == Code::kResourceExhausted) {
      return fail(Error::resource_exhausted("the dashboard UI exceeds {} bytes", kMaxPageBytes));
    }
    if (!bytes) return fail(std::move(bytes));
    bytes_left -= bytes->size();
    const std::string path = "/" + entry->path().lexically_relative(directory).generic_string();
    files[path] = page_file(path, *std::move(bytes));
  }
  if (error) return fail(cannot_list(directory, error));
  return files;
}

std::string page_stamp(const fs::path& directory) {
  if (directory.empty()) return "built in";
  struct stat status{};
  if (::stat((directory / kIndexName).c_str(), &status) != 0) return "";
  return fmt::format("{}-{}-{}-{}.{}", status.st_dev, status.st_ino, status.st_size, status.st_mtim.tv_sec,
                     status.st_mtim.tv_nsec);
}

}  // namespace skerry::platform::dashboard
