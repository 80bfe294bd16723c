// SPDX-License-Identifier: Apache-2.0
//
// Participant lets a service take part in order sagas. It consumes commands from one topic and publishes replies to
// another. A command's effect, the record that it ran, and the reply are committed in one transaction of the service's
// database. A command that arrives twice, late or just before a crash therefore takes effect once and gets a reply.
//
//   Participant participant(events, {.service = "payment", .topics = {.commands = "commands", .answers = "answers"}});
//   participant.handle<ChargePayment, PaymentCharged>({.work = charge_for});
//   co_await participant.open(database);                                       // after the events
//   co_await participant.run();
//
// Without a broker, the participant does nothing and the service only handles synchronous calls. All instances of a
// service share one database and divide the commands among themselves.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events.pb.h"
#include "examples/shop/fields.h"

#include "skerry/events/service_bus.h"
#include "skerry/saga/barrier.h"
#include "skerry/sql/database.h"

namespace shop {

/// Attempts before a command is dead-lettered, including those started by a process that was killed.
inline constexpr std::uint32_t kMaxCommandAttempts = 30;

/// Handler for one command type.
template <class Command, class Answer>
struct CommandHandler {
  /// Slow work, run before the transaction. May be repeated after a crash.
  std::function<skerry::Task<>()> prepare = {};
  /// The business logic. Must write nothing on failure. A definitive business error is a rejection; any other error
  /// retries the command.
  std::function<skerry::Task<>(skerry::sql::Transaction&, Command)> work;
  /// Fills in the reply fields other than step and order.
  std::function<void(const Command&, Answer&)> fill = {};
  /// Records the rejection of a command without a step, which gets no reply.
  std::function<skerry::Task<>(skerry::sql::Transaction&, Command, StepRefused)> refused = {};
};

struct ParticipantTopics {
  std::string commands;
  std::string answers;
};

struct ParticipantOptions {
  /// Used as the consumer group name.
  std::string service;
  ParticipantTopics topics;
};

/// Set up by one task before run().
class Participant {
 public:
  Participant(std::shared_ptr<skerry::events::ServiceBus> events, ParticipantOptions options);
  Participant(const Participant&) = delete;
  Participant& operator=(const Participant&) = delete;

  /// Registers the handler for a command type. Call once per type, before open().
  template <class Command, class Answer>
  void handle(CommandHandler<Command, Answer> handler) {
    auto shared = std::make_shared<const CommandHandler<Command, Answer>>(std::move(handler));
    subscriptions_.push_back([this, shared](skerry::events::Bus& bus) {
      bus.subscribe<Command>(
          options_.topics.commands, options_.service,
          [this, shared](Command command, skerry::events::EventContext context) {
            return perform(shared, std::move(command), context);
          },
          command_options());
    });
  }

  /// Creates the barrier table and subscribes. Events must be open on the same database, which must outlive this.
  skerry::Task<> open(skerry::sql::Database& database);
  /// Prunes old steps until cancelled. Returns immediately if no broker is configured.
  skerry::Task<> run();
  /// Commands are handled while this bus runs.
  skerry::events::ServiceBus& bus() { return *events_; }

  /// Sends a command without a step to this service's own handler once `tx` commits. UNAVAILABLE without a broker.
  template <class Command>
  skerry::Task<> command_itself(skerry::sql::Transaction& tx, Command command) {
    co_await check_broker();
    co_await events_->outbox().publish(tx, command, command.order_id(), {.topic = options_.topics.commands});
  }

 private:
  skerry::Result<> check_broker() const;
  static skerry::events::SubscribeOptions command_options();

  template <class Command, class Answer>
  skerry::Task<> perform(std::shared_ptr<const CommandHandler<Command, Answer>> handler, Command command,
                         skerry::events::EventContext context) {
    co_await check_order_id(command.order_id());
    if (handler->prepare) co_await handler->prepare();
    co_await database_->transaction([&](skerry::sql::Transaction& tx) -> skerry::Task<> {
      const bool first = co_await context.claim(tx);
      if (!first) co_return;
      std::optional<StepRefused> refused = co_await do_once(tx, command.step(), handler->work(tx, command));
      if (!command.step().empty() && refused) {
        co_await answer(tx, *std::move(refused), command);
      } else if (!command.step().empty()) {
        Answer done;
        if (handler->fill) handler->fill(command, done);
        co_await answer(tx, std::move(done), command);
      } else if (refused && handler->refused) {
        co_await handler->refused(tx, command, *std::move(refused));
      }
    });
  }

  template <class Command, class Answer>
  skerry::Task<> answer(skerry::sql::Transaction& tx, Answer answer, const Command& command) {
    answer.set_step(command.step());
    answer.set_order_id(command.order_id());
    return events_->outbox().publish(tx, answer, command.order_id(), {.topic = options_.topics.answers});
  }

  /// Runs the work unless the step already ran or was compensated. Returns the reason and message if rejected.
  skerry::Task<std::optional<StepRefused>> do_once(skerry::sql::Transaction& tx, std::string step, skerry::Task<> work);

  const std::shared_ptr<skerry::events::ServiceBus> events_;
  const ParticipantOptions options_;
  std::vector<std::function<void(skerry::events::Bus&)>> subscriptions_;
  skerry::sql::Database* database_ = nullptr;
  std::optional<skerry::saga::Barrier> barrier_;
};

/// The participant of a service without an event broker; it need not be opened.
std::shared_ptr<Participant> lone_participant(std::string service);

}  // namespace shop
