// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/submissions.h"

#include <utility>

#include "skerry/async/scope.h"
#include "skerry/base/defer.h"
#include "skerry/compute/internal/calling.h"

namespace skerry::internal {

void Submissions::add(std::unique_ptr<Submission> submission) {
  const std::lock_guard lock(mutex_);
  if (is_closed_) return;
  if (unfinished_ >= kMaxSubmissions) {
    submission->failure =
        Error::resource_exhausted("{} submitted tasks are unfinished; wait for some of them", kMaxSubmissions);
    return;
  }
  ++unfinished_;
  waiting_.push_back(std::move(submission));
  if (!std::exchange(has_task_, true)) background_.push({"submitted tasks", [this] { return start_all(); }});
  added_.set();
}

void Submissions::close() {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  take();
}

std::vector<std::unique_ptr<Submission>> Submissions::take() {
  const std::lock_guard lock(mutex_);
  added_.reset();
  return std::exchange(waiting_, {});
}

Task<> Submissions::start_all() {
  co_await with_scope([this](Scope& scope) -> Task<> {
    for (;;) {
      co_await added_.wait();
      for (auto& one : take())
        scope.go_on(Runtime::current().least_loaded(), &Submissions::run_one, this, std::move(one));
    }
  });
}

Task<> Submissions::run_one(std::unique_ptr<Submission> submission) {
  const Defer finished([this] { --unfinished_; });
  try {
    co_await submission->run();
  } catch (...) {
    submission->failure = error_of_library("panic in a submitted task");
  }
}

}  // namespace skerry::internal
