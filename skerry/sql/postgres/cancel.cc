// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/cancel.h"

#include <pthread.h>

#include <array>
#include <atomic>
#include <csignal>
#include <system_error>
#include <thread>

#include "skerry/async/sleep.h"
#include "skerry/sql/postgres/libpq.h"

namespace skerry::sql::internal::postgres {
namespace {

// For the whole process. Further requests wait.
constexpr int kMaxCancelThreads = 64;
// The thread may outlive the runtime, so it wakes no task; the task polls instead.
constexpr std::chrono::milliseconds kCancelPollInterval{2};

std::atomic<int> cancel_threads{0};

bool reserve_cancel_thread() {
  if (cancel_threads.fetch_add(1) < kMaxCancelThreads) return true;
  --cancel_threads;
  return false;
}

void run_cancel_request(const std::shared_ptr<PGcancel>& request) {
  sigset_t signals;
  ::sigfillset(&signals);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // PQcancel does not suppress SIGPIPE
  std::array<char, 256> error{};
  libpq().PQcancel(request.get(), error.data(), error.size());
  --cancel_threads;
}

}  // namespace

Task<> send_cancel_request(PGconn* connection) {
  // Before any wait, during which the connection may end.
  std::shared_ptr<PGcancel> request(libpq().PQgetCancel(connection), libpq().PQfreeCancel);
  while (!reserve_cancel_thread()) co_await sleep(kCancelPollInterval);
  const std::weak_ptr<PGcancel> pending = request;
  try {
    std::thread(run_cancel_request, std::move(request)).detach();  // tidy: allow(thread) see cancel.h
  } catch (const std::system_error&) {
    --cancel_threads;
  }
  while (!pending.expired()) co_await sleep(kCancelPollInterval);
}

}  // namespace skerry::sql::internal::postgres
