// SPDX-License-Identifier: Apache-2.0
//
// AdminCore is the state shared by an Admin and its background task, which passes librdkafka's results to the waiting
// calls.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

#include "skerry/async/blocking.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/internal/model.h"
#include "skerry/kafka/librdkafka/instance.h"
#include "skerry/kafka/librdkafka/pending.h"

struct rd_kafka_AdminOptions_s;

namespace skerry::kafka::internal {

class AdminCore : public WithModel<ModelAdmin> {
 public:
  explicit AdminCore(AdminOptions options) : options_(std::move(options)) {}

  static Task<> start(std::shared_ptr<AdminCore> self);
  static Task<> close(std::shared_ptr<AdminCore> self);
  /// Non-blocking close(). Thread-safe.
  void begin_close();
  const AdminOptions& options() const { return options_; }
  /// The timeout for a call of the running task. A blocking call cannot be cancelled, so it must end by the deadline.
  std::chrono::milliseconds timeout() const;
  ConnectionState connection() const { return watch_->state(); }
  /// A permit for each client of read_range(), until it has been destroyed.
  Semaphore& readers() { return readers_; }

  /// Must precede ListConsumerGroupOffsets. When a group's coordinator has moved, librdkafka tells the client's own
  /// group, and crashes if there is none (librdkafka#5040). So the client becomes a consumer of the first group that it
  /// is asked about, which it is likely to have the permission for. It never joins that group.
  static Task<> need_group(std::shared_ptr<AdminCore> self, std::string group);
  /// Replaces the instance, because librdkafka keeps asking a former coordinator for as long as that broker is up.
  static Task<> forget_coordinators(std::shared_ptr<AdminCore> self);

  /// One librdkafka Admin API call, which must use these options and this response queue.
  struct Request {
    rd_kafka_s* client;
    const rd_kafka_AdminOptions_s* options;
    rd_kafka_queue_s* queue;
  };
  using Ask = std::function<void(const Request&)>;
  /// Sends a request and returns the response event unless it has a top-level error. `operation`: RD_KAFKA_ADMIN_OP_*.
  static Task<EventPtr> ask(std::shared_ptr<AdminCore> self, int operation, std::string what, Ask ask);

  /// Calls f(client, timeout in ms), which blocks and returns a Result, on the blocking pool.
  template <class F>
  static auto run_blocking(std::shared_ptr<AdminCore> self, F f)
      -> Task<typename std::invoke_result_t<F&, rd_kafka_s*, int>::value_type> {
    auto instance = co_await self->instance();
    const int timeout_ms = static_cast<int>(self->timeout().count());
    auto call = blocking([instance = std::move(instance), timeout_ms, f = std::move(f)]() mutable {
      // Release here rather than on the worker: this may be the last reference.
      const std::shared_ptr<Instance> used = std::move(instance);
      return f(used->get(), timeout_ms);
    });
    auto result = co_await std::move(call).result();
    if (!result) co_return self->watch_->explain(std::move(result).error());
    co_return *std::move(result);
  }

 private:
  using Answer = Pending<EventPtr>;
  struct Call {
    std::shared_ptr<Answer> answer;
    std::string what;
    const Instance* instance;
    /// Only for the calls that librdkafka does not time out.
    std::chrono::steady_clock::time_point deadline;
  };

  static Task<> serve(std::shared_ptr<AdminCore> self);
  static Task<> serve_until_closed(std::shared_ptr<AdminCore> self);
  static Task<> end(std::shared_ptr<AdminCore> self);
  /// Prepares an instance with the current credentials.
  static Task<> renew(std::shared_ptr<AdminCore> self);
  /// The caller holds `renewing_`.
  static Task<> make_successor(std::shared_ptr<AdminCore> self, std::string group);
  static Task<> until_renewed(std::shared_ptr<AdminCore> self);
  /// Sends new calls to the successor, if there is one. Returns the previous instance once no call waits for it.
  std::shared_ptr<Instance> advance_renewal();
  Result<std::shared_ptr<Instance>> instance() const;
  Result<> begin(int operation, std::string what, const Ask& ask, const std::shared_ptr<Answer>& answer);
  void take_answer(EventPtr event);
  /// Fails the overdue calls. True if the current instance still has one of their requests, and so must be replaced.
  bool expire_calls();
  std::chrono::nanoseconds time_to_next_deadline() const;
  bool is_closing() const;

  const AdminOptions options_;
  const std::shared_ptr<Doorbell> doorbell_ = std::make_shared<Doorbell>();
  const std::shared_ptr<ConnectionWatch> watch_ = std::make_shared<ConnectionWatch>();

  static constexpr std::size_t kMaxReaders = 16;
  Semaphore readers_{kMaxReaders};

  Mutex renewing_;
  /// Of the newest instance. Guarded by `renewing_`.
  std::string group_;

  mutable std::mutex mutex_;
  std::shared_ptr<Instance> instance_;
  std::shared_ptr<Instance> successor_;
  std::shared_ptr<Instance> predecessor_;
  /// By the number that librdkafka returns with the response.
  std::map<std::uintptr_t, Call> open_;
  std::uintptr_t last_call_ = 0;
  bool closing_ = false;
  Event renewed_;
  Event closed_;
};

}  // namespace skerry::kafka::internal
