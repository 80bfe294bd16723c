// SPDX-License-Identifier: Apache-2.0
//
// Turn is one transaction's work on one saga. It reads the row, feeds events to the state machine, publishes commands,
// runs on_end, collects the calls to start after the commit, and writes the row.
//
//   std::optional<Turn> turn = co_await Turn::load(state, tx, id);
//   co_await turn->feed({EventKind::kDone, step}, change);
//   co_await turn->save();
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "skerry/async/recover.h"
#include "skerry/saga/runner/state.h"
#include "skerry/saga/runner/table.h"
#include "skerry/saga/saga_state_machine.h"
#include "skerry/sql/transaction.h"
#include "skerry/telemetry/span.h"

namespace skerry::saga::internal {

inline constexpr std::size_t kMaxReasonBytes = 1'000;

/// A call dispatched by a committed turn.
struct PendingCall {
  const AnyDefinition* definition;
  std::size_t step;
  /// The fencing token of the lease under which the call runs.
  std::int64_t fence;
  CallInput input;
  /// The saga's trace context.
  telemetry::SpanContext trace;
  std::string baggage;

  const StepPlan& plan() const { return definition->plan.steps[step]; }
  const StepActions& actions() const { return definition->steps[step]; }
  const Action& action() const { return input.key.compensates() ? actions().compensate : actions().run; }
};

/// Errors: INVALID_ARGUMENT if the data is too large, or is invalid UTF-8 and so could not be read back.
Result<> check_data(const std::string& data, std::size_t max_bytes);

/// The span of one attempt, under the saga's trace: a child of the running span where that belongs to the trace.
telemetry::SpanOptions attempt_span_options(const telemetry::SpanContext& trace);
std::string attempt_span_name(const std::string& saga, const Key& key);
/// Sets the attributes that hold the saga's id.
void identify_saga(telemetry::Span& span, const AnyDefinition& definition, std::string_view id);

/// Returns the task's result, converting a panic to an INTERNAL error.
template <class T>
Task<T> panic_as_error(Task<T> task) {
  std::expected<T, CaughtPanic> ended = co_await recovered(std::move(task));
  if (!ended) co_await ended.error().error();
  if constexpr (!std::is_void_v<T>) co_return *std::move(ended);
}

class Turn {
 public:
  /// Returns nullopt if there is no such saga. Fails with UNAVAILABLE if this process lacks its definition, or if the
  /// definition has changed since the saga started without a new version.
  static Task<std::optional<Turn>> load(RunnerState& state, sql::Transaction& tx, std::string id);
  /// Creates the turn for a new saga; save() inserts it.
  static Turn create(RunnerState& state, sql::Transaction& tx, const AnyDefinition& definition, std::string id,
                     std::string data);

  /// nullopt for a step that the saga does not have.
  std::optional<std::size_t> find_step(const std::string& name) const;

  /// Leases the saga to this runner if it is unleased or its lease has expired, and lets the turn dispatch calls.
  /// Returns false if another runner holds the lease or nothing is due.
  Task<bool> claim();
  /// Lets the turn dispatch calls under the lease with this fencing token. Returns false if that lease is lost.
  bool keep_lease(std::int64_t fence);
  /// Leaves new calls to the next owner of the saga.
  void hold_calls() { may_call_ = false; }
  /// No command times out in a turn that lacks this.
  void set_transit(Transit transit) { transit_ = std::move(transit); }
  /// Returns the data after the change, which must not be null. Errors: INVALID_ARGUMENT if it cannot be stored.
  Result<std::string> data_after(const Change& change) const;
  /// Applies the event and executes its effects. `change` produces the new data if a success is applied. Returns false
  /// if the event was ignored.
  Task<bool> feed(SagaEvent event, Change change = nullptr);
  /// Writes the row; call this last. The lease is released when no calls remain. Once the transaction is durable, the
  /// runner's loop is woken for any due work.
  Task<> save();
  /// Returns the calls to make once the transaction is durable.
  std::vector<PendingCall> take_calls() { return std::move(calls_); }

 private:
  Turn(RunnerState& state, sql::Transaction& tx, const AnyDefinition& definition, SagaRow row, Progress progress);
  void set_lease();
  Task<> carry_out(Effect effect);
  Task<> tell_end();
  void report() const;

  // Pointers, so that a turn can be moved out of load().
  RunnerState* state_;
  sql::Transaction* tx_;
  const AnyDefinition* definition_;
  SagaRow row_;
  Progress progress_;
  Progress before_;
  telemetry::SpanContext trace_;
  std::vector<PendingCall> calls_;
  Transit transit_{.seen_at = Time()};
  // Set only in turns of the runner's loop, which makes the calls after the commit.
  bool may_call_ = false;
};

}  // namespace skerry::saga::internal
