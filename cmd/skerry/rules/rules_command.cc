// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/rules/rules_command.h"

#include <cstdio>

#include "platform/collector/rule_tools.h"
#include "platform/project/project_file.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

int rules_failure(const Error& error) {
  print_to(stderr, "{}\n", error.message());
  return 1;
}

}  // namespace

int print_rules(const std::string& project_file) {
  const Result<platform::ProjectFile> project =
      platform::read_project_file(project_file, platform::ProjectUse::kCollector);
  if (!project) return rules_failure(project.error());
  return print_to(stdout, "{}", platform::collector::generated_rule_file(project->telemetry.alerts)) ? 0 : 1;
}

int check_rules(const RulesOptions& options) {
  using platform::collector::RuleFile;
  std::vector<RuleFile> files;
  for (const std::string& path : options.files) files.push_back({path, options.are_for_logs});
  if (const std::string& project_file = options.project_file; !project_file.empty()) {
    const Result<platform::ProjectFile> project =
        platform::read_project_file(project_file, platform::ProjectUse::kCollector);
    if (!project) return rules_failure(project.error());
    const Result<> worded = platform::collector::check_message_templates(project->telemetry.alerts);
    if (!worded) return rules_failure(worded.error());
    const Result<std::vector<RuleFile>> named = platform::collector::list_rule_files(project->telemetry.alerts);
    if (!named) return rules_failure(named.error());
    print_to(stdout, "{}: valid\n", project_file);
    files.insert(files.end(), named->begin(), named->end());
  }
  int exit_code = 0;
  for (const RuleFile& file : files) {
    const Result<std::size_t> count = platform::collector::check_rule_file(file);
    if (!count) exit_code = rules_failure(count.error());
    if (count) print_to(stdout, "{}: {} {}\n", file.path, *count, *count == 1 ? "rule" : "rules");
  }
  return exit_code;
}

int test_rules(const std::vector<std::string>& files) {
  int exit_code = 0;
  for (const std::string& file : files) {
    const Result<std::vector<std::string>> failures = platform::collector::run_rule_test_file(file);
    if (!failures) {
      exit_code = rules_failure(failures.error());
      continue;
    }
    print_to(stdout, "{}: {}\n", file, failures->empty() ? "passed" : "FAILED");
    for (const std::string& failure : *failures) print_to(stdout, "{}\n", failure);
    if (!failures->empty()) exit_code = 1;
  }
  return exit_code;
}

}  // namespace skerry::cmd
