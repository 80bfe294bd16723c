// SPDX-License-Identifier: Apache-2.0
//
// Definition<T> describes a saga's steps and how to undo each one. T is the saga's data: a described struct that is
// stored as JSON in the saga's row. See docs/build/sagas.md.
//
//   saga::Definition<Order> order_saga(Stock& stock, events::Outbox& outbox) {
//     saga::Definition<Order> order("order", 1);
//     order.step("reserve")                                                  // a call
//         .run([&](saga::Call<Order>& call) -> Task<> { co_await stock.reserve(call.key, call.data.items); })
//         .compensate([&](saga::Call<Order>& call) -> Task<> { co_await stock.release(call.step_key); })
//         .timeout(5s);
//     order.step("charge")                                                   // a command, answered by a reply
//         .run([&](sql::Transaction& tx, saga::Call<Order>& call) -> Task<> {
//           co_await outbox.publish(tx, charge_command(call.key, call.data), call.saga);
//         });
//     order.step("points").run(add_points).compensate(remove_points);
//     order.beside("logistics").run(ship).compensate(cancel_shipment);       // runs in parallel with "points"
//     order.on_end([](sql::Transaction& tx, saga::Ended<Order> ended) -> Task<> {
//       co_await tx.execute("update orders set status = ? where id = ?", saga::state_name(ended.state), ended.saga);
//     });
//     return order;
//   }
//
// A step may run more than once, always with the same key. The service that does the work must use it as an idempotency
// key; skerry/saga/barrier.h implements that.
//
// A step succeeds, is refused, or fails. A refusal is a business decision, and the completed steps are compensated.
// After a failure it is unknown whether the step took effect, so it is retried and finally compensated or left to an
// operator. A compensation must therefore succeed even if there is nothing to undo.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "skerry/saga/action.h"
#include "skerry/saga/plan.h"

namespace skerry::saga {

/// One step of a Definition. The setters can be chained.
template <class T>
class Step {
 public:
  /// Sets the step's action. The signature of f selects the kind:
  ///
  /// `Task<>(Call<T>&)` is a call. It runs at least once, in this process and outside any transaction. Returning
  /// normally is a success, an Error is a refusal or a failure (see refused_by), and a panic is a failure.
  ///
  /// `Task<>(sql::Transaction&, Call<T>&)` is a command. It publishes a message in the transaction that starts the
  /// step, and Runner::reply reports the outcome. If f fails, the transaction fails and is retried later.
  ///
  /// f lives as long as the definition. It must be thread-safe, because it is called concurrently on any worker.
  template <class F>
  Step& run(F f) {
    run_ = internal::make_action<T>(std::move(f));
    return *this;
  }
  /// Sets the call or command that undoes the step. Omit it if there is nothing to undo. A failed compensation is
  /// retried until it succeeds; a refused one needs an operator.
  template <class F>
  Step& compensate(F f) {
    compensate_ = internal::make_action<T>(std::move(f));
    return *this;
  }

  /// Sets the timeout of each attempt of the step and of its compensation (default 10 s). When it expires, a call is
  /// cancelled and a command stops waiting for its reply.
  Step& timeout(std::chrono::milliseconds limit) {
    plan_.timeout = limit;
    return *this;
  }
  Step& retry(Retry retry) {
    plan_.retry = retry;
    return *this;
  }
  Step& when_exhausted(WhenExhausted then) {
    plan_.when_exhausted = then;
    return *this;
  }
  /// Sets which errors of a call count as refusals. The default is is_refusal.
  Step& refused_by(std::function<bool(const Error&)> refuses) {
    refuses_ = std::move(refuses);
    return *this;
  }

 private:
  template <class>
  friend class Definition;

  StepPlan plan_;
  internal::Action run_;
  internal::Action compensate_;
  std::function<bool(const Error&)> refuses_ = is_refusal;
};

template <class T>
class Definition {
 public:
  /// `name` is the name passed to Runner::start. Each saga stores its `version`, and a process ignores sagas whose
  /// version it has not registered. Use a new version when the steps change, and keep the old one until its last saga
  /// has ended. If no instance can run an open saga, `skerry ctl status` reports it, and it can be neither retried nor
  /// compensated. Register its version again, with the original steps.
  Definition(std::string name, int version) : name_(std::move(name)), version_(version) {}

  /// Adds a step that starts when all earlier steps are done. The name must be unique and pass valid_step_name.
  Step<T>& step(std::string name) {
    const std::size_t stage = steps_.empty() ? 0 : steps_.back().plan_.stage + 1;
    return add(std::move(name), stage);
  }
  /// Adds a step that runs in parallel with the previously added one.
  Step<T>& beside(std::string name) {
    const std::size_t stage = steps_.empty() ? 0 : steps_.back().plan_.stage;
    return add(std::move(name), stage);
  }

  /// Sets a `Task<>(sql::Transaction&, Ended<T>)` that runs in the transaction in which a saga completes, or is
  /// cancelled and fully compensated. It runs once, and a second time if a completed saga is cancelled later.
  template <class F>
  Definition& on_end(F f) {
    on_end_ = internal::make_end<T>(std::move(f));
    return *this;
  }

  /// Cancels a saga that is still running this long after its start, like Runner::cancel. A saga that has been stuck
  /// is left to its operator. Its compensations run as usual, so during an outage it ends only when its commands can
  /// travel again.
  Definition& deadline(std::chrono::milliseconds limit) {
    deadline_ = limit;
    return *this;
  }

  /// Names a span attribute, such as "order.id", that holds the saga's id on all its spans, in addition to "saga.id".
  Definition& id_attribute(std::string name) {
    id_attribute_ = std::move(name);
    return *this;
  }

  /// Used by Runner::add.
  internal::AnyDefinition erase() const {
    internal::AnyDefinition any{{name_, version_, {}, deadline_}, {}, on_end_, internal::type_of<T>(), id_attribute_};
    for (const Step<T>& step : steps_) {
      StepPlan plan = step.plan_;
      plan.run = step.run_.mode();
      plan.compensate = step.compensate_.mode();
      any.plan.steps.push_back(std::move(plan));
      any.steps.push_back({step.run_, step.compensate_, step.refuses_});
    }
    return any;
  }

 private:
  Step<T>& add(std::string name, std::size_t stage) {
    Step<T>& step = steps_.emplace_back();
    step.plan_.name = std::move(name);
    step.plan_.stage = stage;
    return step;
  }

  std::string name_;
  int version_;
  std::deque<Step<T>> steps_;  // a deque keeps the returned references valid
  internal::OnEnd on_end_;
  std::string id_attribute_;
  std::optional<std::chrono::milliseconds> deadline_;
};

}  // namespace skerry::saga
