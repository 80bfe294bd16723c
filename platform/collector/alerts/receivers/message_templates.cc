// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/message_templates.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <vector>

#include "platform/collector/alerts/rules/rule_file.h"
#include "platform/collector/templates/template_time.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::collector::alerts {
namespace {

TemplateValue message_time(Timestamp time) {
  // Alerts from outside may have any year up to 9999, for which nanoseconds are too few.
  return {time == 0 ? kGoZeroTime : TemplateTime{time / 1000, time % 1000 * 1'000'000}};
}

/// The field of a record, or null.
const TemplateValue* field_in(const TemplateValue& value, std::string_view name) {
  const auto* record = value.as<TemplateValue::Record>();
  return record != nullptr && (*record)->contains(name) ? &(*record)->find(name)->second : nullptr;
}

// The pair with the alert's name comes first.
std::vector<TemplateValue> sorted_pairs(const Labels& labels) {
  std::vector<TemplateValue> pairs;
  for (const Label& label : labels) {
    pairs.insert(label.name == kAlertNameLabel ? pairs.begin() : pairs.end(),
                 record_value({{"Name", TemplateValue{label.name}}, {"Value", TemplateValue{label.value}}}));
  }
  return pairs;
}

std::optional<Result<TemplateValue>> call_list_method(const std::vector<TemplateValue>& list, std::string_view name) {
  const bool filters = name == "Firing" || name == "Resolved";
  if (!filters && name != "Names" && name != "Values") return std::nullopt;
  std::vector<TemplateValue> result;
  for (const TemplateValue& element : list) {
    const TemplateValue* field = field_in(element, filters ? "Status" : name.substr(0, name.size() - 1));
    if (field == nullptr) return std::nullopt;
    if (!filters) result.push_back(*field);
    if (filters && equals_ignoring_case(value_text(*field), name)) result.push_back(element);
  }
  return list_value(std::move(result));
}

std::optional<Result<TemplateValue>> call_message_method(const TemplateValue& value, std::string_view name,
                                                         std::span<const TemplateValue> arguments) {
  if (const auto* list = value.as<TemplateValue::List>(); list != nullptr && arguments.empty())
    return call_list_method(**list, name);
  const auto* map = value.as<TemplateValue::Map>();
  if (map == nullptr) return std::nullopt;
  if (name == "Remove" && arguments.size() == 1 && arguments[0].as<TemplateValue::List>() != nullptr) {
    Labels rest = **map;
    for (const TemplateValue& key : **arguments[0].as<TemplateValue::List>()) rest.set(value_text(key), "");
    return map_value(std::move(rest));
  }
  if (!arguments.empty()) return std::nullopt;
  if (name == "SortedPairs") return list_value(sorted_pairs(**map));
  return name == "Names" || name == "Values" ? call_list_method(sorted_pairs(**map), name) : std::nullopt;
}

Result<TemplateValue> join_texts(const TemplateCall& call) {
  std::string text;
  for (const TemplateValue& element : call.list(1)) {
    if (&element != call.list(1).data()) text += call.text(0);
    text += value_text(element);
    if (text.size() > call.max_bytes) break;
  }
  return TemplateValue{std::move(text)};
}

Result<TemplateValue> string_slice(const TemplateCall& call) {
  const auto is_string = [](const TemplateValue& one) { return one.as<std::string>() != nullptr; };
  if (!std::ranges::all_of(call.arguments, is_string)) return fail(Error::invalid_argument("expected strings"));
  return list_value({call.arguments.begin(), call.arguments.end()});
}

constexpr TemplateFunction kMessageFunctions[] = {
    {"join", "sl", join_texts},
    {"stringSlice", "*", string_slice},
    {"trimSpace", "s",
     [](const TemplateCall& call) -> Result<TemplateValue> {
       return TemplateValue{std::string(trim(call.text(0), " \t\r\n"))};
     }},
    {"date", "st",
     [](const TemplateCall& call) -> Result<TemplateValue> {
       return TemplateValue{go_time_text(call.time(1), call.text(0))};
     }},
    {"tz", "st", [](const TemplateCall& call) { return time_in_zone(call.time(1), call.text(0)); }},
    {"now", "", [](const TemplateCall& call) -> Result<TemplateValue> { return message_time(call.environment.time); }},
    {"since", "t",
     [](const TemplateCall& call) {
       return *call_time_method(message_time(call.environment.time), "Sub", call.arguments);
     }},
};

constexpr TemplateDialect kMessageDialect{.functions = kMessageFunctions,
                                          .call_method = call_message_method,
                                          .max_bytes = kMaxMessageBytes,
                                          .max_steps = kMaxMessageSteps,
                                          .cuts_output = true};

Result<> check_calls(const TemplateTree& tree, const TemplateTree& library) {
  for (const std::string& name : tree.calls) {
    if (tree.definitions.contains(name) || library.definitions.contains(name)) continue;
    return fail(Error::invalid_argument(
        "template \"{}\" is not defined; define it in a file of `templates`, or use .DefaultTitle or .DefaultText",
        name));
  }
  return {};
}

// A later definition replaces an earlier one.
Result<std::shared_ptr<const TemplateTree>> read_template_files(const std::vector<FilePath>& patterns) {
  TemplateTree library;
  for (const FilePath& pattern : patterns) {
    const Result<std::vector<std::string>> paths = match_rule_files(pattern.value);
    if (!paths) return fail(paths.error());
    for (const std::string& path : *paths) {
      Result<std::string> text = read_file(path, config::kMaxYamlBytes);
      if (!text) return fail(std::move(text));
      text = decode_saved_text(*text);
      Result<TemplateTree> tree = text ? parse_template(*text, kMessageDialect) : fail(text.error());
      if (!tree) return fail(std::move(tree).error().annotate(path));
      for (auto& [name, nodes] : tree->definitions) library.definitions[name] = std::move(nodes);
      library.calls.merge(tree->calls);
    }
  }
  if (Result<> complete = check_calls(library, library); !complete) return fail(std::move(complete));
  return std::make_shared<const TemplateTree>(std::move(library));
}

/// Collects the wordings of all destinations, and the first error.
struct WordingReader {
  std::shared_ptr<const TemplateTree> library;
  Result<Wordings> all = Wordings();

  template <class Settings>
  void add(const std::string& receiver, std::string_view kind, std::string_view title_key,
           const std::vector<Settings>& entries) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const auto read = [&](std::string_view key, const std::string& text) -> std::optional<MessageTemplate> {
        // As in Alertmanager, a file can replace the default of all receivers.
        const std::string usual = fmt::format("{}.default.{}", kind, key);
        if (text.empty() && !library->definitions.contains(usual)) return std::nullopt;
        Result<TemplateTree> tree =
            parse_template(text.empty() ? "{{template \"" + usual + "\" .}}" : text, kMessageDialect);
        Result<> valid = tree ? check_calls(*tree, *library) : fail(tree.error());
        if (valid) return MessageTemplate{std::make_shared<const TemplateTree>(*std::move(tree)), library};
        if (all)
          all = fail(
              std::move(valid).error().annotate(fmt::format("receiver {}, {}_configs[{}].{}", receiver, kind, i, key)));
        return std::nullopt;
      };
      const MessageSettings& message = entries[i].message;
      Wording wording{read(title_key, message.title), read("text", message.text), read("html", message.html)};
      if (all) (*all)[{receiver, fmt::format("{}[{}]", kind, i)}] = std::move(wording);
    }
  }
};

}  // namespace

Result<std::string> MessageTemplate::expand(TemplateValue data, TemplateEscape escape) const {
  return expand_template(*tree, kMessageDialect, {.dot = std::move(data), .escape = escape, .library = library.get()},
                         {.time = current_timestamp()});
}

Result<> check_message_template(std::string_view text) {
  Result<TemplateTree> tree = parse_template(text, kMessageDialect);
  return tree ? Result<>() : fail(std::move(tree).error().annotate("invalid template"));
}

Result<Wordings> read_wordings(const AlertSettings& settings) {
  Result<std::shared_ptr<const TemplateTree>> library = read_template_files(settings.templates);
  if (!library) return fail(std::move(library));
  WordingReader reader{*std::move(library)};
  for (const AlertReceiver& receiver : settings.receivers) {
    reader.add(receiver.name, "slack", "title", receiver.slack_configs);
    reader.add(receiver.name, "pagerduty", "description", receiver.pagerduty_configs);
    reader.add(receiver.name, "dingtalk", "title", receiver.dingtalk_configs);
    reader.add(receiver.name, "feishu", "title", receiver.feishu_configs);
    reader.add(receiver.name, "wecom", "title", receiver.wecom_configs);
    reader.add(receiver.name, "email", "subject", receiver.email_configs);
  }
  return std::move(reader.all);
}

TemplateValue message_data(const Notification& notification, std::string title, std::string text) {
  const auto status = [](bool is_firing) { return TemplateValue{std::string(is_firing ? "firing" : "resolved")}; };
  std::vector<TemplateValue> alerts;
  for (const SharedAlert& alert : notification.alerts) {
    alerts.push_back(record_value(
        {{"Status", status(alert->is_firing())},
         {"Labels", map_value(alert->labels)},
         {"Annotations", map_value(with_context_annotations(alert->annotations, notification.context(alerts.size())))},
         {"StartsAt", message_time(alert->starts_at)},
         {"EndsAt", message_time(alert->resolved_at)},
         {"GeneratorURL", TemplateValue{alert->generator_url}},
         {"Fingerprint", TemplateValue{fingerprint_of(alert->labels)}}}));
  }
  return record_value({{"Receiver", TemplateValue{notification.receiver}},
                       {"Status", status(notification.is_firing())},
                       {"Alerts", list_value(std::move(alerts))},
                       {"GroupLabels", map_value(notification.group_labels)},
                       {"CommonLabels", map_value(notification.common(&Alert::labels))},
                       {"CommonAnnotations", map_value(notification.common(&Alert::annotations))},
                       {"ExternalURL", TemplateValue{notification.external_url}},
                       {"DefaultTitle", TemplateValue{std::move(title)}},
                       {"DefaultText", TemplateValue{std::move(text)}}});
}

}  // namespace skerry::platform::collector::alerts
