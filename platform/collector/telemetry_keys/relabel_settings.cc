// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/relabel_settings.h"

#include <re2/re2.h>

#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"

namespace skerry::platform::collector {

Result<std::shared_ptr<const re2::RE2>> RelabelRule::compile() const {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_dot_nl(true);
  auto compiled = std::make_shared<const re2::RE2>(regex, options);
  if (compiled->ok()) return compiled;
  return fail(invalid_field("regex", "invalid regular expression: " + compiled->error()));
}

void RelabelRule::declare(Fields& fields) {
  fields.name("relabel_config");
  for (const std::string_view key : {"target_label", "replacement"}) {
    const SettingValue written = fields.lookup(key).with(References::kVerbatim);
    if (written.is_text() && re2::RE2::PartialMatch(written.text(), R"((^|[^$])\$\{\d+\})")) {
      written.refuse("in this file, ${...} is an environment variable; write a group as $1 or $${1}");
    }
  }
  fields.add("action", action, "What the rule does.");
  fields.add("source_labels", source_labels, "The labels whose values are joined and compared with `regex`.");
  fields.add("separator", separator, "What joins these values.");
  fields.add("regex", regex, "A regular expression that must match the whole text.");
  fields.add("target_label", target_label, "The label that is written, or compared.");
  fields.add("replacement", replacement, "The new value or name, in which `$1` is the first group of `regex`.");
  fields.add("modulus", modulus, "For `hashmod`: the number of different results.");
}

Result<> RelabelRule::validate() const {
  using enum RelabelAction;
  const RelabelRule usual;
  const bool is_for_names = action == kLabeldrop || action == kLabelkeep;
  const bool is_comparison = action == kKeepequal || action == kDropequal;
  const bool is_case_change = action == kLowercase || action == kUppercase;
  FailedChecks failed;
  if (const auto compiled = compile(); !compiled) failed.check(fail(compiled.error()));
  if (target_label.empty() && (action == kReplace || action == kHashmod || is_comparison || is_case_change)) {
    failed.refuse("target_label", "this action needs it");
  }
  if (action == kHashmod && modulus == 0) failed.refuse("modulus", "expected at least 1");
  const auto unused = [&](std::string_view key, bool is_mistake) {
    if (is_mistake) failed.refuse(key, "this action does not use it; remove it");
  };
  unused("source_labels", is_for_names && !source_labels.empty());
  unused("target_label", is_for_names && !target_label.empty());
  unused("regex", is_comparison && regex != usual.regex);
  unused("separator", (is_for_names || is_comparison) && separator != usual.separator);
  unused("modulus", (is_for_names || is_comparison) && modulus != 0);
  unused("replacement", (is_for_names || is_comparison || is_case_change) && replacement != usual.replacement);
  return failed.result();
}

}  // namespace skerry::platform::collector
