// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/risk/risk.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "events.pb.h"
#include "examples/shop/fields.h"
#include "examples/shop/order_span.h"
#include "examples/shop/service_database.h"
#include "examples/shop/topic_names.h"

#include "skerry/base/clock.h"
#include "skerry/events/service_bus.h"
#include "skerry/telemetry/span.h"

namespace shop {

using skerry::Error;
using skerry::Result;
using skerry::Service;
using skerry::Task;
using skerry::events::EventContext;
using skerry::sql::Transaction;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kSpendingWindow = std::chrono::hours(1);

constexpr const char* kReviews = R"(
  create table reviews (
    order_id     text primary key,
    user_id      text not null,
    amount_cents integer not null,
    paid_at_ms   integer not null,
    verdict      text not null check (verdict in ('approved', 'flagged')),
    reason       text default null,
    refunded     integer not null default 0
  ) strict, without rowid;
  create index reviews_by_user on reviews (user_id, paid_at_ms);
)";

struct Review {
  std::string order_id;
  std::string verdict;
  std::optional<std::string> reason;
};
BOOST_DESCRIBE_STRUCT(Review, (), (order_id, verdict, reason))

struct ReviewPath {
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(ReviewPath, (), (order_id))

Task<std::optional<Review>> find_review(skerry::sql::Executor& executor, std::string order_id) {
  return executor.one<Review>("select order_id, verdict, reason from reviews where order_id = ?", std::move(order_id));
}

// Goes by the times of the payments, because the service may see them late, and those of different orders in any order.
Task<std::optional<std::string>> find_reason(Transaction& tx, PaymentCharged payment, std::int64_t paid_at_ms,
                                             RiskConfig limits) {
  if (payment.amount_cents() > limits.max_payment_cents) co_return std::string(kAmountTooHigh);
  if (payment.user_id().empty()) co_return std::nullopt;
  const auto spent = co_await tx.one<std::int64_t>(
      "select coalesce(sum(amount_cents), 0) from reviews "
      "where user_id = ? and paid_at_ms > ? and paid_at_ms < ? and verdict = 'approved' and refunded = 0",
      payment.user_id(), paid_at_ms - kSpendingWindow.count(), paid_at_ms + kSpendingWindow.count());
  if (spent.value_or(0) + payment.amount_cents() > limits.max_hourly_cents) co_return std::string(kSpendingTooFast);
  co_return std::nullopt;
}

Task<> review(Service& app, RiskConfig limits, PaymentCharged payment, EventContext context, Transaction& tx) {
  co_await check_order_id(payment.order_id());
  co_await check_amount(payment.amount_cents());
  // A charge that the saga resends gets a second reply, which is a new event.
  const std::optional<Review> earlier = co_await find_review(tx, payment.order_id());
  if (earlier) co_return;
  skerry::telemetry::Span span = skerry::telemetry::Span::start("review payment");
  const auto paid_at = context.event().time.value_or(skerry::system_now());
  const std::int64_t paid_at_ms = std::chrono::floor<milliseconds>(paid_at.time_since_epoch()).count();
  const std::optional<std::string> reason = co_await find_reason(tx, payment, paid_at_ms, limits);
  const char* const verdict = reason ? "flagged" : "approved";
  span.set(kOrderIdAttribute, payment.order_id());
  span.set("risk.verdict", verdict);
  co_await tx.execute(
      "insert into reviews (order_id, user_id, amount_cents, paid_at_ms, verdict, reason) values (?, ?, ?, ?, ?, ?)",
      payment.order_id(), payment.user_id(), payment.amount_cents(), paid_at_ms, verdict, reason);
  if (!reason) co_return;
  PaymentFlagged flagged;
  flagged.set_order_id(payment.order_id());
  flagged.set_reason(*reason);
  co_await app.publish(tx, Topics().risk, flagged, payment.order_id());
}

Task<> note_refund(PaymentRefunded refund, Transaction& tx) {
  co_await tx.execute("update reviews set refunded = 1 where order_id = ?", refund.order_id());
}

Task<Review> get_review(skerry::sql::Database& database, std::string order_id) {
  std::optional<Review> found = co_await find_review(database, order_id);
  if (!found) co_return Error::not_found("no payment of order {} has been reviewed", order_id);
  co_return *std::move(found);
}

}  // namespace

Result<> RiskConfig::validate() const {
  for (const auto& [name, cents] :
       {std::pair("max_payment_cents", max_payment_cents), std::pair("max_hourly_cents", max_hourly_cents)}) {
    if (cents < 0 || cents > kMaxAmountCents) {
      return fail(skerry::invalid_field(name, fmt::format("expected 0 to {}", kMaxAmountCents)));
    }
  }
  return {};
}

void set_up_risk(Service& app) {
  const Topics topics;
  auto config = app.config<RiskConfig>({.group = "shop"});
  skerry::sql::Database& database = app.database(std::vector{migration(1, "reviews", kReviews)});
  app.events()->use_topics({topics.risk});
  const skerry::events::SubscribeOptions options{.unknown_type = skerry::events::UnknownType::kIgnore};
  app.subscribe<PaymentCharged>(
      topics.payment,
      [&app, config](PaymentCharged payment, EventContext context, Transaction& tx) {
        return review(app, *config.get(), std::move(payment), context, tx);
      },
      options);
  app.subscribe<PaymentRefunded>(
      topics.payment, [](PaymentRefunded refund, Transaction& tx) { return note_refund(std::move(refund), tx); },
      options);
  app.get("/api/reviews/{order_id}",
          [&database](skerry::http::FromPath<ReviewPath> path) { return get_review(database, path->order_id); });
}

}  // namespace shop
