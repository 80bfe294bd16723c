// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/order/order_mails.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/sql/upsert.h"
#include "skerry/telemetry/log.h"

namespace shop {

using skerry::Task;

namespace {

constexpr std::int64_t kMaxMailsPerBatch = 200;
constexpr std::chrono::milliseconds kMailPollInterval{500};

}  // namespace

Task<> OrderMails::relay(Queue queue) {
  for (;;) {
    const skerry::Result<std::int64_t> relayed = co_await relay_batch(queue).result();
    if (!relayed) skerry::log::warning("order mails are delayed", {{"error", relayed.error().to_string()}});
    if (relayed.value_or(0) < kMaxMailsPerBatch) co_await skerry::sleep(kMailPollInterval);
  }
}

Task<std::int64_t> OrderMails::relay_batch(Queue queue) {
  const std::vector<SendOrderMail> owed = co_await database_.query<SendOrderMail>(
      "select order_id, user_id, state, total_cents, reason from orders "
      "where state in ('completed', 'cancelled') and mailed <> state order by created_at_ms limit ?",
      kMaxMailsPerBatch);
  if (owed.empty()) co_return 0;
  std::vector<Task<std::string>> pushes;
  std::vector<skerry::sql::Statement> marks;
  for (const SendOrderMail& mail : owed) {
    pushes.push_back(queue.push(mail, {.id = mail.order_id + "-" + mail.state}));
    marks.push_back(
        {"update orders set mailed = ? where order_id = ?", skerry::sql::values(mail.state, mail.order_id)});
  }
  co_await skerry::all(std::move(pushes));
  co_await database_.batch(std::move(marks));
  co_return std::ssize(owed);
}

Task<> OrderMails::send(SendOrderMail mail) {
  const std::string body = mail.state == "completed"
                               ? fmt::format("Total: {}.{:02}", mail.total_cents / 100, mail.total_cents % 100)
                               : "Reason: " + mail.reason;
  co_await database_.execute(
      skerry::sql::upsert(database_,
                          "insert into sent_mails (order_id, subject, recipient, body) values (?, ?, ?, ?) "
                          "on conflict (order_id, subject) do nothing"),
      mail.order_id, "Your order is " + mail.state, mail.user_id + "@example.com", body);
}

Task<std::vector<SentMail>> OrderMails::sent(std::string order_id) {
  // Descending puts "completed" before "cancelled".
  co_return co_await database_.query<SentMail>(
      "select recipient, subject, body from sent_mails where order_id = ? order by subject desc", std::move(order_id));
}

}  // namespace shop
