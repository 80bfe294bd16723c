// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client.h"

#include <algorithm>

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/redis/client/dispatcher.h"
#include "skerry/redis/routing/remedy.h"

// The coroutines look up their dispatcher when they start: a task may be created on one worker and awaited on another.
namespace skerry::redis {
namespace {

using internal::Dispatcher;
using internal::Dispatchers;
using internal::Node;
using internal::Request;

constexpr BackoffPolicy kWatchBackoff{
    .first = std::chrono::milliseconds(1), .max = std::chrono::milliseconds(200), .jitter = 1};
constexpr int kScanBatchSize = 1000;

Task<Reply> run_command(Dispatchers& dispatchers, Command command, std::shared_ptr<Node> node = nullptr) {
  Dispatcher& dispatcher = dispatchers.local();
  Reply reply;
  Request request{.batch = {{&command, 1}, {&reply, 1}}, .operation = command[0], .node = std::move(node)};
  co_await dispatcher.classify(request, request.batch.commands);
  co_await dispatcher.execute(request);
  if (request.lease) request.lease->mark_reusable();
  co_return std::move(reply);
}

Task<std::optional<std::string>> optional_text(Task<Reply> call) {
  Reply reply = co_await call;
  if (reply.is_null()) co_return std::nullopt;
  co_return std::move(reply).text();
}

Task<> without_reply(Task<Reply> call) { co_await call; }

Task<Reply> evaluate_script(Dispatchers& dispatchers, const Script* script, Command by_digest) {
  Result<Reply> reply = co_await run_command(dispatchers, by_digest).result();
  if (reply || reply.error().detail("redis_error") != "NOSCRIPT") co_return co_await std::move(reply);
  Command with_source("EVAL", script->source());
  for (std::size_t i = 2; i < by_digest.size(); ++i) with_source.add(by_digest[i]);
  co_return co_await run_command(dispatchers, std::move(with_source));
}

// One command of a pipeline in a cluster, where each may go to another node.
Task<> run_pipeline_part(Dispatcher* dispatcher, internal::Batch batch) {
  Request request{.batch = batch, .operation = batch.commands[0][0]};
  co_await dispatcher->classify(request, batch.commands);
  const Result<> executed = co_await dispatcher->execute(request).result();
  if (executed || request.was_refused) co_return;
  // Other parts may have run.
  co_await Error(executed.error()).with_detail("outcome", "unknown");
}

Task<std::vector<Reply>> run_pipeline(Dispatchers& dispatchers, std::vector<Command> commands) {
  Dispatcher& dispatcher = dispatchers.local();
  std::vector<Reply> replies(commands.size());
  Request request{.batch = {commands, replies}, .operation = "PIPELINE", .is_atomic = false};
  co_await dispatcher.classify(request, commands);
  // A blocking command such as WAIT must follow the others on the same connection.
  if (dispatcher.is_cluster() && !request.needs_dedicated_connection) {
    // Parts that waited for the slot map one by one would overtake each other.
    if (!dispatcher.topology().is_known()) co_await dispatcher.discover();
    // Each part is a pending call, and the calls of other tasks need room too.
    const std::size_t slice = std::max<std::size_t>(dispatcher.options().max_pending_calls / 4, 1);
    for (std::size_t start = 0; start < commands.size(); start += slice) {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (std::size_t i = start; i < std::min(start + slice, commands.size()); ++i) {
          scope.go(run_pipeline_part, &dispatcher, internal::Batch{{&commands[i], 1}, {&replies[i], 1}});
        }
        co_return;
      });
    }
  } else if (!commands.empty()) {
    co_await dispatcher.execute(request);
    if (request.lease) request.lease->mark_reusable();
  }
  co_return std::move(replies);
}

// Returns the reply to EXEC. `watching` is the connection that has sent WATCH, if any.
Task<Reply> run_transaction(Dispatchers& dispatchers, std::vector<Command> commands,
                            std::unique_ptr<Node::Lease> watching = nullptr, bool asking = false) {
  Dispatcher& dispatcher = dispatchers.local();
  Request request{.operation = "MULTI", .lease = std::move(watching)};
  co_await dispatcher.classify(request, commands);
  commands.insert(commands.begin(), Command("MULTI"));
  commands.emplace_back("EXEC");
  std::vector<Reply> replies(commands.size());
  request.batch = {.commands = commands, .replies = replies, .asking = asking};
  Result<> executed = co_await dispatcher.execute(request).result();
  if (replies.front().is_error()) {
    co_return replies.front()
        .error()
        .annotate("MULTI was refused, so the commands may have run one by one")
        .with_detail("outcome", "unknown");
  }
  co_await std::move(executed);
  if (request.lease) request.lease->mark_reusable();
  co_return std::move(replies.back());
}

Task<std::vector<Reply>> elements_of(Task<Reply> call) { co_return (co_await call).elements(); }

Task<std::vector<Reply>> run_watched(Dispatchers& dispatchers, Command watch,
                                     std::function<Task<std::vector<Command>>()> prepare) {
  for (std::uint32_t attempt = 1;; ++attempt) {
    Reply watched;
    Request request{.batch = {{&watch, 1}, {&watched, 1}},
                    .operation = "WATCH",
                    .slot = internal::slot_of(watch[1]),
                    .needs_dedicated_connection = true};
    co_await dispatchers.local().execute(request);
    std::vector<Command> commands = co_await prepare();
    Result<Reply> reply =
        co_await run_transaction(dispatchers, std::move(commands), std::move(request.lease), request.batch.asking)
            .result();
    if (reply && !reply->is_null()) co_return std::move(*reply).elements();
    // A connection that was lost before EXEC, or a slot that has moved, is handled like a conflict.
    const bool may_repeat =
        reply || (reply.error().code() == Code::kUnavailable && !internal::may_have_run(reply.error()));
    if (!may_repeat || attempt == kMaxWatchAttempts) {
      co_await std::move(reply);
      co_return Error::aborted("the watched keys changed in each of {} attempts; consider a script", attempt)
          .as_server_fault();
    }
    co_await sleep(backoff_delay(kWatchBackoff, attempt));
  }
}

Task<std::vector<std::shared_ptr<Node>>> current_primaries(Dispatchers& dispatchers) {
  internal::Topology& topology = dispatchers.local().topology();
  co_await topology.refresh();
  co_return topology.primaries();
}

Task<std::vector<Reply>> run_on_primaries(Dispatchers& dispatchers, Command command) {
  std::vector<Reply> replies;
  for (const std::shared_ptr<Node>& node : co_await current_primaries(dispatchers)) {
    replies.push_back(co_await run_command(dispatchers, command, node));
  }
  co_return std::move(replies);
}

Task<> scan_primaries(Dispatchers& dispatchers, std::string pattern,
                      std::function<Task<>(std::vector<std::string>)> visit) {
  for (const std::shared_ptr<Node>& node : co_await current_primaries(dispatchers)) {
    std::string cursor = "0";
    do {
      const Reply page =
          co_await run_command(dispatchers, Command("SCAN", cursor, "MATCH", pattern, "COUNT", kScanBatchSize), node);
      cursor = page[0].text();
      std::vector<std::string> keys;
      for (const Reply& key : page[1].elements()) keys.push_back(key.text());
      if (!keys.empty()) co_await visit(std::move(keys));
    } while (cursor != "0");
  }
}

}  // namespace

Result<Client> Client::make(ClientOptions options) {
  Result<std::shared_ptr<internal::Settings>> settings = internal::parse_settings(std::move(options));
  if (!settings) return fail(std::move(settings).error().as_server_fault());
  if ((*settings)->uses_tls) {
    Result<std::shared_ptr<net::TlsClient>> tls = net::TlsClient::make((*settings)->options.tls);
    if (!tls) return fail(std::move(tls).error().as_server_fault());
    (*settings)->tls = *std::move(tls);
  }
  return Client(std::make_shared<Dispatchers>(*std::move(settings)));
}

Task<Reply> Client::call(Command command) const { return run_command(*dispatchers_, std::move(command)); }

Task<std::optional<std::string>> Client::get(std::string_view key) const { return optional_text(call("GET", key)); }

Task<> Client::set(std::string_view key, std::string_view value, std::optional<std::chrono::milliseconds> ttl) const {
  return without_reply(ttl ? call("SET", key, value, "PX", ttl->count()) : call("SET", key, value));
}

Task<Reply> Client::run_script(const Script& script, Command by_digest) const {
  return evaluate_script(*dispatchers_, &script, std::move(by_digest));
}

Task<std::vector<Reply>> Client::pipeline(std::vector<Command> commands) const {
  return run_pipeline(*dispatchers_, std::move(commands));
}

Task<std::vector<Reply>> Client::transaction(std::vector<Command> commands) const {
  return elements_of(run_transaction(*dispatchers_, std::move(commands)));
}

Task<std::vector<Reply>> Client::watch(const std::vector<std::string_view>& keys,
                                       std::function<Task<std::vector<Command>>()> prepare) const {
  return run_watched(*dispatchers_, Command("WATCH", keys), std::move(prepare));
}

Task<std::vector<Reply>> Client::call_on_primaries(Command command) const {
  return run_on_primaries(*dispatchers_, std::move(command));
}

Task<> Client::scan(std::string pattern, std::function<Task<>(std::vector<std::string>)> visit) const {
  return scan_primaries(*dispatchers_, std::move(pattern), std::move(visit));
}

Task<Subscription> Client::subscribe(SubscribeOptions options) const {
  return Subscription::open(dispatchers_, std::move(options));
}

}  // namespace skerry::redis
