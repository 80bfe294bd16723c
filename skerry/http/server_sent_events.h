// SPDX-License-Identifier: Apache-2.0
//
// Server-sent events (SSE): a long-lived "text/event-stream" response, which browsers read with EventSource.
//
//   app.get("/prices", [market](http::Request request) -> Task<http::Response> {
//     co_return http::event_stream(request, [market](http::EventWriter events) -> Task<> {
//       Channel<Price> prices = market->since(events.last_event_id());
//       while (std::optional<Price> price = co_await prices.receive()) {
//         co_await events.send({.data = price->text, .event = "price", .id = price->id});
//       }
//     });
//   });
//
// The response ends when the client disconnects, and ends cleanly when the server shuts down. A browser then reconnects
// automatically and sends the ID of the last event that it received.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/message.h"

namespace skerry::http {

struct ServerSentEvent {
  /// The payload, which may have several lines. Line endings arrive as "\n".
  std::string data;
  /// The event type. Empty means "message".
  std::string event = {};
  /// The ID that the client sends when it reconnects. Empty keeps the previous ID.
  std::string id = {};
  /// How long the client should wait before reconnecting.
  std::optional<std::chrono::milliseconds> retry = std::nullopt;

  friend bool operator==(const ServerSentEvent&, const ServerSentEvent&) = default;
};

/// Appends the event in wire format. Fails with INVALID_ARGUMENT, appending nothing, if the type or ID contains a line
/// break, which could inject another field.
Result<> write_event(std::string& output, const ServerSentEvent& event);

class EventWriter;
/// Writes the events of one response. The response ends when the task finishes.
using EventProducer = std::function<Task<>(EventWriter)>;

/// An idle stream sends an empty comment at this interval, so that proxies do not close it.
inline constexpr std::chrono::milliseconds kEventHeartbeat{15'000};

/// Returns a response that streams the events that `producer` sends.
Response event_stream(const Request& request, EventProducer producer,
                      std::chrono::milliseconds heartbeat = kEventHeartbeat);

/// A handle for writing to an event stream. Tasks on the connection's worker may share it.
class EventWriter {
 public:
  /// Sends an event, waiting under backpressure. Fails with UNAVAILABLE if the client disconnected, or like
  /// write_event.
  Task<> send(ServerSentEvent event);
  /// The ID of the last event that the client received on an earlier connection. Empty for a new client.
  const std::string& last_event_id() const;

 private:
  struct Shared;
  friend Response event_stream(const Request& request, EventProducer producer, std::chrono::milliseconds heartbeat);
  explicit EventWriter(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  static Task<> keep_alive(std::shared_ptr<Shared> shared, std::chrono::milliseconds interval);

  std::shared_ptr<Shared> shared_;
};

/// Reads a stream of events:
///
///   http::EventReader events(std::move(response.body));
///   while (std::optional<http::ServerSentEvent> event = co_await events.next()) use(event->data);
class EventReader {
 public:
  /// The default limit on the size of one event, including field names and comments.
  static constexpr std::size_t kMaxEventBytes = std::size_t{1} << 20;

  explicit EventReader(Body body, std::size_t max_event_bytes = kMaxEventBytes)
      : body_(std::move(body)), max_event_bytes_(max_event_bytes) {}

  /// Returns the next event, with the most recently sent `id`, or nullopt at the end of the stream. Fails with
  /// RESOURCE_EXHAUSTED if an event exceeds `max_event_bytes`, or like Body::read.
  Task<std::optional<ServerSentEvent>> next();

 private:
  /// The next complete line; nullopt when more must be read.
  std::optional<std::string_view> take_line();
  void take_field(std::string_view line);

  Body body_;
  std::size_t max_event_bytes_;
  std::string received_;
  std::size_t from_ = 0;
  /// How far `received_` has been searched for a line ending.
  std::size_t scanned_ = 0;
  std::size_t event_bytes_ = 0;
  bool begun_ = false;
  bool after_return_ = false;
  bool has_data_ = false;
  ServerSentEvent event_;
  std::string last_id_;
};

}  // namespace skerry::http
