// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_file.h"

#include <fmt/format.h>
#include <glob.h>

#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "platform/collector/alerts/prometheus_values.h"
#include "platform/collector/logs/loki/logql.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::collector::alerts {
namespace {

void read_templates(const SettingValue& mapping, RuleTemplates& templates) {
  for (const std::string& name : mapping.keys()) {
    const SettingValue field = mapping[name];
    if (name.empty() || name == kMetricNameLabel) field.refuse("this name is not allowed");
    if (auto parsed = field.take(RuleTemplate::parse(field.text()))) templates.insert_or_assign(name, *parsed);
  }
}

// Returns a rule that has only its query.
std::optional<Rule> read_rule_query(const SettingValue& field, RuleLanguage language) {
  const std::string text = field.required_text();
  if (language == RuleLanguage::kPromql) {
    Result<promql::Expression> expression = promql::Expression::parse(text);
    if (expression) return Rule{.name = {}, .expression = *std::move(expression)};
    const bool is_logql = !parse_logql(text).value_or(Logql()).ranges.empty();
    field.refuse(expression.error().message() + (is_logql ? "; this is LogQL, so list the file under "
                                                            "telemetry.alerts.log_rule_files, or check it with --logs"
                                                          : ""));
    return std::nullopt;
  }
  std::optional<Logql> query = field.take(parse_logql(text));
  if (query && !query->expression) field.refuse("expected a metric query, such as count_over_time({...}[5m]) > 0");
  if (!query || !query->expression) return std::nullopt;
  return Rule{.name = {},
              .expression = *query->expression,
              .log_query = std::make_shared<const Logql>(*query),
              .log_query_text = text};
}

std::optional<Rule> read_rule(const SettingValue& field, const RuleTemplates& group_labels, RuleLanguage language) {
  field.expect_keys({"alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations"});
  const bool is_alert = field["alert"].is_set();
  if (is_alert == field["record"].is_set()) field.refuse("expected either `alert` or `record`");
  std::string name = field[is_alert ? "alert" : "record"].required_text();
  if (!is_alert && name.find_first_of("{} ") != std::string::npos) {
    field["record"].refuse("expected a metric name; put labels under `labels`");
  }
  for (const std::string_view key : {"for", "keep_firing_for", "annotations"}) {
    if (!is_alert && field[key].is_set()) field[key].refuse("only alerting rules have this field");
  }
  std::optional<Rule> rule = read_rule_query(field["expr"], language);
  if (!rule) return std::nullopt;
  rule->name = std::move(name);
  rule->is_alert = is_alert;
  rule->pending_for = read_duration(field["for"]);
  rule->keep_firing_for = read_duration(field["keep_firing_for"]);
  rule->labels = group_labels;
  read_templates(field["labels"], rule->labels);
  read_templates(field["annotations"], rule->annotations);
  return rule;
}

RuleGroupDefinition read_rule_group(const SettingValue& field, RuleLanguage language) {
  field.expect_keys({"name", "interval", "query_offset", "limit", "labels", "rules"});
  RuleGroupDefinition group{.name = field["name"].required_text(),
                            .interval = read_duration(field["interval"]),
                            .query_offset = read_duration(field["query_offset"])};
  const double limit = read_number(field["limit"]);
  if (limit >= 0 && limit < 1e15 && std::floor(limit) == limit) {
    group.limit = static_cast<std::size_t>(limit);
  } else {
    field["limit"].refuse("expected a whole number, or 0 for no limit");
  }
  RuleTemplates labels;
  read_templates(field["labels"], labels);
  for (const SettingValue& element : field["rules"].elements()) {
    if (std::optional<Rule> rule = read_rule(element, labels, language)) group.rules.push_back(*std::move(rule));
  }
  return group;
}

}  // namespace

Result<std::vector<RuleGroupDefinition>> parse_rule_file(std::string_view text, RuleLanguage language) {
  const Result<SettingsDocument> document = SettingsDocument::from_yaml(text);
  if (!document) return fail(document.error());
  const SettingValue root = document->root();
  if (root["spec"].is_set()) root["spec"].refuse("this is a Kubernetes resource; a rule file is the content of `spec`");
  // Loki's tools put a file's groups into a namespace, for which the path stands here.
  root.expect_keys(language == RuleLanguage::kLogql ? std::vector<std::string_view>{"groups", "namespace"}
                                                    : std::vector<std::string_view>{"groups"});
  std::vector<RuleGroupDefinition> groups;
  std::set<std::string> names;
  for (const SettingValue& field : root["groups"].elements()) {
    groups.push_back(read_rule_group(field, language));
    if (!names.insert(groups.back().name).second) field["name"].refuse("another group in this file has this name");
  }
  if (Result<> valid = document->check(); !valid) return fail(std::move(valid));
  return groups;
}

Result<std::vector<RuleGroupDefinition>> read_rule_file(const std::string& path, RuleLanguage language) {
  const Result<std::string> text = read_file(path, config::kMaxYamlBytes);
  if (!text) return fail(text.error());
  Result<std::vector<RuleGroupDefinition>> groups = parse_rule_file(*text, language);
  if (!groups) return fail(std::move(groups).error().annotate(path));
  return groups;
}

Result<std::vector<std::string>> match_rule_files(const std::string& pattern) {
  if (pattern.find_first_of("*?[") == std::string::npos) return std::vector<std::string>{pattern};
  glob_t found{};
  std::vector<std::string> paths;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): only the expansion of ~, which is off, is unsafe.
  const int status = ::glob(pattern.c_str(), 0, nullptr, &found);
  if (status == 0) paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  if (status != 0 && status != GLOB_NOMATCH) return fail(Error::unavailable("{}: cannot list the files", pattern));
  if (paths.size() > kMaxRuleFiles) {
    return fail(Error::resource_exhausted("{}: more than {} files match", pattern, kMaxRuleFiles));
  }
  return paths;
}

}  // namespace skerry::platform::collector::alerts
