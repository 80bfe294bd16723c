// SPDX-License-Identifier: Apache-2.0
//
// Marks the errors that leave Database and Transaction, so that a server shows its clients no table, SQL or host, and
// does not blame them for the database's trouble.
#pragma once

#include <optional>
#include <utility>

#include "skerry/async/task.h"

namespace skerry::sql::internal {

/// An error is the server's fault, except for a duplicate key, a foreign key, invalid text and the task's own deadline,
/// which only get a private message. An error that has a mark keeps it.
Error marked(Error error);

/// For work that no request has a part in, such as connecting.
inline Error marked_as_fault(Error error) { return std::move(error).as_server_fault(); }

template <class T>
Task<T> with_marks(Task<T> task, Error (*mark)(Error) = marked) {
  Result<T> result = co_await task.result();
  if (!result) co_await mark(result.error());
  co_return co_await std::move(result);
}

/// For a call that runs the user's callbacks, whose errors must pass unchanged. It must outlive its tasks.
class CallbackErrors {
 public:
  template <class T>
  Task<T> watch(Task<T> callback) {
    Result<T> result = co_await callback.result();
    if (!result) last_ = result.error();
    co_return co_await std::move(result);
  }

  template <class T>
  Task<T> mark_others(Task<T> call) {
    Result<T> result = co_await call.result();
    if (!result && last_ != result.error()) co_await marked(result.error());
    co_return co_await std::move(result);
  }

 private:
  std::optional<Error> last_;
};

}  // namespace skerry::sql::internal
