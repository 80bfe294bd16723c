// SPDX-License-Identifier: Apache-2.0
#include "platform/image/tar.h"

#include <fmt/format.h>

#include <string_view>

namespace skerry::platform::image {
namespace {

constexpr std::size_t kTarBlockBytes = 512;
constexpr std::size_t kMaxTarNameBytes = 100;

void append_entry(std::string& tar, std::string_view name, char type, const ArchivedFile& file) {
  std::string header(kTarBlockBytes, '\0');
  const auto put = [&header](std::size_t offset, std::string_view text) { header.replace(offset, text.size(), text); };
  put(0, name.substr(0, kMaxTarNameBytes));
  // The mode, owner, group, size and time, blanks in place of the checksum, and the type.
  put(100, fmt::format("{:07o} {:07o} {:07o} {:011o} {:011o} {:8}{}", file.mode, 0, 0, file.bytes.size(), 0, "", type));
  put(257, "ustar");
  put(263, "00");
  unsigned checksum = 0;
  for (const char c : header) checksum += static_cast<unsigned char>(c);
  put(148, fmt::format("{:07o}", checksum));
  tar.append(header).append(file.bytes);
  tar.append((kTarBlockBytes - tar.size() % kTarBlockBytes) % kTarBlockBytes, '\0');
}

// A record begins with its length, which includes these digits.
std::string path_record(std::string_view path) {
  const std::string rest = fmt::format(" path={}\n", path);
  std::size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

}  // namespace

std::string tar_of(Files files) {
  for (const auto& [path, file] : files) {
    for (std::size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
      files.try_emplace(path.substr(0, slash + 1), ArchivedFile{.mode = kExecutableMode});
    }
  }
  std::string tar;
  for (const auto& [path, file] : files) {
    if (path.size() > kMaxTarNameBytes) append_entry(tar, "PaxHeader", 'x', {path_record(path)});
    append_entry(tar, path, path.ends_with('/') ? '5' : '0', file);
  }
  tar.append(2 * kTarBlockBytes, '\0');
  return tar;
}

}  // namespace skerry::platform::image
