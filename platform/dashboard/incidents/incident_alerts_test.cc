// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_alerts.h"

#include <gtest/gtest.h>

#include "platform/dashboard/incidents/incident_context.h"

namespace skerry::platform::dashboard {
namespace {

TEST(IncidentAlerts, the_labels_outlast_a_change_of_the_origin) {
  Incident incident{.id = "1-lag",
                    .key = "lag",
                    .severity = Severity::kError,
                    .title = "a\nb",
                    .origin = "order",
                    .service = "order",
                    .since = "2027-01-02T10:00:00.000Z",
                    .alert_service = "order"};
  const AlertStyle style{"https://ops.test", {{"site", "eu"}}};
  const IncidentAlert first = alert_of(incident, style, "2027-01-02T11:00:00.000Z");
  EXPECT_EQ(first.annotations.at("summary"), "a b");
  EXPECT_EQ(first.annotations.at("url"), "https://ops.test/#/incidents/1-lag");
  EXPECT_EQ(first.labels.at("site"), "eu");
  incident.service = incident.origin = "payment";
  incident.severity = Severity::kCritical;
  incident.until = "2027-01-02T10:05:00.000Z";
  const IncidentAlert last = alert_of(incident, style, "2027-01-02T11:00:00.000Z");
  EXPECT_EQ(last.labels, first.labels);
  EXPECT_EQ(last.endsAt, incident.until);
}

TEST(IncidentContext, names_the_changes_of_the_origin_first_and_none_that_came_later) {
  const Incident incident{.service = "payment", .victims = {"order"}, .since = "2027-01-02T10:00:00.000Z"};
  const std::vector<TimelineEntry> entries{
      {"2027-01-02T10:01:00.000Z", "release", "the repair", {"payment"}, "ada"},
      {"2027-01-02T10:00:50.000Z", "crash", "second crash", {"payment"}},
      {"2027-01-02T10:00:20.000Z", "crash", "first crash", {"payment"}},
      {"2027-01-02T09:59:00.000Z", "config", "of a victim", {"order"}},
      {"2027-01-02T09:58:00.000Z", "config", "of a stranger", {"search"}},
      {"2027-01-02T09:57:00.000Z", "scaling", "routine", {"payment"}},
      {"2027-01-02T09:55:00.000Z", "release", "the bad release", {"payment"}, "ada"}};
  std::vector<std::string> found;
  for (const TimelineEntry& entry : changes_before(incident, entries)) found.push_back(entry.what);
  EXPECT_EQ(found, (std::vector<std::string>{"second crash", "the bad release", "of a victim"}));
}

TEST(IncidentContext, takes_the_exception_from_a_stack_trace) {
  EXPECT_EQ(
      gist_of({.message = "Exception on /\nTraceback (most recent call last):\n  File \"a.py\"\nKeyError: 'id'\n"}),
      "KeyError: 'id'");
  EXPECT_EQ(
      gist_of({.message = "Traceback:\n  File \"a.py\"\n    connect()\nOperationalError: refused\n\tIs it running?"}),
      "OperationalError: refused");
  EXPECT_EQ(gist_of({.message = "a request failed\n  at a.js:1", .fields = {{"error", "locked"}}}),
            "a request failed: locked");
}

}  // namespace
}  // namespace skerry::platform::dashboard
