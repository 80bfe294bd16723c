// SPDX-License-Identifier: Apache-2.0
//
// The response of GET /api/alerts, from Alertmanager's alerts, Prometheus's rules and the series ALERTS. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/notified_alert.h"
#include "platform/dashboard/overview/metric_query.h"
#include "skerry/base/json.h"

namespace skerry::platform::dashboard {

struct RuleAlert {
  AlertLabels labels;
  AlertLabels annotations = {};
  std::string state = {};
  std::string activeAt = {};
};
BOOST_DESCRIBE_STRUCT(RuleAlert, (), (labels, annotations, state, activeAt))

/// A rule of /api/v1/rules. Its labels and annotations are templates.
struct AlertingRule {
  std::string name;
  std::string query = {};
  std::string language = {};
  AlertLabels labels = {};
  AlertLabels annotations = {};
  std::string lastError = {};
  std::vector<RuleAlert> alerts = {};
};
BOOST_DESCRIBE_STRUCT(AlertingRule, (), (name, query, language, labels, annotations, lastError, alerts))

/// What a rule compares with a number, and that number.
struct AlertChart {
  std::string query;
  std::optional<double> threshold = {};
};
BOOST_DESCRIBE_STRUCT(AlertChart, (), (query, threshold))

struct ListedAlert {
  /// The fingerprint of its labels, so every episode of an alert has the same.
  std::string id;
  std::string name = {};
  /// A state of NotifiedAlert, "pending" or "resolved".
  std::string state = {};
  std::string service = {};
  std::string since = {};
  std::optional<std::string> until = {};
  AlertLabels labels = {};
  AlertLabels annotations = {};
  /// The IDs of silences and of alerts, and the names of time intervals.
  std::vector<std::string> silenced_by = {};
  std::vector<std::string> inhibited_by = {};
  std::vector<std::string> muted_by = {};
  /// The rule's expression, or empty for an alert that was posted.
  std::string query = {};
  std::optional<AlertChart> chart = {};
};
BOOST_DESCRIBE_STRUCT(ListedAlert, (),
                      (id, name, state, service, since, until, labels, annotations, silenced_by, inhibited_by, muted_by,
                       query, chart))

struct AlertFacts {
  std::vector<NotifiedAlert> notified = {};
  std::vector<AlertingRule> rules = {};
  /// When each alert has fired, at the times of `steps`.
  std::vector<MetricSeries> history = {};
  MetricRange steps = {};
};

/// Firing, then suppressed, pending and resolved ones; newest first among equals.
std::vector<ListedAlert> alerts_of(const AlertFacts& facts);

AlertChart chart_of_rule(std::string_view expression);

}  // namespace skerry::platform::dashboard
