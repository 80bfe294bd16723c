// SPDX-License-Identifier: Apache-2.0
#include "platform/check/program_check.h"

#include <algorithm>
#include <filesystem>

#include "platform/project/supervision.h"
#include "platform/settings/expanded_values.h"
#include "platform/supervisor/launch_plan.h"
#include "platform/supervisor/program_marks.h"
#include "platform/supervisor/side_run.h"
#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/net/internal/service_tls_client.h"
#include "skerry/sql/internal/sqlite_path.h"
#include "skerry/sql/options.h"

namespace skerry::platform {
namespace {

Task<> check_program(const DevSettings* settings, const ServiceEntry* service, std::vector<std::string>* warnings) {
  const ProjectFile& project = settings->project;
  // The program only needs to see that it would have these.
  Endpoints unreachable;
  unreachable.etcd = "http://etcd.invalid:2379";
  unreachable.kafka = "kafka.invalid:9092";
  LaunchPlan plan = in_slot(co_await plan_launch(*settings, *service, unreachable), 0);
  // No collector runs, so these have no address.
  std::erase_if(plan.instance.program.environment, [](const auto& one) { return one.first.starts_with("OTEL_"); });
  const ProgramMarks marks = co_await read_program_marks(plan.instance.program.program);
  if (!marks.describes_itself)
    co_return warnings->push_back(service->name + " was not checked, because its program has no --describe");
  SideRuns runs(nullptr);
  const auto timeout = supervision_of(project, *service).start_timeout.value_or(settings->start_timeout);
  const skerry::internal::ProgramDescription own = co_await runs.describe(plan.instance.program, timeout);
  if (own.name != service->own_name())
    warnings->push_back(fmt::format("the program of {} calls itself {}", service->name, own.name));
  for (const std::string& target : own.calls) {
    if (net::internal::is_service_name(target) &&
        std::ranges::count(project.services, target, &ServiceEntry::name) == 0)
      warnings->push_back(fmt::format("{} calls {}, which is not in this project", service->name, target));
  }
  if (!own.error.empty()) co_await Error::failed_precondition("it would not start: {}", own.error);
  const Environment& given = plan.instance.program.environment;
  const std::string database =
      variable_in(given.contains("SKERRY_DATABASE") ? given : settings->inherited, "SKERRY_DATABASE");
  if (own.database && sql::engine_of(database) == sql::Engine::kSqlite) {
    const Result<std::string> path = sql::internal::sqlite_path(database);
    if (!path) co_await Error::failed_precondition("SKERRY_DATABASE: {}", path.error().message());
  }
  if (own.slot && service->slots == 0)
    co_await Error::failed_precondition("its program asks for a slot; add the key `slots`");
}

}  // namespace

ProgramFindings check_programs(const ProjectFile& project, const std::string& project_file) {
  DevOptions options;
  options.project_file = project_file;
  Result<DevSettings> settings = combine_settings(project, options, this_environment());
  if (!settings) return {.mistakes = {settings.error().message()}, .warnings = {}};
  const disk::TemporaryDirectory data;
  settings->data = data.path();
  // Only a running platform issues the certificates.
  settings->project.mtls.reset();
  ProgramFindings found;
  Runtime runtime({.workers = 1});
  for (const ServiceEntry& service : settings->project.services) {
    if (!service.command.empty()) continue;
    const Result<> checked = runtime.run([&] { return check_program(&*settings, &service, &found.warnings); });
    if (!checked) found.mistakes.push_back(service.name + ": " + checked.error().message());
  }
  hide_expanded_values(project.source, std::filesystem::absolute(project_file).parent_path(), found.mistakes);
  return found;
}

}  // namespace skerry::platform
