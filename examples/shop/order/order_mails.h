// SPDX-License-Identifier: Apache-2.0
//
// OrderMails tells buyers through a work queue that their order is completed or cancelled. An order owes a mail while
// its column `mailed` differs from its final state, and the column changes only after the broker has stored the task.
// So no crash or broker outage loses a mail, and placing an order never waits for the broker.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "skerry/queue/queue.h"
#include "skerry/sql/database.h"

namespace shop {

struct SendOrderMail {
  std::string order_id;
  std::string user_id;
  std::string state;
  std::int64_t total_cents = 0;
  std::string reason;
};
BOOST_DESCRIBE_STRUCT(SendOrderMail, (), (order_id, user_id, state, total_cents, reason))

struct SentMail {
  std::string recipient;
  std::string subject;
  std::string body;
};
BOOST_DESCRIBE_STRUCT(SentMail, (), (recipient, subject, body))

/// Thread-safe. Several instances may share the database, which must outlive this object.
class OrderMails {
 public:
  using Queue = skerry::queue::Queue<SendOrderMail>;

  explicit OrderMails(skerry::sql::Database& database) : database_(database) {}

  /// Pushes a task for each mail that is owed, until cancelled.
  skerry::Task<> relay(Queue queue);
  /// The queue's handler. The table sent_mails stands in for a mail provider, and drops duplicates.
  skerry::Task<> send(SendOrderMail mail);
  skerry::Task<std::vector<SentMail>> sent(std::string order_id);

 private:
  /// Returns the number of mails.
  skerry::Task<std::int64_t> relay_batch(Queue queue);

  skerry::sql::Database& database_;
};

}  // namespace shop
