// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/telemetry/metrics.h"

namespace skerry::events::internal {

EventMetrics::EventMetrics(telemetry::Metrics& metrics)
    : sent(
          metrics.counters("messaging_client_sent_messages_total", "Events published", {"messaging_destination_name"})),
      consumed(metrics.counters("messaging_client_consumed_messages_total", "Records received from Kafka",
                                {"messaging_destination_name", "messaging_consumer_group_name"})),
      process_duration(
          metrics.histograms("messaging_process_duration_seconds", "Duration of one attempt to handle an event",
                             {"messaging_destination_name", "messaging_consumer_group_name", "error_type"})),
      lag(metrics.gauges("kafka_consumergroup_lag", "Records of a partition that the group has not committed",
                         {"consumergroup", "topic", "partition"})),
      handled(metrics.counters("skerry_events_handled_total", "Records processed, by outcome",
                               {"topic", "group", "outcome"})),
      retries(metrics.counters("skerry_events_retries_total", "Failed handler attempts that are retried",
                               {"topic", "group"})),
      dead_letters(metrics.counters("skerry_events_dead_letters_total", "Records that became dead letters",
                                    {"topic", "group", "reason"})),
      gaps(metrics.counters("skerry_events_gaps_total", "Gaps in aggregate sequences that were skipped",
                            {"topic", "group"})),
      rewinds(metrics.counters("skerry_events_rewinds_total", "Times that the offsets of a partition went backwards",
                               {"topic", "group"})),
      parked(metrics.gauges("skerry_events_parked", "Events parked until their predecessors arrive",
                            {"topic", "group", "partition"})),
      oldest(metrics.gauges("skerry_events_oldest_unhandled_seconds",
                            "Age of the oldest received record that is not yet processed", {"group"})),
      queued_retries(metrics.gauges("skerry_events_queued_retries", "Events that wait in the retry queue",
                                    {"topic", "group", "partition"})),
      paused(metrics.gauges("skerry_events_paused", "1 while an operator has paused the consumer group", {"group"})),
      missing(metrics.gauges("skerry_events_missing", "Events that the database may lack: restored, or deleted unread",
                             {"topic", "group", "partition"})),
      scheduled(metrics.gauge("skerry_events_scheduled", "Scheduled events that are not yet published")),
      unsent_dead_letters(metrics.gauge("skerry_events_unsent_dead_letters",
                                        "Dead letters queued in the database because Kafka rejected them")),
      outbox_events(metrics.gauge("skerry_outbox_events", "Events in the outbox that Kafka has not acknowledged")),
      outbox_oldest(metrics.gauge("skerry_outbox_oldest_seconds", "Age of the oldest event in the outbox")),
      outbox_relayed(metrics.counter("skerry_outbox_relayed_total", "Events that Kafka has acknowledged")),
      outbox_failures(metrics.counter("skerry_outbox_failures_total", "Failed attempts to relay an outbox event")) {}

}  // namespace skerry::events::internal
