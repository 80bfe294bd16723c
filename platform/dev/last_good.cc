// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/last_good.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "platform/backup/data_identity.h"
#include "platform/project/triggers.h"
#include "platform/supervisor/launch_view.h"
#include "platform/supervisor/open_ports.h"
#include "skerry/async/blocking.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxLastGoodBytes = std::size_t{16} << 20;

struct ProjectVersion {
  /// The project file as an absolute path, and the names of its overlays.
  std::string file;
  std::string overlays = {};
  /// A result of pinned_document(), and the project's pinned variables.
  std::string text = {};
  Variables variables = {};
};
BOOST_DESCRIBE_STRUCT(ProjectVersion, (), (file, overlays, text, variables))

struct KeptProject {
  /// A ProjectVersion.
  std::string version;
  std::set<std::string> working = {};
};
BOOST_DESCRIBE_STRUCT(KeptProject, (), (version, working))

ProjectVersion version_named_by(const DevOptions& options, const Environment& inherited) {
  return {std::filesystem::absolute(options.project_file).lexically_normal(), variable_in(inherited, kOverlayVariable)};
}

Result<KeptProject> read_kept_project(const std::filesystem::path& data) {
  const Result<std::string> text = read_file(data / backup::kLastGoodFile, kMaxLastGoodBytes);
  if (!text) return fail(text.error());
  return parse_json<KeptProject>(*text, {.bytes_max = kMaxLastGoodBytes});
}

// The kept document is one line, which no file of the project has.
Error without_positions(const Error& error, const std::string& file) {
  std::string text = error.message();
  const std::string start = file + ": line ";
  for (std::size_t at = 0; (at = text.find(start, at)) != std::string::npos;)
    text.erase(at, text.find(": ", at + start.size()) + 2 - at);
  return Error::make(error.code(), "{}", text);
}

Result<DevSettings> settings_of_version(const std::string& text, const DevOptions& options,
                                        const Environment& inherited) {
  const Result<ProjectVersion> kept = parse_json<ProjectVersion>(text, {.bytes_max = kMaxLastGoodBytes});
  if (!kept) return fail(kept.error());
  const ProjectVersion named = version_named_by(options, inherited);
  if (kept->file != named.file || kept->overlays != named.overlays)
    return fail(Error::not_found("it is that of {}, with the overlays \"{}\"", kept->file, kept->overlays));
  Result<ProjectSource> source = source_of_document(options.project_file, kept->text, kept->variables);
  if (!source) return fail(without_positions(source.error(), options.project_file));
  ProjectFile project;
  project.source = *std::move(source);
  Result<ProjectFile> expanded = expand_again(project, options.project_file);
  if (!expanded) return fail(without_positions(expanded.error(), options.project_file));
  return combine_settings(std::move(expanded), options, inherited);
}

Result<DevSettings> with_its_programs(Result<DevSettings> settings) {
  if (!settings) return settings;
  for (const ServiceEntry& service : settings->project.services) {
    if (Result<LaunchPlan> plan = plan_launch(*settings, service, {}); !plan) return fail(std::move(plan));
  }
  return settings;
}

bool has_failed(const ProjectService& status) {
  return status.state == RunState::kCrashLoop || status.state == RunState::kStuck || status.state == RunState::kFailed;
}

bool works(const SupervisedService& service) {
  const ProjectService status = service.status(false);
  return service.is_available() && !status.changing && status.state >= RunState::kReady;
}

Result<std::string> text_of_version(const DevSettings& settings, bool pins_secrets) {
  const auto pin = [pins_secrets](Variables values) {
    const auto is_left = [=](const auto& one) { return !pins_secrets && may_hold_secret(one.first, one.second); };
    const bool are_all = std::erase_if(values, is_left) == 0;
    return PinnedVariables{std::move(values), are_all};
  };
  std::vector<PinnedVariables> of_services;
  for (const ServiceEntry& service : settings.project.services)
    of_services.push_back(pin(service.env_files.empty() ? Variables() : service.env));
  PinnedVariables of_project = pin(settings.project.source.variables);
  Result<std::string> text = pinned_document(settings.project.source, of_project, of_services);
  if (!text) return text;
  ProjectVersion version = version_named_by(settings.options, settings.inherited);
  version.text = *std::move(text);
  version.variables = std::move(of_project.values);
  return to_json(version);
}

}  // namespace

// Nearly every key of the gateway can close something, and so can a new route, by hiding a wider one.
bool has_same_access(const ProjectFile& one, const ProjectFile& other) {
  const auto trust = [](const MtlsSettings& mtls) {
    return std::tie(mtls.trust_domain, mtls.authority, mtls.policies);
  };
  const auto has_same_ports = [&other](const ServiceEntry& service) {
    const auto namesake = std::ranges::find(other.services, service.name, &ServiceEntry::name);
    return namesake == other.services.end() || allowed_ports_of(service) == allowed_ports_of(*namesake);
  };
  return one.gateway == other.gateway && one.mtls.has_value() == other.mtls.has_value() &&
         (!one.mtls || !other.mtls || trust(*one.mtls) == trust(*other.mtls)) &&
         delivery_paths_of(one.triggers) == delivery_paths_of(other.triggers) &&
         std::ranges::all_of(one.services, has_same_ports);
}

Result<std::string> version_text_of(const DevSettings& settings) { return text_of_version(settings, true); }

Result<DevSettings> or_last_good(Result<DevSettings> current, const DevOptions& options, const Environment& inherited) {
  if (!options.is_production) return current;
  const std::filesystem::path data = data_directory_of(options);
  const Result<KeptProject> kept = read_kept_project(data);
  if (!kept && kept.error().code() == Code::kNotFound) return current;
  const std::optional<ProjectFile> valid = current ? std::optional(current->project) : std::nullopt;
  current = with_its_programs(std::move(current));
  // The kept version would write to the stores that the operator is leaving.
  if (current || !backup::move_targets(data).empty() || !backup::confirmed_changes(data).empty()) return current;
  Result<DevSettings> former =
      kept ? with_its_programs(settings_of_version(kept->version, options, inherited)) : fail(kept.error());
  if (former && valid && !has_same_access(former->project, *valid))
    former = fail(Error::failed_precondition("it has other routes, guards, policies or open ports"));
  if (!former) {
    return fail(Error::make(current.error().code(), "{}\nThe last good version cannot serve instead: {}",
                            current.error().message(), former.error().message()));
  }
  former->stands_in_because = current.error().message();
  return former;
}

Task<DevSettings> LastGood::settings(std::string reason) const {
  if (kept_.empty()) co_return Error::not_found("no version has been kept");
  DevSettings former = co_await blocking([text = kept_, applied = supervisor_.settings()] {
    return settings_of_version(text, applied->options, applied->inherited);
  });
  former.stands_in_because = std::move(reason);
  co_return former;
}

Task<> LastGood::follow() {
  std::shared_ptr<const DevSettings> applied = supervisor_.settings();
  if (!applied->options.is_production || applied == applied_) co_return;
  if (applied_ == nullptr) {
    KeptProject kept =
        (co_await blocking([&] { return read_kept_project(applied->data); }).result()).value_or(KeptProject());
    kept_ = stored_ = std::move(kept.version);
    working_ = std::move(kept.working);
  }
  if (applied->stands_in_because.empty()) {
    applied_text_ = co_await blocking([&] { return version_text_of(*applied); });
  } else {
    applied_text_ = kept_;
  }
  changed_.clear();
  // A version that cannot be read any more, as without one of its secret files, is replaced like a missing one.
  const Result<DevSettings> former = co_await settings("").result();
  if (!former) kept_.clear();
  const bool differs = former && applied_text_ != kept_;
  if (differs && !has_same_access(former->project, applied->project)) {
    kept_.clear();
    // Its replacement may fail, as on a full disk.
    co_await blocking([&] {
      std::error_code ignored;
      std::filesystem::remove(applied->data / backup::kLastGoodFile, ignored);
    });
  } else if (differs) {
    for (const ServiceChange& change : supervisor_.changes_for(*former)) changed_.insert(change.service);
  }
  applied_ = std::move(applied);
  well_since_ = steady_now();
}

// A service that fails although the change has left it alone has another trouble.
std::optional<std::string> LastGood::find_outage() const {
  const auto is_waiting = [this](const std::string& name) {
    const SupervisedService* service = supervisor_.find(name);
    return service != nullptr && service->is_held();
  };
  for (const std::string& name : changed_) {
    const SupervisedService* service = supervisor_.find(name);
    if (service == nullptr) continue;
    const ProjectService status = service->status(false);
    const auto is_old_and_serves = [](const auto& one) { return one->is_outdated && one->is_serving(); };
    const bool is_down = working_.contains(name) && !service->entry().once &&
                         std::ranges::none_of(service->instances(), is_old_and_serves);
    if (has_failed(status) && (is_down || std::ranges::any_of(working_, is_waiting)))
      return fmt::format("{} has failed with it ({})", name, status.reason);
  }
  return std::nullopt;
}

Task<std::optional<std::string>> LastGood::look() {
  const std::shared_ptr<const DevSettings> applied = supervisor_.settings();
  const std::filesystem::path file = applied->data / backup::kLastGoodFile;
  if (!applied->options.is_production) co_return std::nullopt;
  co_await follow();
  if (std::optional<std::string> outage = find_outage()) co_return outage;
  std::set<std::string> working;
  bool is_well = true;
  for (const ServiceEntry& entry : applied->project.services) {
    const SupervisedService& service = *supervisor_.find(entry.name);
    const bool is_proven = exists() && working_.contains(entry.name);
    if (works(service) || (is_proven && !changed_.contains(entry.name))) {
      working.insert(entry.name);
    } else if (is_proven) {
      is_well = false;
    }
  }
  if (!is_well) well_since_ = steady_now();
  const bool is_due = changed_.empty() || steady_now() - well_since_ >= kTimeToProveVersion;
  if (!is_due || (applied_text_ == kept_ && working == working_)) co_return std::nullopt;
  KeptProject record{stored_, working};
  if (applied_text_ != kept_) record.version = co_await blocking([&] { return text_of_version(*applied, false); });
  co_await blocking([&] { return disk::internal::replace_file(file, to_json(record)); });
  stored_ = std::move(record.version);
  kept_ = applied_text_;
  working_ = std::move(working);
  changed_.clear();
  co_return std::nullopt;
}

}  // namespace skerry::platform
