// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/api/rules_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/http/routes.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector::alerts {
namespace {

double seconds_of(std::chrono::duration<double> duration) { return duration.count(); }

void write_active_alert(JsonWriter& json, const Labels& labels, const ActiveAlert& alert, const AlertContext* context) {
  write_labels(json.begin_object(), "labels", labels);
  write_labels(json, "annotations", alert.annotations);
  json.key("state").value(alert.fired_at ? "firing" : "pending").key("activeAt").value(rfc3339(alert.active_at));
  if (alert.keep_firing_since) json.key("keepFiringSince").value(rfc3339(*alert.keep_firing_since));
  json.key("value").value(promql::format_float(alert.value));
  if (context != nullptr) json.key("context").raw(context_json(*context));
  json.end_object();
}

void write_templates(JsonWriter& json, std::string_view key, const RuleTemplates& templates) {
  json.key(key).begin_object();
  for (const auto& [name, value] : templates) json.key(name).value(value.text());
  json.end_object();
}

void write_rule(JsonWriter& json, const RuleState& state, bool with_alerts) {
  const Rule& rule = state.rule;
  json.begin_object().key("type").value(rule.is_alert ? "alerting" : "recording").key("name").value(rule.name);
  json.key("query").value(rule.query_text());
  if (rule.log_query != nullptr) json.key("language").value("logql");
  write_templates(json, "labels", rule.labels);
  json.key("health").value(!state.evaluated_at ? "unknown" : state.error.empty() ? "ok" : "err");
  if (!state.error.empty()) json.key("lastError").value(state.error);
  json.key("evaluationTime").value(state.evaluation_time.count());
  json.key("lastEvaluation").value(rfc3339(state.evaluated_at.value_or(0)));
  if (rule.is_alert) {
    const bool firing =
        std::ranges::any_of(state.alerts, [](const auto& entry) { return entry.second.fired_at.has_value(); });
    json.key("state").value(firing ? "firing" : state.alerts.empty() ? "inactive" : "pending");
    json.key("duration")
        .value(seconds_of(rule.pending_for))
        .key("keepFiringFor")
        .value(seconds_of(rule.keep_firing_for));
    write_templates(json, "annotations", rule.annotations);
    json.key("alerts").begin_array();
    for (const auto& [labels, alert] : state.alerts) {
      if (with_alerts) write_active_alert(json, labels, alert, nullptr);
    }
    json.end_array();
  }
  json.end_object();
}

void write_rule_group(JsonWriter& json, const RuleGroupStatus& group, const http::Query& query) {
  const auto selects = [&](std::string_view parameter, std::string_view value) {
    const std::vector<std::string_view> wanted = query.get_all(parameter);
    return wanted.empty() || std::ranges::find(wanted, value) != wanted.end();
  };
  if (!selects("file[]", group.file) || !selects("rule_group[]", group.name)) return;
  std::vector<const RuleState*> selected;
  double seconds = 0;
  for (const RuleState& state : group.rules) {
    seconds += state.evaluation_time.count();
    const bool has_type =
        query.get("type").value_or("").empty() || selects("type", state.rule.is_alert ? "alert" : "record");
    if (has_type && selects("rule_name[]", state.rule.name)) selected.push_back(&state);
  }
  if (selected.empty()) return;
  json.begin_object().key("name").value(group.name).key("file").value(group.file);
  json.key("interval").value(seconds_of(group.interval)).key("limit").value(group.limit);
  json.key("evaluationTime").value(seconds);
  json.key("lastEvaluation").value(rfc3339(selected.front()->evaluated_at.value_or(0))).key("rules").begin_array();
  for (const RuleState* state : selected) write_rule(json, *state, query.get("exclude_alerts") != "true");
  json.end_array().end_object();
}

http::Response bad_data(std::string_view problem) {
  JsonWriter json;
  json.begin_object().key("status").value("error").key("errorType").value("bad_data").key("error").value(problem);
  return http::json(std::move(json.end_object()).text(), 400);
}

}  // namespace

void RulesApi::add_routes(http::Routes& routes) const {
  routes.get("/api/v1/rules", [this](http::Request request) { return rules(std::move(request)); });
  routes.get("/api/v1/alerts", [this](http::Request) { return alerts(); });
}

Task<http::Response> RulesApi::rules(http::Request request) const {
  const Result<http::Query> query = http::Query::parse(request.query());
  if (!query) co_return bad_data(query.error().message());
  if (const std::string_view type = query->get("type").value_or("");
      !type.empty() && type != "alert" && type != "record") {
    co_return bad_data("type: expected alert or record");
  }
  JsonWriter json;
  json.begin_object().key("status").value("success").key("data").begin_object().key("groups").begin_array();
  for (const auto& group : manager_.groups()) write_rule_group(json, *group, *query);
  json.end_array().end_object();
  if (const std::vector<std::string> errors = manager_.file_errors(); !errors.empty()) {
    json.key("warnings").begin_array();
    for (const std::string& error : errors) json.value(error);
    json.end_array();
  }
  co_return http::json(std::move(json.end_object()).text());
}

Task<http::Response> RulesApi::alerts() const {
  const auto groups = manager_.groups();
  std::vector<const std::pair<const Labels, ActiveAlert>*> active;
  std::vector<SharedAlert> firing;
  for (const auto& group : groups) {
    for (const RuleState& state : group->rules) {
      for (const auto& entry : state.alerts) {
        active.push_back(&entry);
        if (!entry.second.fired_at) continue;
        firing.push_back(
            std::make_shared<const Alert>(Alert{.labels = entry.first, .starts_at = *entry.second.fired_at}));
      }
    }
  }
  const auto contexts = co_await contexts_.of(std::move(firing), kMaxSearchesPerRequest);
  auto context = contexts.begin();
  JsonWriter json;
  json.begin_object().key("status").value("success").key("data").begin_object().key("alerts").begin_array();
  for (const auto* entry : active) {
    write_active_alert(json, entry->first, entry->second, entry->second.fired_at ? (context++)->get() : nullptr);
  }
  co_return http::json(std::move(json.end_array().end_object().end_object()).text());
}

}  // namespace skerry::platform::collector::alerts
