// SPDX-License-Identifier: Apache-2.0
//
// The arguments of saga callbacks: Call for steps and compensations, and Ended for on_end. The internal part is the
// type erasure between Definition and Runner.
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/json.h"
#include "skerry/saga/key.h"
#include "skerry/saga/plan.h"
#include "skerry/saga/progress.h"
#include "skerry/sql/transaction.h"

namespace skerry::saga {

/// The context of one attempt of a step or compensation. Valid until the task that receives it ends.
template <class T>
class Call {
 public:
  /// A copy of the saga's data at the start of the attempt. Changes to it are not stored; use update().
  T data;
  /// The idempotency key, which is the same for all attempts: "o17/charge" for a step and "o17/charge/compensate" for
  /// its compensation (skerry/saga/key.h).
  std::string key;
  /// The key of the step that a compensation undoes. In the step itself, it equals `key`.
  std::string step_key;
  /// The saga's id.
  std::string saga;
  /// The attempt number, starting at 1.
  int attempt = 1;
  /// In a compensation, the reason why the saga was cancelled.
  std::string reason;

  /// Updates the saga's data atomically with this attempt's success. `change` receives the data as of that moment,
  /// including updates from parallel steps. Only the last call to update() takes effect.
  void update(std::function<void(T&)> change) { change_ = std::move(change); }
  const std::function<void(T&)>& change() const { return change_; }

 private:
  std::function<void(T&)> change_;
};

/// A saga that has ended.
template <class T>
struct Ended {
  std::string saga;
  /// kCompleted or kCancelled.
  State state;
  /// The cancellation reason.
  std::string reason;
  T data;
};

/// Returns true for codes that mean a permanent refusal: INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS,
/// PERMISSION_DENIED, FAILED_PRECONDITION and OUT_OF_RANGE. An error that is the server's fault, as most of those from
/// a database, a registry or an outside API are, refuses nothing: the step has failed, and may have taken effect.
bool is_refusal(const Error& error);

namespace internal {

/// A type-erased Call.
struct CallInput {
  std::string data;
  Key key;
  int attempt = 1;
  std::string reason;
};

/// Maps the current data to the new data, both as JSON. Null if nothing changes.
using Change = std::function<Result<std::string>(const std::string& data)>;

/// The callback of a step or compensation. At most one member is set.
struct Action {
  std::function<Task<Change>(CallInput)> call;
  std::function<Task<Change>(sql::Transaction&, CallInput)> command;

  Mode mode() const {
    if (call) return Mode::kCall;
    return command ? Mode::kCommand : Mode::kNone;
  }
};

struct StepActions {
  Action run;
  Action compensate;
  std::function<bool(const Error&)> refuses;
};

using OnEnd = std::function<Task<>(sql::Transaction&, Ended<std::string>)>;

/// Identifies a type without RTTI.
using TypeId = const void*;
template <class T>
TypeId type_of() {
  static const char kTag = 0;
  return &kTag;
}

/// A type-erased Definition.
struct AnyDefinition {
  Plan plan;
  std::vector<StepActions> steps;  // in the order of plan.steps
  OnEnd on_end;
  TypeId type;
  std::string id_attribute = {};
};

/// Marks the error of data that does not fit the saga's type, and recognizes it.
Error unreadable_data(Error error);
bool is_unreadable_data(const Error& error);
/// Adds to the object `changed` the members of `stored` whose keys are not `known`, which another version may need.
std::string with_unknown_members(std::string changed, std::string_view stored, std::span<const std::string_view> known);

template <class T>
Result<T> read_data(const std::string& data) {
  Result<T> read = parse_json<T>(data, {.require_members = false});
  if (!read) return fail(unreadable_data(std::move(read).error()));
  return read;
}

template <class T>
Change make_change(std::function<void(T&)> change) {
  if (!change) return nullptr;
  return [change = std::move(change)](const std::string& data) -> Result<std::string> {
    Result<T> read = read_data<T>(data);
    if (!read) return fail(std::move(read));
    change(*read);
    const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kStorage);
    if constexpr (skerry::internal::DescribedStruct<T> && !skerry::internal::Converted<T>) {
      return with_unknown_members(to_json(*read), data, skerry::internal::object_keys<T>());
    } else {
      return to_json(*read);
    }
  };
}

template <class T>
Result<Call<T>> make_call(CallInput input) {
  Result<T> data = read_data<T>(input.data);
  if (!data) return fail(std::move(data));
  Call<T> call;
  call.data = *std::move(data);
  call.key = input.key.text();
  call.step_key = Key{input.key.saga, input.key.step}.text();
  call.saga = std::move(input.key.saga);
  call.attempt = input.attempt;
  call.reason = std::move(input.reason);
  return call;
}

template <class T, class F>
Task<Change> run_call(std::shared_ptr<F> f, CallInput input) {
  Call<T> call = co_await make_call<T>(std::move(input));
  co_await (*f)(call);
  co_return make_change<T>(call.change());
}

template <class T, class F>
Task<Change> run_command(std::shared_ptr<F> f, sql::Transaction& tx, CallInput input) {
  Call<T> call = co_await make_call<T>(std::move(input));
  co_await (*f)(tx, call);
  co_return make_change<T>(call.change());
}

template <class T, class F>
Action make_action(F f) {
  auto kept = std::make_shared<F>(std::move(f));
  Action action;
  if constexpr (std::invocable<F&, Call<T>&>) {
    action.call = [kept](CallInput input) { return run_call<T>(kept, std::move(input)); };
  } else {
    static_assert(std::invocable<F&, sql::Transaction&, Call<T>&>,
                  "a saga step must be Task<>(saga::Call<T>&) or Task<>(sql::Transaction&, saga::Call<T>&)");
    action.command = [kept](sql::Transaction& tx, CallInput input) {
      return run_command<T>(kept, tx, std::move(input));
    };
  }
  return action;
}

template <class T, class F>
Task<> run_end(std::shared_ptr<F> f, sql::Transaction& tx, Ended<std::string> ended) {
  T data = co_await read_data<T>(ended.data);
  co_await (*f)(tx, Ended<T>{std::move(ended.saga), ended.state, std::move(ended.reason), std::move(data)});
}

template <class T, class F>
OnEnd make_end(F f) {
  return [kept = std::make_shared<F>(std::move(f))](sql::Transaction& tx, Ended<std::string> ended) {
    return run_end<T>(kept, tx, std::move(ended));
  };
}

}  // namespace internal
}  // namespace skerry::saga
