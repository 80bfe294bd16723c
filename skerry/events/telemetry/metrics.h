// SPDX-License-Identifier: Apache-2.0
//
// Event metrics. They use established names where possible: OpenTelemetry's messaging metrics in Prometheus notation,
// and the lag metric of the common Kafka exporters.
//
//   messaging_client_sent_messages_total      {messaging_destination_name}
//   messaging_client_consumed_messages_total  {messaging_destination_name, messaging_consumer_group_name}
//   messaging_process_duration_seconds        {the same two, error_type: empty for success}
//   kafka_consumergroup_lag                   {consumergroup, topic, partition}
//   skerry_events_handled_total               {topic, group, outcome}
//   skerry_events_retries_total               {topic, group}
//   skerry_events_dead_letters_total          {topic, group, reason}
//   skerry_events_gaps_total                  {topic, group}            skipped gaps
//   skerry_events_rewinds_total               {topic, group}
//   skerry_events_parked                      {topic, group, partition}
//   skerry_events_oldest_unhandled_seconds    {group}
//   skerry_events_queued_retries              {topic, group, partition}
//   skerry_events_paused                      {group}
//   skerry_events_missing                     {topic, group, partition}
//   skerry_events_scheduled, skerry_events_unsent_dead_letters
//   skerry_outbox_events, skerry_outbox_oldest_seconds, skerry_outbox_relayed_total, skerry_outbox_failures_total
//
// The outcome is handled, duplicate, stale, parked, dead, passed_over or replayed.
#pragma once

#include "skerry/telemetry/metrics.h"

namespace skerry::events::internal {

struct EventMetrics {
  explicit EventMetrics(telemetry::Metrics& metrics);

  telemetry::CounterFamily sent;
  telemetry::CounterFamily consumed;
  telemetry::HistogramFamily process_duration;
  telemetry::GaugeFamily lag;
  telemetry::CounterFamily handled;
  telemetry::CounterFamily retries;
  telemetry::CounterFamily dead_letters;
  telemetry::CounterFamily gaps;
  telemetry::CounterFamily rewinds;
  telemetry::GaugeFamily parked;
  telemetry::GaugeFamily oldest;
  telemetry::GaugeFamily queued_retries;
  telemetry::GaugeFamily paused;
  telemetry::GaugeFamily missing;
  telemetry::Gauge scheduled;
  telemetry::Gauge unsent_dead_letters;
  telemetry::Gauge outbox_events;
  telemetry::Gauge outbox_oldest;
  telemetry::Counter outbox_relayed;
  telemetry::Counter outbox_failures;
};

}  // namespace skerry::events::internal
