// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letter.h"

#include <gtest/gtest.h>

#include "skerry/events/dead_letters/retry_topic.h"

namespace skerry::events {
namespace {

kafka::Record original() {
  return {.topic = "orders",
          .partition = 3,
          .offset = 17,
          .key = std::string("\x00\xff", 2),
          .value = "value",
          .headers = {{"ce_id", "e-1"}, {"x", "first"}, {"x", "second"}, {"dlq_custom", "of others"}},
          .timestamp = kafka::Timestamp(std::chrono::milliseconds(1'700'000'000'123))};
}

DeathCertificate certificate() {
  return {.reason = DeadReason::kFailed,
          .error = "INTERNAL: no luck",
          .attempts = 8,
          .position = position_of(original()),
          .timestamp = original().timestamp,
          .group = "payment",
          .died_at = *parse_time("2026-01-02T03:04:05.5Z"),
          .key_held = false};
}

/// Returns the dead letter as stored in its topic at `offset`.
kafka::Record stored(std::int64_t offset) {
  kafka::Record record = bury(original(), certificate());
  record.partition = 0;
  record.offset = offset;
  return record;
}

TEST(DeadLetter, preserves_record_and_adds_failure_details) {
  const auto letter = exhume(stored(4));
  ASSERT_TRUE(letter.has_value()) << letter.error().to_string();
  EXPECT_EQ(letter->partition, 0);
  EXPECT_EQ(letter->offset, 4);
  EXPECT_EQ(letter->death, certificate());
  EXPECT_EQ(letter->record, original());
}

TEST(DeadLetter, preserves_a_timestamp_that_is_no_date) {
  for (const std::int64_t ms : {std::int64_t{-5}, std::int64_t{1'700'000'000'123'456}, std::int64_t{INT64_MAX}}) {
    DeathCertificate death = certificate();
    death.timestamp = kafka::Timestamp(std::chrono::milliseconds(ms));
    const auto letter = exhume(bury(original(), death));
    ASSERT_TRUE(letter.has_value()) << letter.error().to_string();
    EXPECT_EQ(letter->record.timestamp.time_since_epoch().count(), ms);
    EXPECT_EQ(internal::original_timestamp(redriven(*letter)).time_since_epoch().count(), ms);
  }
}

TEST(DeadLetter, reads_a_stored_letter_whose_timestamp_overflowed) {
  kafka::Record record = stored(4);
  std::ranges::find(record.headers, "dlq_timestamp", &kafka::Header::name)->value = "1969-12-31T23:59:59.999Z";
  EXPECT_TRUE(exhume(record).has_value());
}

TEST(DeadLetter, derives_topic_from_source_topic_and_group) {
  const kafka::Record record = bury(original(), certificate());
  EXPECT_EQ(record.topic, "orders.payment.dlq");
  EXPECT_EQ(record.key, original().key);
  EXPECT_EQ(*record.header("dlq_reason"), "failed");
  EXPECT_EQ(*record.header("dlq_offset"), "17");
  EXPECT_EQ(*record.header("dlq_attempts"), "8");
}

TEST(DeadLetter, distinguishes_empty_from_null_key_and_value) {
  kafka::Record record = original();
  record.key.reset();
  record.value.reset();
  const auto letter = exhume(bury(record, certificate()));
  EXPECT_EQ(letter->record.key, std::nullopt);
  EXPECT_EQ(letter->record.value, std::nullopt);
}

TEST(DeadLetter, truncates_long_error) {
  DeathCertificate death = certificate();
  death.error = std::string(kMaxDeathErrorBytes + 100, 'x');
  EXPECT_LE(exhume(bury(original(), death))->death.error.size(), kMaxDeathErrorBytes);
}

TEST(DeadLetter, rejects_missing_or_malformed_header) {
  for (const char* name : {"dlq_reason", "dlq_error", "dlq_attempts", "dlq_topic", "dlq_partition", "dlq_offset",
                           "dlq_timestamp", "dlq_group", "dlq_died_at"}) {
    kafka::Record record = stored(0);
    std::erase_if(record.headers, [&](const kafka::Header& header) { return header.name == name; });
    const auto letter = exhume(record);
    ASSERT_FALSE(letter.has_value()) << name;
    EXPECT_NE(letter.error().message().find(name), std::string::npos);
  }
  kafka::Record record = stored(0);
  for (kafka::Header& header : record.headers) {
    if (header.name == "dlq_offset") header.value = "-1";
  }
  EXPECT_FALSE(exhume(record).has_value());
}

TEST(DeadLetter, redrive_restores_record_and_partition_and_names_group) {
  const kafka::Record back = redriven(*exhume(stored(4)));
  EXPECT_EQ(back.topic, "orders");
  EXPECT_EQ(back.partition, 3);
  EXPECT_EQ(back.key, original().key);
  EXPECT_EQ(back.value, original().value);
  EXPECT_EQ(back.timestamp, kafka::Timestamp());
  EXPECT_EQ(back.header("dlq_error"), nullptr);
  EXPECT_EQ(*back.header("dlq_custom"), "of others");
  const auto redrive = redrive_of(back);
  ASSERT_TRUE(redrive.has_value());
  const Redrive expected{.action = Redrive::Action::kHandle,
                         .group = "payment",
                         .died = {.topic = "orders", .partition = 3, .offset = 17}};
  EXPECT_EQ(*redrive, expected);
}

TEST(DeadLetter, failure_after_redrive_creates_fresh_dead_letter) {
  kafka::Record back = redriven(*exhume(stored(4)));
  back.offset = 99;
  DeathCertificate again = certificate();
  again.position = position_of(back);
  const auto letter = exhume(bury(back, again));
  ASSERT_TRUE(letter.has_value());
  EXPECT_EQ(letter->death.position.offset, 99);
  EXPECT_EQ(letter->record.headers, original().headers);
}

TEST(DeadLetter, discard_notifies_subscribers) {
  const auto redrive = redrive_of(discarded(*exhume(stored(4))));
  ASSERT_TRUE(redrive.has_value() && redrive->has_value());
  EXPECT_EQ((*redrive)->action, Redrive::Action::kDiscard);
}

TEST(Redrive, is_absent_from_ordinary_record_and_rejected_when_malformed) {
  EXPECT_EQ(redrive_of(original())->has_value(), false);
  kafka::Record back = redriven(*exhume(stored(4)));
  for (kafka::Header& header : back.headers) {
    if (header.name == "dlq_redrive") header.value = "explode";
  }
  EXPECT_FALSE(redrive_of(back).has_value());
  back = redriven(*exhume(stored(4)));
  std::erase_if(back.headers, [](const kafka::Header& header) { return header.name == "dlq_group"; });
  EXPECT_FALSE(redrive_of(back).has_value());
}

TEST(Resolution, follows_the_dead_letter_it_resolves) {
  const kafka::Record record = resolution(*exhume(stored(4)), "discarded");
  EXPECT_EQ(record.topic, "orders.payment.dlq");
  EXPECT_EQ(record.partition, 0);
  EXPECT_EQ(resolved_offset(record), 4);
  EXPECT_EQ(resolved_offset(stored(4)), std::nullopt);
}

TEST(DeadReason, every_reason_has_a_name) {
  for (const DeadReason reason : {DeadReason::kNotAnEvent, DeadReason::kUnknownType, DeadReason::kFailed,
                                  DeadReason::kPermanent, DeadReason::kHeld}) {
    EXPECT_EQ(parse_dead_reason(dead_reason_name(reason)), reason);
  }
  EXPECT_EQ(parse_dead_reason("boredom"), std::nullopt);
}

TEST(DeadLetterTopic, escapes_what_topic_names_do_not_allow) {
  EXPECT_EQ(dead_letter_topic("orders", "payments:eu"), "orders.payments-3Aeu.dlq");
  EXPECT_EQ(dead_letter_topic("orders", "Pay_2.e-u"), "orders.Pay_2.e-u.dlq");
}

TEST(TruncatedLetter, is_small_whichever_part_was_large) {
  const std::string large(100'000, 'x');
  const kafka::Record huge{.key = large, .value = large, .headers = {{"large", large}, {"ce_id", "e-1"}}};
  const kafka::Record small = truncate_letter(bury(huge, {.position = {"orders", 1, 7}, .group = "payment"}));
  EXPECT_LT(small.size_bytes(), kMaxTruncatedBytes);
  const DeadLetter read = exhume(small).value();
  EXPECT_TRUE(read.truncated);
  EXPECT_EQ(read.death.position.offset, 7);
  EXPECT_EQ(read.record.headers, (std::vector<kafka::Header>{{"ce_id", "e-1"}}));
}

}  // namespace
}  // namespace skerry::events
