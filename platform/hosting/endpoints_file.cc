// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/endpoints_file.h"

#include <cerrno>
#include <fstream>

#include "skerry/base/internal/read_file.h"

namespace skerry::platform {

Result<> write_endpoints(const std::filesystem::path& data, const Endpoints& endpoints, const char* name) {
  const std::filesystem::path path = data / name;
  const std::filesystem::path fresh = data / (std::string(name) + ".new");
  const std::string text = to_json(endpoints) + '\n';
  // After an upgrade, it is still right, and the disk may be full.
  if (read_file(path, text.size()) == text) return {};
  std::ofstream file(fresh);
  file << text;
  file.close();
  if (!file) return fail(system_error(errno, "cannot write " + fresh.string()));
  std::error_code failed;
  std::filesystem::rename(fresh, path, failed);
  if (failed) return fail(system_error(failed.value(), "cannot write " + path.string()));
  return {};
}

Result<Endpoints> read_endpoints(const std::filesystem::path& data) {
  std::error_code ignored;
  const bool started = std::filesystem::exists(data / kEndpointsFile, ignored);
  const std::filesystem::path path = data / (started ? kEndpointsFile : kEarlyEndpointsFile);
  constexpr std::size_t kMaxFileBytes = std::size_t{1} << 20;
  const Result<std::string> text = read_file(path, kMaxFileBytes);
  if (!text) return fail(text.error());
  Result<Endpoints> endpoints = parse_json<Endpoints>(*text);
  if (!endpoints) return fail(std::move(endpoints).error().annotate(path.string()));
  return endpoints;
}

void remove_endpoints(const std::filesystem::path& data) {
  std::error_code ignored;
  for (const char* name : {kEndpointsFile, kEarlyEndpointsFile}) std::filesystem::remove(data / name, ignored);
}

}  // namespace skerry::platform
