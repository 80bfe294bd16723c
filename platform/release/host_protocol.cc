// SPDX-License-Identifier: Apache-2.0
#include "platform/release/host_protocol.h"

#include <algorithm>
#include <cerrno>
#include <memory>

#include "platform/backup/files.h"

namespace skerry::platform::release {
namespace {

// Enough for the names of kMaxFolderEntries files.
constexpr std::size_t kMaxHostCommandBytes = std::size_t{64} << 20;
constexpr std::size_t kSentPieceBytes = std::size_t{256} << 10;

using OpenFile = std::unique_ptr<std::FILE, decltype([](std::FILE* file) { (void)std::fclose(file); })>;

Result<> copy_sent_bytes(std::FILE* from, std::FILE* to, std::uint64_t bytes, const std::filesystem::path& target) {
  std::string piece(std::min<std::uint64_t>(bytes, kSentPieceBytes), '\0');
  for (std::size_t size = 0; bytes > 0; bytes -= size) {
    size = std::fread(piece.data(), 1, std::min<std::uint64_t>(bytes, piece.size()), from);
    if (size == 0) return fail(Error::unavailable("the transfer has ended early; run the command again"));
    if (std::fwrite(piece.data(), 1, size, to) != size)
      return fail(system_error(errno, "cannot write " + target.string()));
  }
  if (std::fflush(to) != 0) return fail(system_error(errno, "cannot write " + target.string()));
  return {};
}

}  // namespace

Result<> write_host_command(HostCommand command, const std::vector<std::filesystem::path>& files,
                            const std::filesystem::path& target) {
  for (const std::filesystem::path& file : files) {
    std::error_code failed;
    command.files.push_back({file.filename(), std::filesystem::file_size(file, failed)});
    if (failed) return fail(system_error(failed.value(), "cannot read " + file.string()));
  }
  const OpenFile output(std::fopen(target.c_str(), "we"));
  if (!output || std::fputs((to_json(command) + "\n").c_str(), output.get()) < 0 || std::fflush(output.get()) != 0)
    return fail(system_error(errno, "cannot write " + target.string()));
  for (std::size_t i = 0; i < files.size(); ++i) {
    const OpenFile input(std::fopen(files[i].c_str(), "re"));
    if (!input) return fail(system_error(errno, "cannot read " + files[i].string()));
    if (Result<> copied = copy_sent_bytes(input.get(), output.get(), command.files[i].bytes, target); !copied)
      return copied;
  }
  return {};
}

Result<HostCommand> read_host_command(std::FILE* input) {
  std::string line;
  for (int next = 0; line.size() <= kMaxHostCommandBytes && (next = std::getc(input)) != EOF && next != '\n';)
    line += static_cast<char>(next);
  if (line.empty())
    return fail(Error::invalid_argument(
        "nothing has arrived on standard input; remove -n or StdinNull from the settings of ssh"));
  Result<HostCommand> command = parse_json<HostCommand>(line, {.bytes_max = kMaxHostCommandBytes});
  if (command) return command;
  return fail(
      std::move(command).error().annotate("expected a command from the same version of skerry ctl release --ssh"));
}

Result<> read_sent_files(const HostCommand& command, std::FILE* input, const std::filesystem::path& folder) {
  for (const SentFile& file : command.files) {
    if (file.name.empty() || file.name.contains('/') || file.name.contains('\0'))
      return fail(Error::invalid_argument("the command names a file outside its folder"));
    if (Result<> fits = backup::check_space(folder, file.bytes); !fits) return fits;
    const OpenFile output(std::fopen((folder / file.name).c_str(), "wxe"));
    if (!output) return fail(system_error(errno, "cannot write " + (folder / file.name).string()));
    if (Result<> copied = copy_sent_bytes(input, output.get(), file.bytes, folder / file.name); !copied) return copied;
  }
  return {};
}

}  // namespace skerry::platform::release
