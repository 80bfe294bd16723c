// SPDX-License-Identifier: Apache-2.0
#include "platform/release/release_manager.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "platform/backup/files.h"
#include "platform/backup/saved_releases.h"
#include "platform/hosting/this_program.h"
#include "platform/release/gates.h"
#include "platform/release/release_settings.h"
#include "platform/release/stored_folder.h"
#include "platform/supervisor/on_worker.h"
#include "platform/supervisor/program_marks.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::release {
namespace {

constexpr std::size_t kMaxReleaseRequestBytes = 16 * 1024;
constexpr std::size_t kMaxScriptHeadBytes = 512;
constexpr std::chrono::seconds kHelpTimeout{30};
constexpr std::chrono::seconds kCleanUpInterval{1};
constexpr std::chrono::minutes kFolderLookInterval{15};
constexpr std::chrono::hours kRollbackWarningTime{1};

std::string obstacle_to_release(const SupervisedService& service) {
  const ServiceEntry& entry = service.entry();
  if (service.is_releasing()) return "another release of it is under way; see skerry ctl releases";
  if (entry.once) return "it runs once; change its command in the project file";
  if (service.awaits_release()) return "it waits for its dependencies; see skerry ctl ps";
  if (service.is_stopped()) return "it is stopped; start it first";
  return {};
}

// "python" for /usr/bin/python3.11.
std::string name_without_version(const std::filesystem::path& program) {
  return std::string(trim_end(program.filename().native(), "0123456789."));
}

// Whether the file runs a program that the command's arguments name, so that it is not what an operator means to
// replace. Blocks.
bool is_launcher(const std::filesystem::path& program) {
  static constexpr std::array<std::string_view, 22> kLaunchers{
      "bash",     "bun",       "bundle", "dash",           "deno", "dotnet", "env", "flask",
      "gunicorn", "hypercorn", "java",   "waitress-serve", "node", "npm",    "npx", "perl",
      "php",      "puma",      "python", "ruby",           "sh",   "uvicorn"};
  std::error_code ignored;
  // Package managers put launchers into these folders.
  return std::ranges::count(kLaunchers, name_without_version(program)) > 0 ||
         program.parent_path().filename() == ".bin" ||
         (program.parent_path().filename() == "bin" &&
          std::filesystem::exists(program.parent_path().parent_path() / "pyvenv.cfg", ignored));
}

std::string why_unused(const Ledger& ledger) {
  return fmt::format(
      "the releases replace {}, but the project file names another program; name that one again, make a new "
      "release, or stop skerry and remove releases/{} from the data directory",
      ledger.replaces, ledger.status.service);
}

struct RunningProcesses {
  std::vector<pid_t> pids;
  /// When the first of them became ready, or empty.
  std::string since;
};

RunningProcesses processes_of(const SupervisedService& service) {
  RunningProcesses running;
  for (const auto& instance : service.instances()) {
    if (!instance->is_serving()) continue;
    running.pids.push_back(instance->process().pid());
    const std::string since = instance->status(false).since;
    if (running.since.empty() || (!since.empty() && since < running.since)) running.since = since;
  }
  return running;
}

// A move changes this time too. Blocks.
bool has_changed_since(const std::filesystem::path& file, const std::string& time) {
  struct stat status{};
  if (time.empty() || ::stat(file.c_str(), &status) != 0) return false;
  const auto changed = std::chrono::seconds(status.st_ctim.tv_sec) + std::chrono::nanoseconds(status.st_ctim.tv_nsec);
  return dashboard::format_time(std::chrono::system_clock::time_point(changed)) > time;
}

// A file that has been replaced lives on in the processes that run it. Blocks.
std::filesystem::path running_program(const std::string& path, const std::vector<pid_t>& processes) {
  const std::string replaced = backup::resolved(path).string() + std::string(kReplacedSuffix);
  for (const pid_t pid : processes) {
    std::filesystem::path link = fmt::format("/proc/{}/exe", pid);
    std::error_code ignored;
    if (std::filesystem::read_symlink(link, ignored) == replaced) return link;
  }
  return path;
}

// Saves the project file's program as the current release, unless the ledger has one that counts. `staged` is empty
// unless the new release is a single program. Blocks.
Result<> save_original(const std::filesystem::path& data, const LaunchPlan& plan, const RunningProcesses& running,
                       const std::filesystem::path& staged, Ledger& ledger) {
  const bool applies = ledger.current() != nullptr && ledger.replaces == releasable_program(plan.entry);
  if (applies && !ledger.current()->is_original) return {};
  // An interpreter does not work in another place, and stays in use.
  const bool is_saved = !staged.empty() || (!plan.own_program.empty() && !is_launcher(plan.own_program));
  if (applies && !is_saved) return {};
  const std::filesystem::path source = running_program(plan.own_program, running.pids);
  const std::string sha256 = backup::read_content(source).value_or(backup::Content()).sha256;
  const bool is_the_new_one =
      !sha256.empty() && sha256 == backup::read_content(staged).value_or(backup::Content()).sha256;
  if (applies && (sha256.empty() || is_the_new_one || ledger.has_content(sha256))) return {};
  if (is_the_new_one && source == plan.own_program && has_changed_since(source, running.since)) {
    return fail(Error::failed_precondition(
        "{} has been overwritten with the new program, so there is none to return to; put the old one back and release "
        "from another path, or run skerry ctl restart",
        plan.own_program));
  }
  Release original{.number = ledger.next_number(),
                   .state = ReleaseState::kCurrent,
                   .file = is_saved ? std::filesystem::path(plan.own_program).filename() : "",
                   .is_original = true,
                   .source = is_saved ? plan.own_program : "the project file",
                   .time = dashboard::format_time(system_now())};
  Result<> stored = backup::make_private_folder(data / backup::kReleasesFolder);
  if (stored && is_saved) stored = store_program(data, ledger.status.service, source, original);
  if (!stored) return stored;
  const Environment variables = applies ? ledger.variables_of(ledger.current()->number) : Environment();
  for (Release& earlier : ledger.status.releases) {
    if (earlier.state != ReleaseState::kCurrent) continue;
    earlier.state = ReleaseState::kReplaced;
    original.follows = earlier.number;
  }
  ledger.add(std::move(original), variables);
  ledger.replaces = releasable_program(plan.entry);
  return {};
}

// For a release of a single program. Blocks.
Result<> check_replaces_program(const LaunchPlan& plan, const std::string& source) {
  if (plan.own_program.empty()) {
    return fail(Error::failed_precondition(
        "its command does not start with the path of a program, such as ./server, which a file could replace; release "
        "a folder instead"));
  }
  if (plan.entry.command.empty() || name_without_version(source) == name_without_version(plan.own_program) ||
      !is_launcher(plan.own_program))
    return {};
  return fail(Error::failed_precondition(
      "a file replaces the first word of the command, and {} only launches the program; release a folder, or name the "
      "new file {} if it is to replace the launcher",
      releasable_program(plan.entry), std::filesystem::path(plan.own_program).filename().string()));
}

// Refuses a folder whose code the command would not run. Blocks.
Result<> check_runs_from(const std::filesystem::path& folder, const LaunchPlan& plan, const std::string& source) {
  const std::filesystem::path program = program_in(folder, plan.entry);
  const std::vector<std::string>& words = plan.entry.command;
  const auto script = std::find_if(words.begin() + (words.empty() ? 0 : 1), words.end(),
                                   [](const std::string& word) { return !word.starts_with('-'); });
  const std::string old_folder =
      (std::filesystem::path(plan.instance.project_folder) / plan.entry.working_directory / "").lexically_normal();
  if (std::error_code ignored; program.empty() && script != words.end() && script->starts_with(old_folder) &&
                               std::filesystem::is_regular_file(folder / script->substr(old_folder.size()), ignored))
    return fail(Error::failed_precondition(
        "its command would still run {}; write that path relative to the working directory", *script));
  if (program.empty() && (plan.own_program.empty() || is_launcher(plan.own_program))) return {};
  if (program.empty()) {
    return fail(
        Error::failed_precondition("its command would still run {}; start it with a path in the folder, or "
                                   "with a name from PATH",
                                   plan.own_program));
  }
  const std::string name = program.lexically_relative(folder);
  std::error_code ignored;
  if (name.starts_with("../") || ::access(program.c_str(), X_OK) != 0 ||
      !std::filesystem::is_regular_file(program, ignored))
    return fail(Error::failed_precondition("{} has no executable {}, which the service runs", source, name));
  if (Result<> runs = check_runs_here(program); !runs) return fail(std::move(runs).error().annotate(name));
  const std::string head = disk::PosixDisk().read(program, 0, kMaxScriptHeadBytes).value_or("");
  const bool is_of_venv = std::filesystem::exists(program.parent_path().parent_path() / "pyvenv.cfg", ignored);
  const bool names_its_origin = head.starts_with("#!" + (std::filesystem::path(source) / "").string());
  if (!names_its_origin && !(is_of_venv && head.starts_with("#!") && head.contains("/bin/python"))) return {};
  return fail(Error::failed_precondition(
      "{} names its interpreter by the path at which it was built, and would run the code that is there; start the "
      "command with the interpreter, as in venv/bin/python -m gunicorn",
      name));
}

// Adds the release that is asked for to the ledger. Blocks.
Result<> store_release(const std::filesystem::path& data, const LaunchPlan& plan, const RunningProcesses& running,
                       const ReleaseRequest& request, Release added, Ledger& ledger) {
  const std::string& service = ledger.status.service;
  std::filesystem::path origin = data / request.staged;
  std::error_code ignored;
  const bool is_program = !request.staged.empty() && !std::filesystem::is_directory(origin, ignored);
  Result<> done = is_program ? check_replaces_program(plan, request.source) : Result<>();
  if (done) done = save_original(data, plan, running, is_program ? origin : "", ledger);
  if (!done) return done;
  const Release& current = *ledger.current();
  const Result<SettingsChange> change =
      request.settings ? read_staged_settings(data / *request.settings) : SettingsChange();
  const Result<Variables> variables =
      change ? apply_settings(ledger.variables_of(current.number), *change) : fail(change.error());
  if (!variables) return fail(variables.error());
  added.number = ledger.next_number();
  if (is_program) {
    added.file = std::filesystem::path(plan.own_program).filename();
  } else if (!request.staged.empty()) {
    added.file = backup::kListingFile;
    added.is_folder = true;
  } else {
    added.file = current.file;
    added.source = current.source;
    added.is_original = current.is_original;
    added.is_folder = current.is_folder;
    origin = stored_program(data, service, current);
    if (current.is_folder) origin = origin.parent_path();
  }
  if (!added.file.empty()) done = store_program(data, service, origin, added);
  if (done && added.is_folder)
    done = check_runs_from(unpacked_folder(home_of(data, service), added.number), plan, added.source);
  if (done) ledger.add(std::move(added), *variables);
  return done;
}

// A backup has no unpacked folders.
Task<> unpack(const RolloutContext* context, std::string service, Release release) {
  if (release.is_folder)
    co_await blocking([&] { return unpack_folder(home_of(context->data, service), release.number); });
}

}  // namespace

ReleaseManager::ReleaseManager(Supervisor& supervisor, std::shared_ptr<Terminal> terminal)
    : context_{supervisor, terminal, supervisor.settings()->data, SideRuns(std::move(terminal))},
      worker_(*Worker::current()) {}

ReleaseManager::Entry& ReleaseManager::entry_of(const std::string& service) {
  Entry& entry = entries_[service];
  entry.ledger.status.service = service;
  return entry;
}

Task<> ReleaseManager::load(Endpoints endpoints, std::string query_token) {
  context_.endpoints = std::move(endpoints);
  context_.query_token = std::move(query_token);
  std::vector<Ledger> ledgers = co_await blocking([this] { return read_ledgers(context_.data); });
  for (Ledger& stored : ledgers) {
    const std::string name = stored.status.service;
    if (context_.supervisor.settings()->watch) {
      context_.terminal->say(fmt::format("warning: with --watch, the releases of {} are not used", name));
      continue;
    }
    Entry& entry = entry_of(name);
    Ledger& ledger = entry.ledger = std::move(stored);
    if (std::optional<RolloutStatus>& rollout = ledger.status.rollout; rollout && !rollout->has_ended()) {
      const std::string text =
          fmt::format("release {} was interrupted, so release {} stays current", rollout->to, rollout->from);
      context_.terminal->note(name, text, Tone::kWarning);
      rollout->notes.push_back({dashboard::format_time(system_now()), text});
      ledger.conclude(rollout->reason.empty() ? "skerry stopped in the middle of it" : std::string(rollout->reason));
      const Result<> saved = co_await save_ledger(&context_, ledger).result();
      if (!saved) context_.terminal->say("warning: cannot record the rollback: " + saved.error().message());
    }
    // A restore makes every folder writable.
    for (const Release& kept : ledger.status.releases)
      co_await blocking([&] { return protect_program(stored_program(context_.data, name, kept)); });
    // The other services start all the same, and this one can be released again.
    if (const Result<> unpacked = co_await unpack(&context_, name, *ledger.current()).result(); !unpacked)
      context_.terminal->note(name, unpacked.error().message(), Tone::kError);
    const std::string own = co_await own_checksum(&entry);
    const SupervisedService* service = context_.supervisor.find(name);
    const OwnProgram program{service != nullptr ? service->plan().own_program : "", own};
    context_.supervisor.set_version(name, version_of(context_.data, ledger, *ledger.current(), program));
  }
  ProgramChanges changes = co_await blocking([this] { return compare_programs(*context_.supervisor.settings()); });
  co_await follow(std::move(changes.moved));
}

Task<> ReleaseManager::follow(std::vector<MovedProgram> moved) {
  std::erase_if(moved, [this](const MovedProgram& one) { return entry_of(one.service).ledger.current() == nullptr; });
  for (const MovedProgram& program : moved) {
    Ledger& ledger = entry_of(program.service).ledger;
    ledger.replaces = program.name;
    ProgramVersion version = version_of(context_.data, ledger, *ledger.current(), program.own);
    const SupervisedService* service = context_.supervisor.find(program.service);
    if (service != nullptr && service->version().number != 0)
      version.former_name = releasable_program(service->plan().entry);
    context_.supervisor.set_version(program.service, version);
  }
  for (const MovedProgram& program : moved) {
    const Result<> saved = co_await save_ledger(&context_, entry_of(program.service).ledger).result();
    if (!saved) context_.terminal->say("warning: cannot record the program's new path: " + saved.error().message());
  }
}

Task<std::string> ReleaseManager::own_checksum(Entry* entry) {
  const SupervisedService* service = context_.supervisor.find(entry->ledger.status.service);
  if (service == nullptr) co_return std::string();
  const std::string path = service->plan().own_program;
  const auto stamp = co_await blocking([&path] {
    std::error_code ignored;
    return std::pair(std::filesystem::file_size(path, ignored), std::filesystem::last_write_time(path, ignored));
  });
  if (stamp == entry->own_stamp) co_return entry->own_sha256;
  entry->own_sha256 =
      co_await blocking([&path] { return backup::read_content(path).value_or(backup::Content()).sha256; });
  entry->own_stamp = stamp;
  co_return entry->own_sha256;
}

Task<> ReleaseManager::follow_checksums() {
  for (;; co_await skerry::internal::pause_between_rounds(kCleanUpInterval))
    checksums_ = (co_await read_checksums().result()).value_or(checksums_);
}

Task<std::map<std::string, std::string>> ReleaseManager::read_checksums() {
  std::map<std::string, std::string> found;
  const std::shared_ptr<const DevSettings> settings = context_.supervisor.settings();
  for (const ServiceEntry& listed : settings->project.services) {
    const SupervisedService* service = context_.supervisor.find(listed.name);
    if (service == nullptr || scope_ == nullptr) continue;
    const ProgramVersion version = service->version();
    Entry& entry = entry_of(listed.name);
    const Release* release = version.number == 0 ? nullptr : entry.ledger.find(version.number);
    std::string& sum = found[listed.name];
    if (release == nullptr || release->is_original) {
      // A command's first word may be an interpreter, which says nothing about its code.
      if (listed.command.empty()) sum = co_await own_checksum(&entry);
    } else if (version.is_folder) {
      if (entry.folder_sha256.first != version.number) {
        const std::filesystem::path home = context_.data / backup::kReleasesFolder / listed.name;
        std::string read = co_await blocking([&] { return folder_checksum(home / std::to_string(version.number)); });
        entry.folder_sha256 = {version.number, std::move(read)};
      }
      sum = entry.folder_sha256.second;
    } else {
      sum = release->sha256;
    }
    if (!version.variables.empty()) sum = backup::sha256_of(sum.append(to_json(version.variables)));
  }
  co_return found;
}

Task<> ReleaseManager::run() {
  return with_scope([this](Scope& scope) { return serve(scope); });
}

Task<> ReleaseManager::serve(Scope& scope) {
  scope_ = &scope;
  const Defer ended([this] { scope_ = nullptr; });
  if (context_.supervisor.claim()) scope.go([this] { return follow_checksums(); });
  for (;; co_await skerry::internal::pause_between_rounds(kCleanUpInterval)) {
    for (auto& [name, entry] : entries_) {
      // find_problems() reports what is left.
      if ((entry.ledger.shift || entry.is_unsaved) && entry.rollout == nullptr)
        (void)co_await clean_up(&entry).result();
      if (entry.rollout == nullptr && steady_now() >= entry.next_look)
        (void)co_await look_into_folders(&entry).result();
    }
  }
}

Task<> ReleaseManager::look_into_folders(Entry* entry) {
  entry->next_look = steady_now() + kFolderLookInterval;
  const std::string name = entry->ledger.status.service;
  entry->written_files = co_await blocking([&] { return files_written_in_folders(context_.data, name); });
}

Task<> ReleaseManager::clean_up(Entry* entry) {
  if (entry->ledger.shift)
    co_await undo_shift(context_.supervisor.registry(), entry->ledger.status.service, *entry->ledger.shift);
  // A rollback may begin meanwhile, and then saves after this.
  const std::string id = entry->ledger.status.rollout.value_or(RolloutStatus()).id;
  Ledger clean = entry->ledger;
  clean.shift.reset();
  co_await save_ledger(&context_, std::move(clean));
  if (entry->ledger.status.rollout.value_or(RolloutStatus()).id != id) co_return;
  entry->ledger.shift.reset();
  entry->is_unsaved = false;
}

void ReleaseManager::add_routes(http::Routes& routes) {
  routes.get("/api/project/releases", [this](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await on_worker<AllReleases>(&worker_, [this] { return list(); })));
  });
  http::RouteGroup group = routes.group("/api/project/services");
  group.get("/{name}/releases", [this](http::Request request) -> Task<http::Response> {
    const std::string name = request.param("name");
    co_return http::json(to_json(co_await on_worker<ServiceReleases>(&worker_, [&] { return show(name); })));
  });
  group.post("/{name}/releases", [this](http::Request request) { return answer_change(std::move(request), false); });
  group.post("/{name}/rollback", [this](http::Request request) { return answer_change(std::move(request), true); });
  group.post("/{name}/promote", [this](http::Request request) -> Task<http::Response> {
    const std::string name = request.param("name");
    const std::string actor = dashboard::actor_of(request);
    const auto status = co_await on_worker<ServiceReleases>(&worker_, [&] { return promote(name, actor); });
    co_return dashboard::describe_change(http::json(to_json(status)),
                                         fmt::format("promoted release {} of {}", status.rollout->to, name));
  });
}

Task<http::Response> ReleaseManager::answer_change(http::Request request, bool is_rollback) {
  const std::string name = request.param("name");
  const std::string actor = dashboard::actor_of(request);
  ServiceReleases status;
  if (is_rollback) {
    const RollbackRequest wanted = co_await http::read_json<RollbackRequest>(request, kMaxReleaseRequestBytes, true);
    status = co_await on_worker<ServiceReleases>(&worker_, [&] { return roll_back(name, wanted, actor); });
  } else {
    const ReleaseRequest wanted = co_await http::read_json<ReleaseRequest>(request, kMaxReleaseRequestBytes, true);
    status = co_await on_worker<ServiceReleases>(&worker_, [&] { return release(name, wanted, actor); });
  }
  const std::string done =
      is_rollback ? "rolled back " + name : fmt::format("began release {} of {}", status.rollout->to, name);
  co_return dashboard::describe_change(http::json(to_json(status)), done);
}

Task<AllReleases> ReleaseManager::list() {
  AllReleases all;
  for (const auto& [name, entry] : entries_) {
    if (entry.ledger.current() != nullptr) all.services.push_back(entry.ledger.status);
  }
  co_return std::move(all);
}

Task<ServiceReleases> ReleaseManager::show(std::string name) {
  if (const auto found = entries_.find(name); found != entries_.end()) {
    ServiceReleases status = found->second.ledger.status;
    const SupervisedService* service = context_.supervisor.find(name);
    if (!status.releases.empty() && (service == nullptr || service->version().number == 0)) status.is_unused = true;
    co_return std::move(status);
  }
  (void)co_await context_.supervisor.status_of(name);
  co_return ServiceReleases{.service = std::move(name)};
}

Task<ServiceReleases> ReleaseManager::promote(std::string name, std::string actor) {
  (void)co_await context_.supervisor.status_of(name);
  const auto found = entries_.find(name);
  if (found == entries_.end() || found->second.rollout == nullptr)
    co_await Error::failed_precondition("no release of {0} is under way; see skerry ctl releases {0}", name);
  co_await found->second.rollout->approve(actor);
  co_return found->second.ledger.status;
}

Task<> ReleaseManager::prepare_gates(std::string name, const ReleaseRequest* request) {
  for (const std::string& condition : request->conditions.value_or(std::vector<std::string>())) {
    Result<bool> tried = co_await condition_holds(&context_, condition, "r0").result();
    if (!tried) co_await std::move(tried).error().annotate("cannot use the condition " + condition);
  }
  if (request->smoke_test)
    co_await blocking([&] { return keep_smoke_test(context_.data, name, *request->smoke_test); });
}

Result<SupervisedService*> ReleaseManager::reserve(const std::string& name) {
  if (Result<ProjectService> known = context_.supervisor.status_of(name); !known) return fail(std::move(known));
  SupervisedService* service = context_.supervisor.find(name);
  std::string obstacle = service == nullptr ? "it is not in the project file" : obstacle_to_release(*service);
  if (scope_ == nullptr) obstacle = "the platform is starting or stopping";
  if (context_.supervisor.is_frozen()) obstacle = "skerry is being upgraded";
  if (context_.supervisor.settings()->watch) obstacle = "with --watch, skerry runs what it builds";
  if (obstacle.empty() && entry_of(name).ledger.shift)
    obstacle = "the weights of its last release are not restored yet; see skerry ctl status";
  if (!obstacle.empty()) return fail(Error::failed_precondition("{} is unchanged: {}", name, obstacle));
  service->set_releasing(true);
  return service;
}

Task<ServiceReleases> ReleaseManager::release(std::string name, ReleaseRequest request, std::string actor) {
  SupervisedService* service = co_await reserve(name);
  Entry& entry = entry_of(name);
  const Defer unused([&] {
    if (entry.rollout != nullptr) return;
    service->set_releasing(false);
    entry.turn.reset();
  });
  // A rollback takes no lock, so that it works without the registry too.
  if (const ClaimLock& claim = context_.supervisor.claim()) {
    Result<std::shared_ptr<const void>> turn = co_await claim("release/" + name).result();
    if (!turn) {
      co_await Error::failed_precondition("{} is unchanged: only one host may release it at a time, and {}", name,
                                          turn.error().message());
    }
    entry.turn = *std::move(turn);
  }
  if (entry.is_unsaved)
    co_await Error::failed_precondition("{} is unchanged: its last rollback is not recorded; see skerry ctl status",
                                        name);
  Result<Ledger> stored = co_await store(service, entry.ledger, &request, std::move(actor)).result();
  Result<> begun = stored ? Result<>() : fail(stored.error());
  if (begun) begun = co_await prepare_gates(name, &request).result();
  if (begun) begun = co_await begin(service, *stored, stored->status.releases.front().number, request).result();
  if (begun) co_return entry.ledger.status;
  co_await blocking([&, ledger = entry.ledger] {
    remove_unlisted_programs(context_.data, ledger);
    ::unlink(smoke_test_path(context_.data, name).c_str());
  });
  co_return Error::failed_precondition("{} is unchanged: {}", name, begun.error().message());
}

Task<Ledger> ReleaseManager::store(SupervisedService* service, Ledger ledger, ReleaseRequest* request,
                                   std::string actor) {
  const LaunchPlan plan = service->plan();
  const RunningProcesses processes = processes_of(*service);
  const Release wanted{
      .source = request->source, .time = dashboard::format_time(system_now()), .actor = std::move(actor)};
  const OwnProgram own{.path = plan.own_program, .sha256 = co_await own_checksum(&entry_of(ledger.status.service))};
  const ProcessOptions program = co_await blocking([&]() -> Result<ProcessOptions> {
    if (Result<> stored = store_release(context_.data, plan, processes, *request, wanted, ledger); !stored)
      return fail(std::move(stored));
    return with_version(plan, version_of(context_.data, ledger, ledger.status.releases.front(), own))
        .instance.expanded_program();
  });
  bool has_migrations = false;
  if (plan.entry.command.empty())
    has_migrations = co_await examine(service, program, ledger.status.releases.front().source);
  request->migrates = request->migrates && has_migrations;
  co_return std::move(ledger);
}

Task<bool> ReleaseManager::examine(SupervisedService* service, ProcessOptions program, std::string source) {
  const auto timeout = std::max<std::chrono::milliseconds>(
      kHelpTimeout, supervision_of(context_.supervisor.settings()->project, service->entry())
                        .start_timeout.value_or(context_.supervisor.settings()->start_timeout));
  const ProgramMarks marks = co_await blocking([&program] { return read_program_marks(program.program); });
  // A program that must not run twice may open its data before it reads its flags.
  if (is_released_in_place(service->entry())) {
    Result<> loaded;
    if (marks.describes_itself) loaded = co_await context_.side_runs.try_loading(program, timeout).result();
    if (!loaded) co_return std::move(loaded).error().annotate(source + " cannot be loaded");
    co_return false;
  }
  if (marks.describes_itself) {
    auto described = co_await context_.side_runs.describe(program, timeout).result();
    if (!described) co_return std::move(described).error().annotate(source + " --describe failed");
    if (!described->error.empty())
      co_await Error::failed_precondition("{} would not start: {}", source, described->error);
    co_return described->migrations && !described->guest;
  }
  const Result<SideRunResult> help =
      co_await with_timeout(timeout, context_.side_runs.run(program, "--help", "")).result();
  if (!help) co_await Error::failed_precondition("{} --help failed: {}", source, help.error().message());
  // After their help, gflags and Abseil exit with 1.
  if (!help->exit.clean() && (help->exit.code != 1 || !help->has_printed("Flags from "))) {
    const std::string output = help->lines.empty() ? "" : ": " + help->lines.back();
    co_await Error::failed_precondition("{} --help {}{}", source, help->exit.to_string(), output);
  }
  co_return help->has_printed("--migrate-only");
}

Task<ServiceReleases> ReleaseManager::roll_back(std::string name, RollbackRequest request, std::string actor) {
  if (const auto found = entries_.find(name); found != entries_.end() && found->second.rollout && !request.to) {
    found->second.rollout->abort(actor + " has asked for a rollback");
    co_return found->second.ledger.status;
  }
  SupervisedService* service = co_await reserve(name);
  Entry& entry = entry_of(name);
  const Defer unused([&] {
    if (entry.rollout == nullptr) service->set_releasing(false);
  });
  if (entry.ledger.current() == nullptr) co_await Error::failed_precondition("{} has not been released yet", name);
  if (service->version().number == 0)
    co_await Error::failed_precondition("{} runs none of its releases: {}", name, why_unused(entry.ledger));
  const Release* target = request.to ? entry.ledger.find(*request.to) : entry.ledger.previous();
  if (target == nullptr || target == entry.ledger.current()) {
    const char* problem = target == nullptr ? "has no such release" : "runs that release already";
    if (!request.to) problem = "has no earlier release to return to";
    co_await Error::failed_precondition("{0} {1}; see skerry ctl releases {0}", name, problem);
  }
  const ReleaseRequest at_once{.steps = {}, .step_duration = {}, .migrates = false};
  const std::uint32_t number = target->number;
  co_await unpack(&context_, name, *target);
  co_await begin(service, entry.ledger, number, at_once);
  co_return entry.ledger.status;
}

Task<> ReleaseManager::begin(SupervisedService* service, Ledger ledger, std::uint32_t to, ReleaseRequest request) {
  Entry& entry = entry_of(ledger.status.service);
  ledger.status.rollout = RolloutStatus{.id = random_id(),
                                        .from = ledger.current()->number,
                                        .to = to,
                                        .phase = request.migrates ? Phase::kMigrating : Phase::kStarting};
  const std::string own = co_await own_checksum(&entry);
  ledger.own_sha256 = own;
  const OwnProgram program{service->plan().own_program, own};
  const ProgramVersion origin = version_of(context_.data, ledger, *ledger.current(), program);
  const ProgramVersion target = version_of(context_.data, ledger, *ledger.find(to), program);
  // A rollback goes on even if the disk is full.
  Result<> saved = co_await save_ledger(&context_, ledger).result();
  if (!request.is_return()) co_await std::move(saved);
  if (scope_ == nullptr) co_await Error::unavailable("the platform is stopping");
  entry.ledger = std::move(ledger);
  service->name_version(origin);
  entry.rollout = std::make_shared<Rollout>(context_, *service, entry.ledger, target, std::move(request));
  scope_->go([this, service, &entry] { return carry_out(service, &entry); });
}

Task<> ReleaseManager::carry_out(SupervisedService* service, Entry* entry) {
  const Defer ended([this, service, entry] {
    ::unlink(smoke_test_path(context_.data, entry->ledger.status.service).c_str());
    entry->is_unsaved = entry->rollout->is_unsaved();
    entry->rollout.reset();
    entry->turn.reset();
    entry->next_look = {};
    // After a cancellation, the services are stopping, and a version on trial must not take the other's place.
    if (entry->ledger.status.rollout->has_ended()) service->set_releasing(false);
  });
  co_await entry->rollout->run();
}

Task<std::vector<dashboard::Problem>> ReleaseManager::problems() {
  return on_worker<std::vector<dashboard::Problem>>(&worker_, [this] { return find_problems(); });
}

Task<std::vector<dashboard::Problem>> ReleaseManager::find_problems() {
  std::vector<dashboard::Problem> found;
  const std::string recent = dashboard::format_time(system_now() - kRollbackWarningTime);
  for (auto& [name, entry] : entries_) {
    if (entry.ledger.current() == nullptr) continue;
    const std::string own = co_await own_checksum(&entry);
    std::vector<std::string> written =
        co_await blocking([this, owner = name] { return folders_with_data(context_.data, owner); });
    written.insert(written.end(), entry.written_files.begin(), entry.written_files.end());
    const SupervisedService* service = context_.supervisor.find(name);
    if (service == nullptr || entry.ledger.current() == nullptr || entry.rollout != nullptr) continue;
    const auto add = [&found, &name](std::string_view kind, std::string title, std::string cause) {
      found.push_back({.id = fmt::format("release/{}/{}", kind, name),
                       .title = std::move(title),
                       .cause = std::move(cause),
                       .link = "#/services/" + name,
                       .link_text = "Show the releases"});
    };
    const Ledger& ledger = entry.ledger;
    if (service->version().number == 0) {
      if (!ledger.current()->is_plain())
        add("unused", fmt::format("{} does not run its release {}", name, ledger.current()->number),
            why_unused(ledger));
      continue;
    }
    const std::optional<RolloutStatus>& last = ledger.status.rollout;
    const bool is_recent = last && !last->notes.empty() && last->notes.back().time > recent;
    if (is_recent && last->phase == Phase::kRolledBack && !last->was_aborted)
      add("rolled-back", fmt::format("Release {} of {} was rolled back", last->to, name), last->reason);
    if (is_recent && last->rollback_failure)
      add("not-back", fmt::format("The rollback of {} has not helped", name), *last->rollback_failure);
    if (entry.is_unsaved)
      add("unsaved", fmt::format("The rollback of {} is not recorded", name),
          "the disk does not take it, so a restart of skerry may undo it; make room in the data directory");
    if (!written.empty())
      add("files", name + " keeps files beside its program, and each release starts without them",
          fmt::format("let it use the folder in SKERRY_DATA, and move its files there from {}",
                      fmt::join(written, ", ")));
    if (ledger.shift)
      add("weights", name + " still has the weights of a release", "the registry or the disk does not take changes");
    const std::string& path = service->plan().own_program;
    const bool replaces_it = !ledger.current()->is_folder && !ledger.current()->file.empty();
    if (replaces_it && !own.empty() && !ledger.has_content(own) && service->version().path != path &&
        own != ledger.own_sha256)
      add("ignored", fmt::format("{} runs release {} although {} has changed", name, service->version().number, path),
          fmt::format("to use that file, run skerry ctl release {} {}", name, path));
  }
  co_return std::move(found);
}

}  // namespace skerry::platform::release
