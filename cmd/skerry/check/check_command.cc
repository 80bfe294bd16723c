// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/check/check_command.h"

#include <cstdio>

#include "platform/check/program_check.h"
#include "platform/check/project_check.h"
#include "platform/settings/settings_document.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_check(const std::string& project_file, bool with_programs) {
  const Result<platform::ExaminedProject> examined = platform::check_project(project_file);
  if (!examined) {
    print_to(stderr, "{}\n", examined.error().message());
    return 2;
  }
  const auto& [project, mistakes] = *examined;
  for (const std::string& warning : project.warnings) print_to(stderr, "warning: {}\n", warning);
  if (mistakes.empty() && with_programs) {
    const platform::ProgramFindings found = platform::check_programs(project, project_file);
    for (const std::string& warning : found.warnings) print_to(stderr, "warning: {}\n", warning);
    for (const std::string& mistake : found.mistakes) print_to(stderr, "{}\n", mistake);
    if (!found.mistakes.empty()) return 2;
  }
  if (mistakes.empty()) return print_to(stdout, "{} is valid\n", project_file) ? 0 : 1;
  print_to(stderr, "{}\n{} has {}{} mistake{}\n", project.source.located_lines(mistakes), project_file,
           mistakes.size() < platform::kMaxMistakes ? "" : "at least ", mistakes.size(),
           mistakes.size() == 1 ? "" : "s");
  return 2;
}

}  // namespace skerry::cmd
