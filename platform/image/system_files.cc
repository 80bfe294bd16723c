// SPDX-License-Identifier: Apache-2.0
#include "platform/image/system_files.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "platform/child/process.h"
#include "platform/image/oci_archive.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::image {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kLoaderTimeout{60};
constexpr std::size_t kMaxLoaderOutputBytes = 1024 * 1024;
constexpr const char* kPostgresLibrary = "libpq.so.5";
// Before version 2.34, glibc opens these to resolve a name.
constexpr const char* kResolverLibraries = "libnss_files.so.2 libnss_dns.so.2";
constexpr const char* kZoneFolder = "/usr/share/zoneinfo";
#if defined(__aarch64__)
constexpr std::string_view kOwnArchitecture = "arm64";
#else
constexpr std::string_view kOwnArchitecture = "amd64";
#endif

// `room` is the number of bytes that the layer can still take.
Result<> copy_tree(Files& files, const fs::path& from, const std::string& to, std::size_t& room) {
  if (files.size() >= kMaxLayerFiles) {
    return fail(Error::resource_exhausted("{}: more than {} files; copy fewer", from.string(), kMaxLayerFiles));
  }
  std::error_code error;
  const fs::file_status status = fs::status(from, error);
  if (fs::is_regular_file(status)) {
    Result<std::string> bytes = read_layer_file(from, room);
    if (!bytes) return fail(std::move(bytes));
    room -= bytes->size();
    files[to] = {*std::move(bytes)};
    if ((status.permissions() & fs::perms::owner_exec) != fs::perms::none) files[to].mode = kExecutableMode;
    return {};
  }
  files[to + "/"].mode = kExecutableMode;
  for (fs::directory_iterator at(from, error); !error && at != fs::directory_iterator(); at.increment(error)) {
    Result<> copied = copy_tree(files, at->path(), to + "/" + at->path().filename().string(), room);
    if (!copied) return copied;
  }
  if (error) return fail(system_error(error.value(), "cannot read " + from.string()));
  return {};
}

Result<> copy_time_zones(Files& files, std::set<std::string>& warnings) {
  std::error_code error;
  for (fs::directory_iterator at(kZoneFolder, error); !error && at != fs::directory_iterator(); at.increment(error)) {
    // Two further copies of all zones, and this machine's own.
    if (const fs::path name = at->path().filename(); name == "posix" || name == "right" || name == "localtime")
      continue;
    if (Result<> copied = copy_into(files, at->path(), at->path()); !copied) return copied;
  }
  if (error) warnings.insert("the images have no time zones for recurring jobs; install tzdata here");
  return {};
}

Task<std::string> output_of(ProcessOptions options) {
  const std::unique_ptr<Process> loader = co_await Process::start(options);
  co_await loader->started();
  std::string output;
  for (;;) {
    const std::optional<std::string> line = co_await loader->read_line();
    if (!line) break;
    output += *line + "\n";
    if (output.size() > kMaxLoaderOutputBytes) co_return Error::resource_exhausted("its loader prints too much");
  }
  const ProcessExit exit = co_await loader->wait();
  if (!exit.clean() || output.contains(" not found")) {
    co_return Error::failed_precondition("it does not load here; build its image where it runs:\n{}",
                                         trim(output, "\n"));
  }
  co_return std::move(output);
}

}  // namespace

Result<std::string> read_layer_file(const fs::path& path, std::size_t max_bytes) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return fail(system_error(error.value(), "cannot read " + path.string()));
  if (size <= max_bytes) return read_file(path, size);
  return fail(Error::resource_exhausted(
      "{} does not fit into a layer of {} MiB; strip a program, and put large data on a volume", path.string(),
      kMaxLayerBytes >> 20));
}

Result<> copy_into(Files& files, const fs::path& from, const fs::path& to) {
  std::size_t room = kMaxLayerBytes;
  for (const auto& [path, file] : files) room -= file.bytes.size();
  return copy_tree(files, from, std::string(trim(to.lexically_normal().string(), "/")), room);
}

Result<Files> base_files(std::set<std::string>& warnings) {
  Files files;
  files["etc/passwd"].bytes = fmt::format("skerry:x:{0}:{0}::/data:/sbin/nologin\n", kImageUser);
  files["etc/group"].bytes = fmt::format("skerry:x:{}:\n", kImageUser);
  files["etc/nsswitch.conf"].bytes = "hosts: files dns\n";
  // Writable for any user, because some orchestrators choose their own.
  files["data/"].mode = files["tmp/"].mode = 01777;
  if (Result<> copied = copy_time_zones(files, warnings); !copied) return fail(std::move(copied));
  for (const char* bundle : {kAuthoritiesFile, "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}) {
    if (std::error_code ignored; !fs::exists(bundle, ignored)) continue;
    if (Result<> copied = copy_into(files, bundle, kAuthoritiesFile); !copied) return fail(std::move(copied));
    return files;
  }
  warnings.insert("the images trust no public CA; install ca-certificates here");
  return files;
}

Result<Files> libraries_of(const std::string& path, std::string_view bytes, const ElfProgram& program,
                           std::set<std::string>& warnings) {
  Files files;
  if (program.loader.empty()) return files;
  if (program.architecture != kOwnArchitecture) {
    return fail(
        Error::invalid_argument("it is for {0} and this machine's libraries are for {1}; build its image on {0}",
                                program.architecture, kOwnArchitecture));
  }
  // Preloading makes the loader list what the program opens only later. The program itself does not run.
  const bool opens_postgres = bytes.contains(kPostgresLibrary);
  Environment variables;
  variables["LD_PRELOAD"] = fmt::format("{} {}", kResolverLibraries, opens_postgres ? kPostgresLibrary : "");
  const ProcessOptions options{.program = program.loader, .arguments = {"--list", path}, .environment = variables};
  Runtime runtime({.workers = 1});
  const Result<std::string> listing = runtime.run([&] { return with_timeout(kLoaderTimeout, output_of(options)); });
  if (!listing) return fail(listing.error());
  Result<> copied = copy_into(files, program.loader, program.loader);
  // A line is "NAME => PATH (0xADDRESS)", or has only the path if the program asks for that.
  for (std::string_view rest = *listing; copied && !rest.empty();) {
    std::string_view line = trim(take_until(rest, '\n'));
    const std::size_t address = line.rfind(" (0x");
    if (address == std::string_view::npos || !line.contains('/')) continue;
    line = line.substr(0, address);
    const std::size_t arrow = line.find(" => ");
    copied = copy_into(files, line.substr(arrow == std::string_view::npos ? 0 : arrow + 4),
                       fs::path(kLibraryFolder) / line.substr(0, arrow));
  }
  if (!copied) return fail(std::move(copied));
  if (opens_postgres && !listing->contains(fmt::format("{} => ", kPostgresLibrary))) {
    warnings.insert("this machine has no libpq; if a service is linked without it and uses PostgreSQL, install libpq5");
  }
  return files;
}

}  // namespace skerry::platform::image
