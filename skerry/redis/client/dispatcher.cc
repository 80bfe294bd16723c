// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/dispatcher.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/async/internal/unwinding.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::redis::internal {
namespace {

constexpr BackoffPolicy kFailoverBackoff{.first = std::chrono::milliseconds(10), .max = std::chrono::milliseconds(250)};
constexpr std::chrono::milliseconds kUnblockInterval{1};

// Closing the connection would end the command too, but lose a reply that is on its way. Until the command has
// reached the server, CLIENT UNBLOCK does nothing.
Task<> unblock(Node* node, const Connection* connection) {
  for (std::uint32_t attempt = 1; !connection->is_idle(); ++attempt) {
    Reply reply;
    if (!connection->id().is_null()) {
      const Command command("CLIENT", "UNBLOCK", connection->id().text());
      const Batch batch{{&command, 1}, {&reply, 1}};
      co_await node->send(batch);
    }
    co_await sleep(attempt * kUnblockInterval);
    if (reply.is_error()) co_return;
  }
}

Task<> exchange_on_lease(Request& request) {
  Result<> exchanged = co_await request.lease->connection().exchange(request.batch);
  co_await std::move(exchanged);
}

// Client::eval answers NOSCRIPT by sending the source, so it is routine.
bool is_worth_reporting(const Error& error) { return error.detail("redis_error") != "NOSCRIPT"; }

Error counted_error(Error error) {
  if (is_worth_reporting(error)) {
    telemetry::current()
        .metrics()
        .counter("redis_client_errors_total", "Failed Redis calls", {{"code", code_name(error.code())}})
        .increment();
  }
  // Reply::error() marks the error replies.
  return error.has_private_message() ? std::move(error) : std::move(error).as_server_fault();
}

Result<> misuse(std::string message) {
  return fail(Error(Code::kInvalidArgument, std::move(message)).as_server_fault());
}

}  // namespace

Dispatcher::Dispatcher(std::shared_ptr<const Settings> settings)
    : settings_(std::move(settings)), topology_(std::make_shared<Topology>(settings_)) {}

const Dispatcher::KnownCommand& Dispatcher::known(std::string_view name) {
  telemetry::Telemetry* const current = &telemetry::current();
  if (std::exchange(telemetry_, current) != current || known_.size() > kMaxCachedCommandNames) {
    known_.clear();
    recent_.fill(nullptr);
  }
  const std::size_t ends = name.empty() ? 0 : static_cast<unsigned char>(name.front() + 3 * name.back());
  const KnownCommands::value_type*& recent = recent_[(name.size() + ends) % recent_.size()];
  if (recent != nullptr && recent->first == name) return recent->second;
  auto found = known_.find(name);
  if (found == known_.end()) {
    const telemetry::Histogram duration = current->metrics().histogram(
        "redis_client_call_seconds", "Duration of Redis calls, including retries", {{"command", upper_case(name)}});
    found = known_.emplace(name, KnownCommand{CommandTraits(name), duration}).first;
  }
  recent = &*found;
  return found->second;
}

Result<> Dispatcher::classify(Request& request, std::span<const Command> commands) {
  for (const Command& command : commands) {
    const std::string_view name = command[0];
    if (name.contains(' ')) return misuse("pass each word of a Redis command as a separate argument");
    const auto& [traits, duration] = known(name);
    if (name == request.operation) request.duration = duration;
    if (traits.changes_connection(command)) {
      return misuse(fmt::format(
          "{} would change a shared Redis connection; use transaction(), watch(), subscribe() or the client's options",
          upper_case(name)));
    }
    if (traits.pops()) request.batch.pops = true;
    if (!traits.is_read_only()) request.is_repeatable = false;
    if (const std::uint16_t slot = is_cluster() ? traits.slot(command) : 0; slot != 0) {
      // The nodes would redirect such a transaction back and forth.
      if (request.is_atomic && request.slot != 0 && request.slot != slot) {
        return misuse("the keys of a transaction in a Redis cluster need the same {hash tag}");
      }
      request.slot = slot;
    }
    if (const auto block_time = traits.block_time(command)) {
      request.needs_dedicated_connection = true;
      request.batch.block_time = std::min(request.batch.block_time + *block_time, kBlocksForever);
    }
  }
  return {};
}

Task<> Dispatcher::discover() {
  const Result<> refreshed = co_await topology_->refresh().result();
  if (!refreshed) co_await counted_error(refreshed.error());
}

// A command outside any trace does not start one.
Task<> Dispatcher::execute(Request& request) {
  return telemetry::current_span().valid() ? deliver_in_span(request) : deliver(request);
}

Task<> Dispatcher::deliver_in_span(Request& request) {
  telemetry::Span span = telemetry::Span::start(upper_case(request.operation), {.kind = telemetry::SpanKind::kClient});
  // After the status, which makes an unsampled span record.
  const Defer describe([&] {
    if (const Error* deadline = skerry::internal::unwinding_deadline()) span.fail(*deadline);
    if (!span.recording()) return;
    span.set("db.system.name", "redis");
    span.set("db.operation.name", span.name());
    if (request.batch.commands.size() > 1) span.set("db.operation.batch.size", request.batch.commands.size());
    if (request.node) {
      span.set("server.address", request.node->address().host);
      span.set("server.port", request.node->address().port);
    }
  });
  Result<> delivered = co_await deliver(request).result();
  if (!delivered && is_worth_reporting(delivered.error())) {
    // The text of an error reply may quote keys and values.
    const std::string_view prefix = delivered.error().detail("redis_error");
    span.fail(code_name(delivered.error().code()),
              prefix.empty() ? std::string_view(delivered.error().message()) : prefix);
  }
  co_await std::move(delivered);
}

Task<> Dispatcher::deliver(Request& request) {
  const Worker& worker = *Worker::current();
  const auto start = worker.turn_time();
  telemetry::Histogram duration = request.duration ? *request.duration : known(request.operation).duration;
  const Defer observe([&] { duration.observe(worker.turn_time() - start); });
  const bool is_pinned = request.lease || request.node;
  if (!topology_->is_known()) co_await discover();
  if (topology_->is_outdated()) co_await topology_->catch_up();
  if (!request.node) request.node = topology_->node_for(request.slot);

  for (std::uint32_t attempt = 1;; ++attempt) {
    Result<> sent;
    if (request.lease || request.needs_dedicated_connection) {
      sent = co_await send_dedicated(request).result();
    } else if (Connection* connection = request.node->ready_connection()) {
      sent = co_await connection->exchange(request.batch);
    } else {
      sent = co_await request.node->send(request.batch).result();
    }
    const auto refusal = std::ranges::find_if(request.batch.replies, &Reply::is_error);
    if (sent && refusal == request.batch.replies.end()) co_return;

    const Error error = sent ? refusal->error() : sent.error();
    request.was_refused = sent.has_value();
    const FailedAttempt failed{settings_->deployment, attempt, request.is_repeatable,
                               is_cluster() && request.node == topology_->node_for(request.slot)};
    const Remedy remedy =
        sent ? remedy_for_refusal(failed, *refusal, request.node->address()) : remedy_for_failure(failed, error);
    apply(remedy, request);
    if (sent && !request.is_atomic) co_return;
    if (remedy.repeat == Repeat::kNever || is_pinned) co_await counted_error(error);
    request.lease.reset();
    if (remedy.repeat == Repeat::kNow) continue;

    const auto deadline = start + settings_->options.timeout;
    const auto next_attempt = steady_now() + backoff_delay(kFailoverBackoff, attempt);
    if (next_attempt >= deadline) co_await counted_error(error);
    co_await sleep_until(next_attempt);
    const Result<> refreshed = co_await with_deadline(deadline, topology_->refresh()).result();
    if (!refreshed) co_await counted_error(error);
    request.node = topology_->node_for(request.slot);
    request.batch.asking = false;
  }
}

Task<> Dispatcher::send_dedicated(Request& request) {
  if (!request.lease) request.lease = co_await request.node->lease();
  // A frozen primary says nothing when it is replaced, and this worker may make no other call that would find out.
  const bool needs_watching = request.batch.block_time.count() > 0 && settings_->deployment != Deployment::kStandalone;
  Task<> sent = exchange_on_lease(request);
  if (needs_watching) sent = race(std::move(sent), topology_->keep_current());
  if (request.batch.pops) {
    // Each of put_back's steps has its own limit.
    sent = finally(std::move(sent),
                   [this, &request](bool succeeded) -> Task<> {
                     if (!succeeded) co_await put_back(request);
                   },
                   {.timeout = 3 * options().timeout});
  }
  co_await std::move(sent);
}

Task<> Dispatcher::put_back(Request& request) {
  (void)co_await with_timeout(options().timeout, unblock(request.node.get(), &request.lease->connection())).result();
  request.lease->connection().close(Error::cancelled("its caller has left"));
  for (std::size_t i = request.batch.commands.size(); i-- > 0;) {
    Reply& reply = request.batch.replies[i];
    const std::optional<Command> undo = undo_pop(request.batch.commands[i], reply);
    if (!undo) continue;
    Request undoing{.batch = {{&*undo, 1}, {&reply, 1}}, .operation = (*undo)[0]};
    co_await classify(undoing, undoing.batch.commands);
    const Result<> undone = co_await with_timeout(options().timeout, execute(undoing)).result();
    if (!undone)
      log::error("cannot put back what a cancelled Redis command has popped", {{"error", undone.error().to_string()}});
  }
}

void Dispatcher::apply(const Remedy& remedy, Request& request) {
  if (remedy.repair == Repair::kReconnect) request.node->reconnect();
  if (remedy.repair == Repair::kRefresh) topology_->refresh_in_background();
  if (remedy.repair == Repair::kAskOtherNodes) topology_->doubt(*request.node);
  if (!remedy.target) return;
  request.node = topology_->node_at(*remedy.target);
  request.batch.asking = remedy.asking;
}

}  // namespace skerry::redis::internal
