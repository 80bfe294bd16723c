// SPDX-License-Identifier: Apache-2.0
//
// A task that another thread has passed to Service::submit, with the promise of its result.
#pragma once

#include <future>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/task.h"

namespace skerry::internal {

/// Keeps its promise when it is destroyed, so that no path leaves a thread waiting.
class Submission {
 public:
  virtual ~Submission() = default;
  virtual Task<> run() = 0;

  /// The result unless run() has finished.
  Error failure = Error::unavailable("the service has stopped");
};

template <class F>
class SubmissionOf final : public Submission {
 public:
  using Outcome = Result<typename std::invoke_result_t<F&>::value_type>;

  explicit SubmissionOf(F f) : function_(std::move(f)) {}
  ~SubmissionOf() override {
    function_.reset();  // its captures may refer to the waiting thread's variables
    if (!outcome_) outcome_.emplace(std::unexpect, failure);
    promise_.set_value(*std::move(outcome_));
  }

  std::future<Outcome> future() { return promise_.get_future(); }
  Task<> run() override { outcome_.emplace(co_await (*function_)().result()); }

 private:
  std::optional<F> function_;
  std::optional<Outcome> outcome_;
  std::promise<Outcome> promise_;
};

}  // namespace skerry::internal
