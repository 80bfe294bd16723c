// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/host.h"

#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/go.h"
#include "skerry/base/check.h"
#include "skerry/base/ids.h"
#include "skerry/sim/network.h"

namespace skerry::sim {

Host::Host(Timeline& timeline, Network& network, std::string name, Program program, HostOptions options)
    : timeline_(timeline),
      network_(network),
      name_(std::move(name)),
      program_(std::move(program)),
      options_(options),
      index_(network.add_host(name_)) {}

Host::~Host() = default;

net::Address Host::address(std::uint16_t port) const { return network_.address_of(index_, port); }

internal::SimulatedClock Host::clock() const {
  internal::SimulatedClock clock = timeline_.clock();
  clock.system += date_error_;
  return clock;
}

void Host::start() {
  if (is_up()) return;
  sockets_ = std::make_unique<HostNetwork>(network_, index_);
  process_ = std::make_shared<Process>(*sockets_, options_.workers);
  network_.hosts_[index_].up = sockets_.get();
  planned_calls_ = 0;
  paused_ = false;
  // The program does not inherit the caller's trace and baggage.
  const internal::ReplacedValues none{internal::SharedValues()};
  if (program_) go_on(process_->runtime().worker(0), name_.c_str(), &Host::run_program, this);
}

// Failures caused by the host going down are ignored.
Task<> Host::run_program() {
  Result<> ended = co_await program_(*this).result();
  if (is_up()) co_await std::move(ended);
}

// The remaining tasks have no outside effects: they finish in isolation, in zero simulated time.
void Host::end_process(bool told) {
  const std::shared_ptr<Process> ending = std::exchange(process_, nullptr);
  const Worker* worker = Worker::current();
  SKERRY_CHECK(worker == nullptr || &worker->runtime() != &ending->runtime(),
               "a host cannot be stopped from its own task");
  network_.host_ended(index_, told);
  disk_.crash_after(0);
  ending->end(clock());
  sockets_.reset();
}

void Host::crash() {
  if (!is_up()) return;
  end_process(false);
  disk_.restart(static_cast<std::uint32_t>(random_u64()));
}

void Host::kill() {
  if (!is_up()) return;
  end_process(true);
  disk_.restart_process();
}

void Host::plan_blocking_calls() {
  const auto longest = static_cast<std::uint64_t>(blocking_delay_.count());
  for (; planned_calls_ < process_->blocking_calls(); ++planned_calls_) {
    timeline_.after(std::chrono::milliseconds(random_below(longest + 1)), [this, life = std::weak_ptr(process_)] {
      if (life.lock() != process_ || !process_) return;
      --planned_calls_;
      if (!paused_) process_->run_blocking_call(clock());
    });
  }
}

}  // namespace skerry::sim
