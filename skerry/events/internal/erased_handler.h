// SPDX-License-Identifier: Apache-2.0
//
// ErasedHandler hides an event handler's message type and signature behind one function type.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/events/publish.h"
#include "skerry/events/subscribe.h"

namespace skerry::events::internal {

/// A handler for a record's bytes. The transaction is null for a handler without one.
struct ErasedHandler {
  std::string type;
  bool transactional = false;
  /// Fails with INVALID_ARGUMENT if the bytes do not parse as the message type.
  std::function<Task<>(EventContext, sql::Transaction*)> handle;
  DataFormat format = DataFormat::kProtobuf;
  const EventSchema* schema = nullptr;
  /// Set if the handler takes a batch.
  std::function<Task<>(std::vector<EventContext>, sql::Transaction*)> handle_batch = nullptr;
};

/// Error detail for data that does not parse as its message type.
inline constexpr std::string_view kUndecodableDetail = "undecodable";

template <class T>
Result<T> parse(const CloudEvent& event) {
  std::string problem;
  if (event.format != kFormatOf<T>) {
    problem = event.format == DataFormat::kJson ? ": expected protobuf, got JSON" : ": expected JSON, got protobuf";
  } else if constexpr (ProtobufMessage<T>) {
    T message;
    if (message.ParseFromString(event.data)) return message;
  } else {
    Result<T> message = parse_json<T>(event.data);
    if (message) return message;
    problem = fmt::format(": {}", message.error().message());
  }
  return fail(
      Error::invalid_argument("cannot parse {} bytes of event data as {}{}", event.data.size(), event.type, problem)
          .with_detail(std::string(kUndecodableDetail), "yes"));
}

template <class H, class... Arguments>
inline constexpr bool kTakes = std::is_invocable_r_v<Task<>, H&, Arguments...>;

template <class T, class H>
inline constexpr bool kTransactional = kTakes<H, T, EventContext, sql::Transaction&> ||
                                       std::conjunction_v<std::bool_constant<!kTakes<H, T, EventContext>>,
                                                          std::is_invocable_r<Task<>, H&, T, sql::Transaction&>>;

// The transaction outlives the task.
template <class T, class H>
Task<> call(std::shared_ptr<H> handler, EventContext context, sql::Transaction* tx) {
  T message = co_await parse<T>(context.event());
  if constexpr (kTakes<H, T, EventContext, sql::Transaction&>) {
    co_await (*handler)(std::move(message), context, *tx);
  } else if constexpr (kTakes<H, T, EventContext>) {
    co_await (*handler)(std::move(message), context);
  } else if constexpr (kTransactional<T, H>) {
    co_await (*handler)(std::move(message), *tx);
  } else if constexpr (kTakes<H, T>) {
    co_await (*handler)(std::move(message));
  } else {
    static_assert(sizeof(H) == 0,
                  "an event handler must return Task<> and take (T), (T, EventContext), (T, sql::Transaction&) or "
                  "(T, EventContext, sql::Transaction&), or else (Batch<T>) or (Batch<T>, sql::Transaction&)");
  }
}

// A concept stops at the first match, so a generic lambda for one event is never tried with a batch.
template <class H, class T>
concept TakesOneEvent = kTransactional<T, H> || kTakes<H, T, EventContext> || kTakes<H, T>;
template <class H, class T>
concept TakesBatch = (!TakesOneEvent<H, T>) && (kTakes<H, Batch<T>, sql::Transaction&> || kTakes<H, Batch<T>>);

template <class T, class H>
Task<> call_with_batch(std::shared_ptr<H> handler, std::vector<EventContext> contexts, sql::Transaction* tx) {
  Batch<T> batch;
  for (const EventContext& context : contexts) {
    T message = co_await parse<T>(context.event());
    batch.push_back({std::move(message), context});
  }
  if constexpr (kTakes<H, Batch<T>, sql::Transaction&>) {
    co_await (*handler)(std::move(batch), *tx);
  } else {
    co_await (*handler)(std::move(batch));
  }
}

template <class T, class H>
  requires TakesBatch<H, T>
ErasedHandler erase(H handler) {
  const auto handle = std::bind_front(&call_with_batch<T, H>, std::make_shared<H>(std::move(handler)));
  return {.type = event_type<T>(),
          .transactional = kTakes<H, Batch<T>, sql::Transaction&>,
          .handle = [handle](EventContext context, sql::Transaction* tx) { return handle(std::vector{context}, tx); },
          .format = kFormatOf<T>,
          .schema = &schema_of<T>(),
          .handle_batch = handle};
}

template <class T, class H>
ErasedHandler erase(H handler) {
  return {.type = event_type<T>(),
          .transactional = kTransactional<T, H>,
          .handle = [shared = std::make_shared<H>(std::move(handler))](
                        EventContext context, sql::Transaction* tx) { return call<T, H>(shared, context, tx); },
          .format = kFormatOf<T>,
          .schema = &schema_of<T>()};
}

}  // namespace skerry::events::internal
