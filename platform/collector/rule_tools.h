// SPDX-License-Identifier: Apache-2.0
//
// Alerting for the command line: prints the generated rules, validates rule files, and runs promtool's unit test files.
// The functions that read files block.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "platform/collector/alert_settings.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Returns the rules for `settings.services` as a Prometheus rule file.
std::string generated_rule_file(const AlertSettings& settings);

struct RuleFile {
  std::string path;
  /// Whether its expressions are LogQL.
  bool is_for_logs = false;
};

/// Returns the files that `rule_files` and `log_rule_files` name at present.
Result<std::vector<RuleFile>> list_rule_files(const AlertSettings& settings);
/// Returns the number of rules in the file. An error names the file, the line and the cause.
Result<std::size_t> check_rule_file(const RuleFile& file);
/// Reads the files of `templates`, and checks that they define what the receivers use.
Result<> check_message_templates(const AlertSettings& settings);
/// Returns a description of each expectation in the file that is not met.
Result<std::vector<std::string>> run_rule_test_file(const std::string& path);

/// A matcher in the JSON of Alertmanager's API.
struct SilenceMatcher {
  std::string name;
  std::string value;
  bool isRegex = false;
  bool isEqual = true;
};
BOOST_DESCRIBE_STRUCT(SilenceMatcher, (), (name, value, isRegex, isEqual))

/// Parses matchers such as service=order. Fails with INVALID_ARGUMENT.
Result<std::vector<SilenceMatcher>> parse_silence_matchers(const std::vector<std::string>& texts);

}  // namespace skerry::platform::collector
