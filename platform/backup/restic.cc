// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/restic.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>

#include "platform/supervisor/process_output.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"

namespace skerry::platform::backup {
namespace {

using ResticLines = std::vector<std::string>;

constexpr std::size_t kMaxResticOutputBytes = std::size_t{64} << 20;
constexpr std::size_t kMaxResticCauseBytes = 400;
constexpr std::chrono::milliseconds kTrafficLookInterval{500};
// More than restic needs to renew its lock, or to retry a request without a body.
constexpr std::uint64_t kMinProgressBytes = 32 << 10;

// How restic 0.18 reports an error under --json.
struct ResticMessage {
  std::string message;
};
BOOST_DESCRIBE_STRUCT(ResticMessage, (), (message))

// Not every version of restic reports its progress, but the kernel counts the bytes of files, pipes and sockets.
std::optional<std::uint64_t> traffic_of(pid_t pid) {
  std::istringstream counters(read_status_file(fmt::format("/proc/{}/io", pid)));
  std::string label;
  std::uint64_t read = 0;
  std::uint64_t written = 0;
  if (counters >> label >> read >> label >> written) return read + written;
  return std::nullopt;
}

Task<ProcessExit> fail_on_stall(pid_t pid, std::chrono::milliseconds timeout) {
  std::uint64_t seen = 0;
  for (auto moved = steady_now(); steady_now() - moved < timeout;) {
    co_await sleep(kTrafficLookInterval);
    const std::optional<std::uint64_t> traffic = traffic_of(pid);
    if (traffic && *traffic < seen + kMinProgressBytes) continue;
    seen = traffic.value_or(0);
    moved = steady_now();
  }
  co_return Error::deadline_exceeded("made no progress for {}", duration_setting_text(timeout));
}

// Before 0.17, restic has one exit code for all of these, so only its words tell them apart.
std::pair<Code, const char*> restic_advice(const ResticLines& lines) {
  const auto said = [&lines](std::string_view words) {
    return std::ranges::any_of(lines, [words](const std::string& line) { return line.contains(words); });
  };
  if (said("wrong password") || said("empty password") || said("esolving password failed"))
    return {Code::kUnauthenticated, "correct backup.restic.password, or RESTIC_PASSWORD for a command"};
  if (said("already locked"))
    return {Code::kAborted, "try again when that restic has ended; the lock of a lost machine lapses after 30 minutes"};
  if (said("Is there a repository") && (said("no such file") || said("does not exist")))
    return {Code::kNotFound, "correct the address or mount its disk, or create the repository with restic init"};
  if (said("repository contains errors"))
    return {Code::kDataLoss, "run restic check and follow its advice, or send the backups to a new repository"};
  if (said("could not be read") || said("failed to read all"))
    return {Code::kDataLoss, "make the backup's folder readable for this user, and try again"};
  if (said("permission denied"))
    return {Code::kPermissionDenied, "give all files of the repository to the user that skerry runs as, and try again"};
  if (said("403 Forbidden") && (said("remove") || said("Remove")))
    return {Code::kPermissionDenied,
            "if the repository is append-only, set keep to 0 and remove old backups on its server"};
  if (said("There were ") && said("ignoring error"))
    return {Code::kDataLoss, "the repository may be damaged; run restic check, or restore another backup"};
  if (said("no space left")) return {Code::kResourceExhausted, "free some space, and try again"};
  return {Code::kUnavailable, "check the repository's address, its credentials and the network, and try again"};
}

}  // namespace

ResticOptions restic_options(const DevSettings& settings) {
  ResticEntry entry = *settings.project.backup->restic;
  entry.repository.reread();
  entry.password.reread();
  Environment variables = std::move(entry.env);
  variables["RESTIC_REPOSITORY"] = entry.repository.value;
  if (!entry.password.value.empty()) {
    // restic reads a file without the spaces around the password.
    variables["RESTIC_PASSWORD"] =
        entry.password.file.empty() ? entry.password.value : std::string(trim(entry.password.value, " \t\r\n\v\f"));
    // restic would prefer these.
    variables["RESTIC_PASSWORD_FILE"] = variables["RESTIC_PASSWORD_COMMAND"] = "";
  }
  variables.insert(settings.inherited.begin(), settings.inherited.end());
  return {std::move(variables), resolved(Path(settings.project_file).parent_path() / "."), entry.stall_timeout};
}

Result<Restic> Restic::find(ResticOptions options) {
  const Path folder = resolved(options.folder);
  std::string& repository = options.variables["RESTIC_REPOSITORY"];
  if (repository.empty())
    return fail(
        Error::invalid_argument("set RESTIC_REPOSITORY to the repository, and RESTIC_PASSWORD to its password"));
  // restic runs in the folder that it saves.
  if (repository.starts_with("local:")) repository.erase(0, repository.find(':') + 1);
  if (repository.find(':') >= repository.find('/')) repository = folder / repository;
  for (const char* name : {"RESTIC_PASSWORD_FILE", "RESTIC_CACHE_DIR", "RESTIC_CACERT", "RESTIC_TLS_CLIENT_CERT"}) {
    if (!variable_in(options.variables, name).empty()) options.variables[name] = folder / options.variables[name];
  }
  options.variables["RESTIC_REPOSITORY_FILE"] = "";
  Result<std::string> program = find_executable("restic", options.variables, folder);
  if (program) return Restic(*std::move(program), std::move(options));
  return fail(Error::failed_precondition("there is no restic in PATH; install it, as with apt-get install restic"));
}

void Restic::use_cache(const Path& folder) { options_.variables.try_emplace("RESTIC_CACHE_DIR", folder); }

std::string Restic::host() const {
  if (std::string chosen = variable_in(options_.variables, "RESTIC_HOST"); !chosen.empty()) return chosen;
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "unknown";
}

Task<ResticLines> Restic::run(std::vector<std::string> arguments, Path working_directory) const {
  Result<ResticLines> lines = co_await run_once(arguments, working_directory).result();
  if (lines || lines.error().code() != Code::kAborted) co_return std::move(lines);
  // This leaves the locks of living processes alone.
  const std::vector<std::string> unlock{"unlock"};
  (void)co_await run_once(unlock, Path());
  co_return co_await run_once(std::move(arguments), std::move(working_directory));
}

Task<ResticLines> Restic::run_once(std::vector<std::string> arguments, Path working_directory) const {
  arguments.emplace_back("--quiet");
  if (variable_in(options_.variables, "RESTIC_CACHE_DIR").empty()) arguments.emplace_back("--no-cache");
  ProcessOptions command{.program = program_,
                         .arguments = std::move(arguments),
                         .environment = options_.variables,
                         .working_directory = working_directory};
  // From 0.17 on, restic would list only the snapshots of that host. An upload names its host itself.
  command.environment["RESTIC_HOST"] = "";
  const std::unique_ptr<Process> process = co_await Process::start(command);
  co_await process->started();
  ResticLines lines;
  std::size_t bytes = 0;
  const TakeLine take = [&](const std::string& line) -> Result<> {
    bytes += line.size() + sizeof(std::string);
    if (bytes > kMaxResticOutputBytes)
      return fail(Error::resource_exhausted("printed more than {}", mebibytes(kMaxResticOutputBytes)));
    lines.push_back(line);
    return {};
  };
  const Result<ProcessExit> exit =
      co_await race(read_until_exit(process.get(), take), fail_on_stall(process->pid(), options_.stall_timeout))
          .result();
  if (!exit && exit.error().code() == Code::kCancelled) co_return exit.error();
  const Result<> given = co_await blocking([this] { return give_to_owner(); }).result();
  if (!exit || !exit->clean()) co_return explain(exit, lines);
  if (!given) co_return given.error();
  co_return std::move(lines);
}

// A system that does not run as root cannot read what root has written into its repository.
Result<> Restic::give_to_owner() const {
  const Path repository = variable_in(options_.variables, "RESTIC_REPOSITORY");
  if (::geteuid() != 0 || !repository.is_absolute()) return {};
  for (const std::string& name : names_in(repository).value_or(std::vector<std::string>())) {
    if (Result<> given = adopt_owner(repository / name); !given) return given;
  }
  return {};
}

Error Restic::explain(const Result<ProcessExit>& exit, const ResticLines& lines) const {
  auto telling = std::ranges::find_if(
      lines, [](const std::string& line) { return line.contains("Fatal: ") || line.contains("locked "); });
  if (telling == lines.end()) telling = lines.begin();
  std::string cause = telling != lines.end() ? *telling : "";
  if (const auto json = parse_json<ResticMessage>(cause)) cause = json->message.substr(0, json->message.find('\n'));
  if (cause.starts_with("Fatal: ")) cause.erase(0, cause.find(' ') + 1);
  cause = std::string(utf8_prefix(without_credentials(std::move(cause)), kMaxResticCauseBytes));
  const auto [code, advice] = restic_advice(lines);
  return Error::make(code, "restic {} on {}{}{}; {}", exit ? exit->to_string() : exit.error().message(), name(),
                     cause.empty() ? "" : ": ", cause, advice);
}

std::string Restic::without_credentials(std::string text) const {
  const auto hide = [&text](std::string_view secret) {
    // A shorter one would be given away by the words that it is missing from.
    constexpr std::size_t kMinHiddenBytes = 4;
    for (std::size_t at = 0; secret.size() >= kMinHiddenBytes && (at = text.find(secret, at)) != std::string::npos;
         at += 3)
      text.replace(at, secret.size(), "***");
  };
  const std::string repository = variable_in(options_.variables, "RESTIC_REPOSITORY");
  if (const Url url = Url::unencoded(repository); !url.scheme.empty()) {
    std::string_view password = url.password;
    if (const std::size_t at = text.find(fmt::format(":{}@", password)); !password.empty() && at != std::string::npos)
      text.replace(at + 1, password.size(), "***");
    // An error about the syntax of a URL quotes a part of it: from its start, or a piece between two separators.
    for (std::size_t size = password.size(); size > 0; --size) {
      const std::string begun = fmt::format("://{}:{}", url.user, password.substr(0, size));
      const std::size_t at = text.find(begun + '"');
      if (at != std::string::npos) text.replace(at + begun.size() - size, size, "***");
      const std::size_t port = text.find(fmt::format("\":{}\"", password.substr(0, size)));
      if (port != std::string::npos) text.replace(port + 2, size, "***");
    }
    while (!password.empty()) {
      const std::size_t length = std::min(password.find_first_of("/?#"), password.size());
      hide(password.substr(0, length));
      password.remove_prefix(std::min(length + 1, password.size()));
    }
  }
  for (const auto& [name, value] : options_.variables) {
    for (const char* ending : {"PASSWORD", "SECRET", "KEY", "TOKEN", "SAS"}) {
      if (name.ends_with(ending)) hide(value);
    }
  }
  return text;
}

}  // namespace skerry::platform::backup
