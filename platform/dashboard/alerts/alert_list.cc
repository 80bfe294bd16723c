// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/alerts/alert_list.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <set>
#include <tuple>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::dashboard {
namespace {

// As in Alertmanager: FNV-1a, with a separator that UTF-8 never contains.
std::string fingerprint(const AlertLabels& labels) {
  std::uint64_t hash = 14695981039346656037U;
  for (const auto& [name, value] : labels) {
    for (const char byte : fmt::format("{}{}{}{}", name, '\xff', value, '\xff')) {
      hash = (hash ^ static_cast<unsigned char>(byte)) * 1099511628211U;
    }
  }
  return fmt::format("{:016x}", hash);
}

std::string label_or_empty(const AlertLabels& labels, const std::string& name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

bool is_template(const std::string& text) { return text.contains("{{"); }

/// The rules by their names.
using RuleIndex = std::multimap<std::string_view, const AlertingRule*>;

const AlertingRule* rule_of(const RuleIndex& rules, const AlertLabels& labels) {
  const auto fits = [&](const auto& own) {
    return is_template(own.second) || label_or_empty(labels, own.first) == own.second;
  };
  for (auto [next, end] = rules.equal_range(label_or_empty(labels, "alertname")); next != end; ++next) {
    if (std::ranges::all_of(next->second->labels, fits)) return next->second;
  }
  return nullptr;
}

ListedAlert listed_alert(const AlertLabels& labels, std::string state, const AlertingRule* rule) {
  ListedAlert alert{.id = fingerprint(labels), .name = label_or_empty(labels, "alertname"), .state = std::move(state)};
  alert.labels = labels;
  for (const char* name : {"job", "service_name", "service"}) {
    if (const std::string value = label_or_empty(labels, name); !value.empty()) alert.service = value;
  }
  if (rule == nullptr) return alert;
  alert.query = rule->query;
  if (rule->language.empty()) alert.chart = chart_of_rule(rule->query);
  return alert;
}

ListedAlert listed_notified(const NotifiedAlert& given, const AlertingRule* rule) {
  ListedAlert alert = listed_alert(given.labels, given.state(), rule);
  alert.id = given.fingerprint;
  alert.since = given.startsAt;
  alert.annotations = given.annotations;
  alert.silenced_by = given.status.silencedBy;
  alert.inhibited_by = given.status.inhibitedBy;
  alert.muted_by = given.status.mutedBy;
  // The collector adds these for notifications. The API has the same evidence with links.
  for (const char* name : {"traces", "logs", "config_changes"}) {
    if (rule != nullptr && !rule->annotations.contains(name)) alert.annotations.erase(name);
  }
  return alert;
}

// `fires` says that the last episode is in the list already, if it reaches the end of the steps.
void add_episodes(std::vector<ListedAlert>& alerts, const MetricSeries& series, const MetricRange& steps,
                  const AlertingRule* rule, bool fires) {
  for (auto first = series.values.begin(); first != series.values.end();) {
    auto last = first->first;
    while (series.values.contains(last + steps.step)) last += steps.step;
    if (!fires || last + steps.step < steps.to) {
      ListedAlert& alert = alerts.emplace_back(listed_alert(series.labels, "resolved", rule));
      alert.since = format_time(first->first - steps.step);
      alert.until = format_time(last);
      if (rule != nullptr) alert.annotations = rule->annotations;
      std::erase_if(alert.annotations, [](const auto& entry) { return is_template(entry.second); });
    }
    first = series.values.upper_bound(last);
  }
}

/// The text with blanks in place of strings, comments and whatever is in brackets.
std::string outermost_of(std::string_view expression) {
  std::string outer(expression.size(), ' ');
  int depth = 0;
  for (std::size_t at = 0; at < expression.size(); ++at) {
    const char c = expression[at];
    if (c == '"' || c == '\'' || c == '`') {
      for (++at; at < expression.size() && expression[at] != c; ++at) at += expression[at] == '\\' && c != '`' ? 1 : 0;
    } else if (c == '#') {
      at = std::min(expression.find('\n', at), expression.size());
    } else if (std::string_view("([{").contains(c)) {
      ++depth;
    } else if (std::string_view(")]}").contains(c)) {
      --depth;
    } else if (depth == 0 && std::isspace(static_cast<unsigned char>(c)) == 0) {
      outer[at] = c;
    }
  }
  return lower_case(outer);
}

}  // namespace

AlertChart chart_of_rule(std::string_view expression) {
  const std::string outer = outermost_of(expression);
  const std::size_t end = std::min(outer.find(" and "), outer.find(" unless "));
  const std::string_view condition = std::string_view(outer).substr(0, end);
  const std::size_t sign = condition.find_last_of("<>");
  if (outer.contains(" or ") || sign == std::string_view::npos) return {std::string(expression)};
  const std::string_view limit = expression.substr(sign + 1, condition.size() - sign - 1);
  const std::optional<double> threshold = parse_number<double>(trim(limit, "= \t\r\n"));
  if (!threshold || !std::isfinite(*threshold)) return {std::string(expression)};
  return {std::string(trim(expression.substr(0, sign), " \t\r\n")), threshold};
}

std::vector<ListedAlert> alerts_of(const AlertFacts& facts) {
  RuleIndex rules;
  for (const AlertingRule& rule : facts.rules) rules.emplace(rule.name, &rule);
  std::vector<ListedAlert> alerts;
  alerts.reserve(facts.notified.size());
  for (const NotifiedAlert& given : facts.notified)
    alerts.push_back(listed_notified(given, rule_of(rules, given.labels)));
  // A notified alert may have external labels as well. It takes the id that it will have once it has ended.
  std::multimap<std::string, std::size_t> by_name;
  std::set<std::string> notified_ids;
  for (const ListedAlert& alert : alerts) {
    by_name.emplace(alert.name, by_name.size());
    notified_ids.insert(alert.id);
  }
  std::map<std::string, std::string> new_ids;
  const auto is_notified = [&](const AlertLabels& labels) {
    if (notified_ids.contains(fingerprint(labels))) return true;
    const auto [begin, end] = by_name.equal_range(label_or_empty(labels, "alertname"));
    // The one with the fewest further labels, because another alert of the rule may have more.
    const ListedAlert* found = nullptr;
    for (auto next = begin; next != end; ++next) {
      const ListedAlert& other = alerts[next->second];
      const bool is_closer = found == nullptr || other.labels.size() < found->labels.size();
      if (is_closer && std::ranges::includes(other.labels, labels)) found = &other;
    }
    if (found != nullptr) new_ids[found->id] = fingerprint(labels);
    return found != nullptr;
  };
  std::set<AlertLabels> firing;
  for (const AlertingRule& rule : facts.rules) {
    for (const RuleAlert& active : rule.alerts) {
      if (active.state == "firing") firing.insert(active.labels);
      if (active.state == "firing" && is_notified(active.labels)) continue;
      ListedAlert& alert = alerts.emplace_back(listed_alert(active.labels, active.state, &rule));
      alert.since = active.activeAt;
      alert.annotations = active.annotations;
    }
  }
  const auto rename = [&](std::string& id) {
    if (const auto found = new_ids.find(id); found != new_ids.end()) id = found->second;
  };
  for (ListedAlert& alert : alerts) {
    rename(alert.id);
    std::ranges::for_each(alert.inhibited_by, rename);
  }
  for (const MetricSeries& series : facts.history) {
    add_episodes(alerts, series, facts.steps, rule_of(rules, series.labels), firing.contains(series.labels));
  }
  const auto rank = [](const ListedAlert& alert) {
    return alert.state == "firing" ? 0 : alert.state == "pending" ? 2 : alert.state == "resolved" ? 3 : 1;
  };
  std::ranges::sort(alerts, [&](const ListedAlert& one, const ListedAlert& other) {
    return rank(one) != rank(other) ? rank(one) < rank(other)
                                    : std::tie(other.since, one.id) < std::tie(one.since, other.id);
  });
  return alerts;
}

}  // namespace skerry::platform::dashboard
