// SPDX-License-Identifier: Apache-2.0
#include "platform/release/ledger.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <ranges>

#include "platform/backup/files.h"
#include "platform/backup/saved_releases.h"
#include "platform/image/elf_program.h"
#include "platform/release/stored_folder.h"
#include "skerry/base/internal/number.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::release {
namespace {

using backup::kLedgerFile;
using backup::kReleasesFolder;

constexpr std::uint32_t kFormatWithFolders = 2;
constexpr std::size_t kMaxProgramBytes = std::size_t{4} << 30;
#ifdef __aarch64__
constexpr std::string_view kOwnArchitecture = "arm64";
#else
constexpr std::string_view kOwnArchitecture = "amd64";
#endif

bool has_more_than_a_program(const std::filesystem::path& folder) {
  return backup::names_in(folder).value_or(std::vector<std::string>()).size() > 1;
}

Result<> remove_release(const std::filesystem::path& home, std::uint32_t number) {
  if (Result<> removed = remove_unpacked_folder(home, number); !removed) return removed;
  const std::filesystem::path folder = home / std::to_string(number);
  ::chmod(folder.c_str(), S_IRWXU);
  return backup::remove_tree(folder);
}

OwnProgram own_program_of(const LaunchPlan& plan) {
  return {plan.own_program, backup::read_content(plan.own_program).value_or(backup::Content()).sha256};
}

// By its content, or as the same file.
bool is_replaced_program(const Ledger& ledger, const OwnProgram& own) {
  if (own.sha256.empty()) return false;
  if (own.sha256 == ledger.own_sha256) return true;
  const auto original = std::ranges::find_if(ledger.status.releases, &Release::is_original);
  return original != ledger.status.releases.end() &&
         (own.sha256 == original->sha256 || backup::resolved(own.path) == backup::resolved(original->source));
}

Result<Ledger> parse_ledger(const std::string& text, const std::string& service) {
  Result<Ledger> ledger = parse_json<Ledger>(text);
  if (!ledger) return ledger;
  if (ledger->format > kFormatWithFolders) return fail(Error::failed_precondition("a newer skerry has written it"));
  if (ledger->current() == nullptr) return fail(Error::data_loss("it names no current release"));
  ledger->status.service = service;
  return ledger;
}

}  // namespace

Release* Ledger::find(std::uint32_t number) {
  const auto found = std::ranges::find(status.releases, number, &Release::number);
  return found == status.releases.end() ? nullptr : &*found;
}

const Release* Ledger::current() const {
  const auto found = std::ranges::find(status.releases, ReleaseState::kCurrent, &Release::state);
  return found == status.releases.end() ? nullptr : &*found;
}

const Release* Ledger::previous() const {
  const auto found = std::ranges::find(status.releases, current()->follows, &Release::number);
  return found == status.releases.end() ? nullptr : &*found;
}

bool Ledger::has_content(std::string_view sha256) const {
  return std::ranges::count(status.releases, sha256, &Release::sha256) > 0;
}

Environment Ledger::variables_of(std::uint32_t number) const {
  const std::string key = std::to_string(number);
  return variables && variables->contains(key) ? variables->at(key) : Environment();
}

void Ledger::add(Release release, const Environment& settings) {
  if (release.is_folder || release.file.empty() || !settings.empty()) format = kFormatWithFolders;
  if (!settings.empty()) {
    const auto names = std::views::keys(settings);
    release.variables.emplace(names.begin(), names.end());
    if (!variables) variables.emplace();
    (*variables)[std::to_string(release.number)] = settings;
  }
  status.releases.insert(status.releases.begin(), std::move(release));
}

void Ledger::conclude(const std::string& reason) {
  RolloutStatus& rollout = *status.rollout;
  rollout.phase = reason.empty() ? Phase::kPromoted : Phase::kRolledBack;
  rollout.percent = reason.empty() ? 100 : 0;
  rollout.reason = reason;
  rollout.awaits_promotion.reset();
  for (Release& release : status.releases) {
    if (reason.empty() && release.number == rollout.to) {
      release.state = ReleaseState::kCurrent;
      release.reason.clear();
      if (rollout.to > rollout.from) release.follows = rollout.from;
    } else if (reason.empty() && release.number == rollout.from) {
      release.state = rollout.to > rollout.from ? ReleaseState::kReplaced : ReleaseState::kRolledBack;
      if (rollout.to < rollout.from) release.reason = "on request";
    } else if (release.state == ReleaseState::kOnTrial) {
      release.state = ReleaseState::kRolledBack;
      release.reason = reason;
    }
  }
  std::map<ReleaseState, std::size_t> seen;
  std::vector<Release> kept;
  const std::uint32_t way_back = current()->follows;
  for (Release& release : status.releases) {
    if (++seen[release.state] <= kKeptReleases || release.number == way_back) {
      kept.push_back(std::move(release));
    } else if (variables) {
      variables->erase(std::to_string(release.number));
    }
  }
  status.releases = std::move(kept);
}

std::filesystem::path home_of(const std::filesystem::path& data, const std::string& service) {
  return data / kReleasesFolder / service;
}

std::filesystem::path stored_program(const std::filesystem::path& data, const std::string& service,
                                     const Release& release) {
  return home_of(data, service) / std::to_string(release.number) / release.file;
}

// The saved original runs only if the project's file has been overwritten with another release. In its own place, a
// program finds what lies beside it.
ProgramVersion version_of(const std::filesystem::path& data, const Ledger& ledger, const Release& release,
                          const OwnProgram& own) {
  const bool is_successor =
      release.state == ReleaseState::kCurrent && !ledger.has_content(own.sha256) && own.sha256 != ledger.own_sha256;
  const bool runs_in_place =
      release.is_original && !own.sha256.empty() && (own.sha256 == release.sha256 || is_successor);
  ProgramVersion version{.number = release.number,
                         .replaces = ledger.replaces,
                         .is_folder = release.is_folder.has_value(),
                         .variables = ledger.variables_of(release.number)};
  if (version.is_folder) {
    version.path = unpacked_folder(home_of(data, ledger.status.service), release.number);
  } else if (!release.file.empty()) {
    version.path = runs_in_place ? own.path : stored_program(data, ledger.status.service, release).string();
  }
  return version;
}

ProgramChanges compare_programs(const DevSettings& settings) {
  ProgramChanges changes;
  if (settings.watch) return changes;
  const std::vector<ServiceEntry>& services = settings.project.services;
  const std::vector<Ledger> ledgers = read_ledgers(settings.data).value_or(std::vector<Ledger>());
  for (const Ledger& ledger : ledgers) {
    const std::string& name = ledger.status.service;
    auto service = std::ranges::find(services, name, &ServiceEntry::name);
    if (service == services.end()) {
      // It may have been renamed.
      service = std::ranges::find_if(services, [&](const ServiceEntry& other) {
        return !ledger.replaces.empty() && releasable_program(other) == ledger.replaces &&
               std::ranges::none_of(ledgers, [&](const Ledger& one) { return one.status.service == other.name; });
      });
      if (service == services.end()) continue;
    } else {
      if (releasable_program(*service) == ledger.replaces) continue;
      const Result<LaunchPlan> plan = plan_launch(settings, *service, {});
      if (!plan) continue;
      if (OwnProgram own = own_program_of(*plan); is_replaced_program(ledger, own)) {
        changes.moved.push_back({name, releasable_program(*service), std::move(own)});
        continue;
      }
    }
    if (ledger.current()->is_plain()) continue;
    changes.dropped.push_back(fmt::format("{} gets the project file's program instead of release {} of {}",
                                          service->name, ledger.current()->number, name));
  }
  return changes;
}

Result<ReleasePlans> plans_of_releases(const std::filesystem::path& data, const LaunchPlan& plan) {
  const Result<std::vector<Ledger>> ledgers = read_ledgers(data);
  if (!ledgers) return fail(ledgers.error());
  const auto ledger =
      std::ranges::find_if(*ledgers, [&plan](const Ledger& one) { return one.status.service == plan.entry.name; });
  if (ledger == ledgers->end()) return ReleasePlans{.from_current = {plan}};
  const OwnProgram own = own_program_of(plan);
  if (ledger->replaces != releasable_program(plan.entry) && !is_replaced_program(*ledger, own))
    return ReleasePlans{.from_current = {plan}};
  ReleasePlans plans;
  for (const Release& release : std::views::reverse(ledger->status.releases)) {
    const bool is_earlier = release.number < ledger->current()->number;
    if (is_earlier && release.state != ReleaseState::kRolledBack) continue;
    if (Result<> unpacked =
            release.is_folder ? unpack_folder(home_of(data, plan.entry.name), release.number) : Result<>();
        !unpacked)
      return fail(std::move(unpacked));
    (is_earlier ? plans.earlier : plans.from_current)
        .push_back(with_version(plan, version_of(data, *ledger, release, own)));
  }
  return plans;
}

Result<> check_runs_here(const std::filesystem::path& program) {
  std::error_code failed;
  const std::uintmax_t size = std::filesystem::file_size(program, failed);
  if (failed) return fail(system_error(failed.value(), "cannot read " + program.string()));
  if (size > kMaxProgramBytes) return fail(Error::invalid_argument("it is larger than 4 GiB"));
  const Result<std::string> bytes = disk::PosixDisk().read(program, 0, size);
  if (!bytes) return fail(bytes.error());
  if (bytes->starts_with("#!")) return {};
  if (!bytes->starts_with("\177ELF"))
    return fail(Error::invalid_argument("it is neither a Linux executable nor a script that starts with #!"));
  const Result<image::ElfProgram> elf = image::read_elf_program(*bytes);
  if (!elf) return fail(elf.error());
  if (elf->architecture == kOwnArchitecture) return {};
  return fail(Error::invalid_argument("it is built for {}, but this machine is {}; build it for that",
                                      elf->architecture, kOwnArchitecture));
}

Result<> store_program(const std::filesystem::path& data, const std::string& service,
                       const std::filesystem::path& program, Release& release) {
  const std::filesystem::path path = stored_program(data, service, release);
  const std::filesystem::path folder = path.parent_path();
  Result<> done = remove_release(folder.parent_path(), release.number);
  for (const auto& each : {data / kReleasesFolder, folder.parent_path(), folder}) {
    if (done) done = backup::make_private_folder(each);
  }
  if (!done) return done;
  if (release.is_folder) return store_folder(folder.parent_path(), program, release);
  const Result<backup::Content> content = backup::read_content(program, path);
  if (!content) return fail(content.error());
  release.sha256 = content->sha256;
  if (Result<> runs = check_runs_here(path); !runs)
    return fail(std::move(runs).error().annotate(release.source + " cannot be released"));
  if (::chmod(path.c_str(), S_IRWXU) != 0) return fail(system_error(errno, "cannot make executable " + path.string()));
  done = protect_program(path);
  return done ? disk::PosixDisk().sync_directory(folder) : done;
}

Result<> protect_program(const std::filesystem::path& program) {
  const std::filesystem::path folder = program.parent_path();
  const bool is_writable = has_more_than_a_program(folder);
  if (::chmod(folder.c_str(), is_writable ? S_IRWXU : S_IRUSR | S_IXUSR) == 0 || errno == ENOENT || is_writable)
    return {};
  return fail(system_error(errno, "cannot make read-only " + folder.string()));
}

std::vector<std::string> folders_with_data(const std::filesystem::path& data, const std::string& service) {
  const std::filesystem::path folder = data / kReleasesFolder / service;
  std::vector<std::string> found;
  for (const std::string& name : backup::names_in(folder).value_or(std::vector<std::string>())) {
    if (parse_number<std::uint32_t>(name) && has_more_than_a_program(folder / name)) found.push_back(folder / name);
  }
  return found;
}

std::vector<std::string> files_written_in_folders(const std::filesystem::path& data, const std::string& service) {
  const std::filesystem::path home = home_of(data, service);
  std::vector<std::string> found;
  for (const std::string& name :
       backup::names_in(home / backup::kUnpackedFolder).value_or(std::vector<std::string>())) {
    std::string file = find_written_file(home, parse_number<std::uint32_t>(name).value_or(0));
    if (!file.empty()) found.push_back(std::move(file));
  }
  return found;
}

Result<> write_ledger(const std::filesystem::path& data, const Ledger& ledger) {
  const std::filesystem::path folder = data / kReleasesFolder / ledger.status.service;
  Result<> done = disk::internal::replace_file(folder / kLedgerFile, to_json(ledger) + "\n");
  if (done) done = disk::PosixDisk().sync_directory(folder);
  if (done) remove_unlisted_programs(data, ledger);
  return done;
}

// What cannot be removed now is tried again with the next change.
void remove_unlisted_programs(const std::filesystem::path& data, const Ledger& ledger) {
  const std::filesystem::path folder = data / kReleasesFolder / ledger.status.service;
  bool has_removed = false;
  for (const std::string& name : backup::names_in(folder).value_or(std::vector<std::string>())) {
    const std::optional<std::uint32_t> number = parse_number<std::uint32_t>(name);
    if (number && std::ranges::count(ledger.status.releases, *number, &Release::number) == 0 &&
        !has_more_than_a_program(folder / name) && find_written_file(folder, *number).empty())
      has_removed = remove_release(folder, *number) || has_removed;
  }
  if (has_removed) remove_unused_objects(folder);
}

Result<std::vector<Ledger>> read_ledgers(const std::filesystem::path& data) {
  std::vector<Ledger> ledgers;
  const Result<std::vector<std::string>> services = backup::names_in(data / kReleasesFolder);
  if (!services && services.error().code() == Code::kNotFound) return ledgers;
  if (!services) return fail(services.error());
  for (const std::string& service : *services) {
    const std::filesystem::path path = data / kReleasesFolder / service / kLedgerFile;
    std::error_code failed;
    if (!std::filesystem::exists(path, failed) && !failed) continue;
    const Result<std::string> text = disk::PosixDisk().read(path, 0, kMaxJsonBytes);
    Result<Ledger> ledger = text ? parse_ledger(*text, service) : fail(text.error());
    if (!ledger) {
      return fail(Error::failed_precondition(
          "cannot read {}: {}; restore it, or remove its folder to run the project file's program", path.string(),
          ledger.error().message()));
    }
    ledgers.push_back(*std::move(ledger));
  }
  return ledgers;
}

}  // namespace skerry::platform::release
