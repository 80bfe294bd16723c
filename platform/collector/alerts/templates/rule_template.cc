// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/templates/rule_template.h"

#include <utility>

#include "platform/collector/templates/template_expansion.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr TemplateDialect kRuleDialect;

}  // namespace

Result<RuleTemplate> RuleTemplate::parse(std::string text) {
  RuleTemplate parsed;
  if (text.contains("{{")) {
    Result<TemplateTree> tree =
        parse_template(text, kRuleDialect, {"$labels", "$externalLabels", "$externalURL", "$value"});
    if (!tree) return fail(std::move(tree).error().annotate("invalid template"));
    parsed.tree_ = std::make_shared<const TemplateTree>(*std::move(tree));
  }
  parsed.text_ = std::move(text);
  return parsed;
}

Result<std::string> RuleTemplate::expand(const TemplateData& data, const TemplateEnvironment& environment) const {
  if (tree_ == nullptr) return text_;
  const TemplateValue labels = map_value(data.labels);
  const TemplateValue external_labels = map_value(data.external_labels);
  const TemplateValue url{environment.external_url};
  const TemplateValue value{data.value};
  return expand_template(
      *tree_, kRuleDialect,
      {record_value({{"Labels", labels}, {"ExternalLabels", external_labels}, {"ExternalURL", url}, {"Value", value}}),
       {{"$labels", labels}, {"$externalLabels", external_labels}, {"$externalURL", url}, {"$value", value}}},
      environment);
}

}  // namespace skerry::platform::collector::alerts
