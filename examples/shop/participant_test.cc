// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/participant.h"

#include <gtest/gtest.h>

#include "examples/shop/testing/noting_participant.h"

namespace shop {
namespace {

using skerry::Task;
using skerry::sql::Transaction;
using Texts = std::vector<std::string>;

TEST_F(NotingParticipantTest, duplicate_delivery_executes_and_replies_once) {
  run([this]() -> Task<> {
    auto participant = co_await open_with(charge_noted);
    co_await with_asker<PaymentCharged>(participant, [&](Asker& asker) -> Task<> {
      co_await asker.send(charge_command("o1", "o1/payment"), "event-1");
      co_await asker.send(charge_command("o1", "o1/payment"), "event-1");
      co_await asker.send(charge_command("o1", "o1/another"), "event-2");
      const Texts answers = co_await asker.answers(2);
      EXPECT_EQ(answers, (Texts{R"(PaymentCharged step: "o1/payment" order_id: "o1")",
                                R"(PaymentCharged step: "o1/another" order_id: "o1")"}));
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, (Texts{"charge o1", "charge o1"}));
  });
}

TEST_F(NotingParticipantTest, resent_command_replies_again_without_executing) {
  run([this]() -> Task<> {
    auto participant = co_await open_with(charge_noted);
    co_await with_asker<PaymentCharged>(participant, [&](Asker& asker) -> Task<> {
      for (int i = 0; i < 2; ++i) co_await asker.send(charge_command("o1", "o1/payment"));
      const Texts answers = co_await asker.answers(2);
      EXPECT_EQ(answers[0], answers[1]);
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, (Texts{"charge o1"}));
  });
}

TEST_F(NotingParticipantTest, early_compensation_is_a_no_op_and_blocks_the_step) {
  run([this]() -> Task<> {
    auto participant = co_await open_with(charge_noted);
    co_await with_asker<PaymentCharged, PaymentRefunded, StepRefused>(participant, [&](Asker& asker) -> Task<> {
      co_await asker.send(refund_command("o1", "o1/payment/compensate"));
      co_await asker.send(charge_command("o1", "o1/payment"));
      const Texts answers = co_await asker.answers(2);
      EXPECT_EQ(answers, (Texts{R"(PaymentRefunded step: "o1/payment/compensate" order_id: "o1")",
                                R"(StepRefused step: "o1/payment" order_id: "o1" reason: "ABORTED" )"
                                R"(message: "it was compensated before it ran")"}));
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, Texts());
  });
}

TEST_F(NotingParticipantTest, rejects_step_resent_after_compensation) {
  run([this]() -> Task<> {
    auto participant = co_await open_with(charge_noted);
    co_await with_asker<PaymentCharged, PaymentRefunded, StepRefused>(participant, [&](Asker& asker) -> Task<> {
      co_await asker.send(charge_command("o1", "o1/payment"));
      co_await asker.send(refund_command("o1", "o1/payment/compensate"));
      co_await asker.send(refund_command("o1", "o1/payment/compensate"));
      co_await asker.send(charge_command("o1", "o1/payment"));
      const Texts answers = co_await asker.answers(4);
      EXPECT_EQ(answers[1], answers[2]);
      EXPECT_EQ(answers[3], R"(StepRefused step: "o1/payment" order_id: "o1" reason: "ABORTED" )"
                            R"(message: "it was compensated")");
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, (Texts{"charge o1", "refund o1"}));
  });
}

TEST_F(NotingParticipantTest, business_rejection_returns_same_reason_on_every_resend) {
  run([this]() -> Task<> {
    auto participant =
        co_await open_with([this](Transaction&, ChargePayment command) { return decline_counted(std::move(command)); });
    co_await with_asker<StepRefused, PaymentRefunded>(participant, [&](Asker& asker) -> Task<> {
      for (int i = 0; i < 2; ++i) co_await asker.send(charge_command("o1", "o1/payment"));
      co_await asker.send(refund_command("o1", "o1/payment/compensate"));
      const Texts answers = co_await asker.answers(3);
      EXPECT_EQ(answers[0], R"(StepRefused step: "o1/payment" order_id: "o1" reason: "PAYMENT_DECLINED" )"
                            R"(message: "no money for o1")");
      EXPECT_EQ(answers[1], answers[0]);
      EXPECT_EQ(answers[2], R"(PaymentRefunded step: "o1/payment/compensate" order_id: "o1")");
    });
    EXPECT_EQ(attempts_, 1);
    // There was nothing to refund.
    const Texts lines = co_await done();
    EXPECT_EQ(lines, Texts());
  });
}

TEST_F(NotingParticipantTest, command_without_step_executes_without_reply) {
  run([this]() -> Task<> {
    auto participant = co_await open_with(charge_noted);
    co_await with_asker<PaymentCharged>(participant, [&](Asker& asker) -> Task<> {
      co_await asker.send(charge_command("o1", ""));
      co_await asker.send(charge_command("o1", "o1/payment"));
      const Texts answers = co_await asker.answers(1);
      EXPECT_EQ(answers, (Texts{R"(PaymentCharged step: "o1/payment" order_id: "o1")"}));
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, (Texts{"charge o1", "charge o1"}));
  });
}

TEST_F(NotingParticipantTest, records_rejection_of_command_without_step) {
  run([this]() -> Task<> {
    co_await open_database();
    auto participant = co_await make_participant(*database_);
    participant->handle<ChargePayment, PaymentCharged>(
        {.work = [](Transaction&, ChargePayment command) { return decline(std::move(command)); },
         .refused =
             [](Transaction& tx, const ChargePayment& command, const StepRefused& refused) {
               return note(tx, fmt::format("{}: {}: {}", command.order_id(), refused.reason(), refused.message()));
             }});
    co_await open(participant);
    co_await with_asker<StepRefused>(participant, [&](Asker& asker) -> Task<> {
      co_await asker.send(charge_command("o1", ""));
      co_await until_done(1);
      co_await asker.send(charge_command("o2", "o2/payment"));
      co_await asker.answers(1);
    });
    const Texts lines = co_await done();
    EXPECT_EQ(lines, (Texts{"o1: PAYMENT_DECLINED: no money for o1"}));
  });
}

}  // namespace
}  // namespace shop
