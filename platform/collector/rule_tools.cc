// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/rule_tools.h"

#include <algorithm>
#include <filesystem>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/receivers/message_templates.h"
#include "platform/collector/alerts/rules/generated_rules.h"
#include "platform/collector/alerts/rules/rule_file.h"
#include "platform/collector/alerts/rules/rule_unit_tests.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::collector {

std::string generated_rule_file(const AlertSettings& settings) { return alerts::generate_rules(settings); }

Result<std::vector<RuleFile>> list_rule_files(const AlertSettings& settings) {
  std::vector<RuleFile> all;
  for (const bool is_for_logs : {true, false}) {
    for (const FilePath& pattern : is_for_logs ? settings.log_rule_files : settings.rule_files) {
      const Result<std::vector<std::string>> paths = alerts::match_rule_files(pattern.value);
      if (!paths) return fail(paths.error());
      for (const std::string& path : *paths) {
        if (std::ranges::count(all, path, &RuleFile::path) == 0) all.push_back({path, is_for_logs});
      }
    }
  }
  return all;
}

Result<> check_message_templates(const AlertSettings& settings) {
  const auto wordings = alerts::read_wordings(settings);
  return wordings ? Result<>() : fail(wordings.error());
}

Result<std::size_t> check_rule_file(const RuleFile& file) {
  const Result<std::vector<alerts::RuleGroupDefinition>> groups = alerts::read_rule_file(
      file.path, file.is_for_logs ? alerts::RuleLanguage::kLogql : alerts::RuleLanguage::kPromql);
  if (!groups) return fail(groups.error());
  std::size_t count = 0;
  for (const alerts::RuleGroupDefinition& group : *groups) count += group.rules.size();
  return count;
}

Result<std::vector<std::string>> run_rule_test_file(const std::string& path) {
  const Result<std::string> text = read_file(path, config::kMaxYamlBytes);
  if (!text) return fail(text.error());
  auto failures = alerts::run_rule_unit_tests(*text, std::filesystem::path(path).parent_path());
  if (!failures) return fail(std::move(failures).error().annotate(path));
  return failures;
}

Result<std::vector<SilenceMatcher>> parse_silence_matchers(const std::vector<std::string>& texts) {
  const Result<std::vector<Matcher>> matchers = alerts::parse_alert_matchers(texts);
  if (!matchers) return fail(matchers.error());
  std::vector<SilenceMatcher> all;
  for (const Matcher& matcher : *matchers) {
    const Matcher::Type type = matcher.type();
    all.push_back({matcher.name(), matcher.value(), type == Matcher::Type::kRegex || type == Matcher::Type::kNotRegex,
                   type == Matcher::Type::kEqual || type == Matcher::Type::kRegex});
  }
  return all;
}

}  // namespace skerry::platform::collector
