// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/event_tables.h"

#include "skerry/events/bus/dead_letter_writer.h"
#include "skerry/events/delayed/schedule.h"
#include "skerry/events/inbox.h"
#include "skerry/events/outbox/retry_requests.h"
#include "skerry/events/outbox/store.h"
#include "skerry/events/subscriber/attempts.h"
#include "skerry/events/subscriber/checkpoints.h"
#include "skerry/events/subscriber/database_check.h"
#include "skerry/events/subscriber/ordering_guard.h"
#include "skerry/events/subscriber/retry_queue.h"

namespace skerry::events::internal {

Task<bool> create_event_table(sql::Database& database, std::string table) {
  if (table == "skerry_outbox" || table == "skerry_outbox_lease") {
    OutboxStore store(database);
    co_await store.create_tables();
  } else if (table == "skerry_outbox_retry") {
    co_await create_retry_requests(database);
  } else if (table == "skerry_scheduled") {
    Schedule scheduled(database, {});
    co_await scheduled.create_tables();
  } else if (table == "skerry_inbox") {
    Inbox inbox(database);
    co_await inbox.create_tables();
  } else if (table == "skerry_ordering" || table == "skerry_parked" || table == "skerry_key_leases") {
    co_await OrderingGuard::create_tables(database);
  } else if (table == "skerry_attempts") {
    co_await Attempts::create_tables(database);
  } else if (table == "skerry_held_keys" || table == "skerry_held_events") {
    co_await HeldKeys::create_tables(database);
  } else if (table == "skerry_retries") {
    co_await RetryQueue::create_tables(database);
  } else if (table == "skerry_checkpoints") {
    co_await Checkpoints::create_tables(database);
  } else if (table == "skerry_identity") {
    (void)co_await DatabaseCheck::identify(database);
  } else if (table == "skerry_unsent_dead_letters") {
    co_await create_unsent_table(database);
  } else {
    co_return false;
  }
  co_return true;
}

}  // namespace skerry::events::internal
