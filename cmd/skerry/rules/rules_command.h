// SPDX-License-Identifier: Apache-2.0
//
// `skerry rules print`, `check` and `test`. Each prints its results and returns the exit code.
#pragma once

#include <string>
#include <vector>

namespace skerry::cmd {

struct RulesOptions {
  std::string project_file;
  std::vector<std::string> files;
  /// Whether the expressions in `files` are LogQL.
  bool are_for_logs = false;
};

int print_rules(const std::string& project_file);
/// With a project file, also checks the rule files and message templates that it names.
int check_rules(const RulesOptions& options);
int test_rules(const std::vector<std::string>& files);

}  // namespace skerry::cmd
