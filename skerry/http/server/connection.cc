// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server/connection.h"

#include <algorithm>
#include <chrono>

#include "skerry/async/go.h"
#include "skerry/async/internal/long_turn.h"
#include "skerry/async/internal/result_in_place.h"
#include "skerry/async/panic.h"
#include "skerry/async/race.h"
#include "skerry/base/clock.h"
#include "skerry/http/files/reader.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/transport/upgrade.h"

namespace skerry::http::internal {

void ServerWorker::change(std::int64_t difference) {
  buffered_bytes.add(difference);
  if (difference < 0 || !is_over_budget()) return;
  // Evict on the fullest worker: this one may only hold output that its clients are about to read.
  const std::shared_ptr<ServerWorker>& fullest =
      *std::ranges::max_element(all, {}, [](const auto& worker) { return worker->buffered_bytes.value(); });
  if (fullest.get() == this) return make_room();
  if (fullest->asked_for_room_.exchange(true)) return;
  const auto ask = [](std::shared_ptr<ServerWorker> worker) -> Task<> {
    worker->asked_for_room_ = false;
    worker->make_room();
    co_return;
  };
  go_on(*fullest->home, "http memory", ask, fullest);
}

bool ServerWorker::is_over_budget() const {
  std::uint64_t sum = 0;
  for (const std::shared_ptr<ServerWorker>& worker : all) sum += worker->buffered_bytes.value();
  return sum > options->max_buffered_bytes;
}

void ServerWorker::make_room() {
  while (!connections.empty() && is_over_budget()) {
    const auto weight = [now = home->turn_time()](const Connection* connection) {
      return connection->eviction_weight(now);
    };
    Connection* heaviest = *std::ranges::max_element(connections, {}, weight);
    if (weight(heaviest) == 0) break;
    telemetry->count_limit("max_buffered_bytes");
    heaviest->close_now();
  }
  // This worker has nothing left, so any excess is with another, which may get no further input to notice it.
  if (buffered_bytes.value() == 0) change(0);
}

namespace {

constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::string_view kHttp2Protocol = "h2";

// A newly connected client is about to send a request, and would treat an immediate close as a failure.
constexpr std::chrono::milliseconds kFirstRequestGrace{1'000};

class SniffingProtocol final : public ConnectionProtocol {
 public:
  SniffingProtocol(Connection& connection, ServerWorker& worker) : connection_(connection), worker_(worker) {
    connection_.set_deadline(steady_now() + worker.options->header_timeout);
  }

  void on_bytes(std::string_view bytes) override {
    if (!seen_.empty()) bytes = seen_.append(bytes);
    const bool may_be_http2 = kHttp2Preface.starts_with(bytes.substr(0, kHttp2Preface.size()));
    if (may_be_http2 && bytes.size() < kHttp2Preface.size()) {
      if (seen_.empty()) seen_ = bytes;
      return;
    }
    // The ALPN result takes precedence over the first bytes.
    const std::shared_ptr<const net::TlsInfo> tls = connection_.stream().tls();
    const bool is_http2 = tls && !tls->protocol.empty() ? tls->protocol == kHttp2Protocol : may_be_http2;
    // Keeps this object alive until the call is over.
    connection_.set_protocol(is_http2 ? make_http2_server(connection_, worker_)
                                      : make_http1_server(connection_, worker_));
    connection_.protocol().on_bytes(bytes);
    if (worker_.draining || connection_.reached_end()) connection_.protocol().drain();
  }
  bool on_peer_closed() override { return true; }
  void on_deadline(TimePoint) override {
    if (!worker_.draining) worker_.telemetry->count_limit("header_timeout");
    connection_.close_after_flush();
  }
  void drain() override { connection_.set_deadline(steady_now() + kFirstRequestGrace); }
  void on_closed() override {}

 private:
  Connection& connection_;
  ServerWorker& worker_;
  std::string seen_;
};

}  // namespace

std::unique_ptr<ConnectionProtocol> make_sniffing_protocol(Connection& connection, ServerWorker& worker) {
  return std::make_unique<SniffingProtocol>(connection, worker);
}

std::shared_ptr<const ConnectionInfo> connection_info(net::Stream& stream) {
  auto info = std::make_shared<ConnectionInfo>();
  info->peer = stream.peer_address().to_string();
  info->local = stream.local_address().to_string();
  info->tls = stream.tls();
  return info;
}

// Formatted once a second. The check uses the worker's turn time, which needs no clock read.
std::string_view current_date() {
  using namespace std::chrono_literals;
  thread_local std::chrono::steady_clock::time_point from;
  thread_local std::chrono::steady_clock::time_point until;
  thread_local std::string text;
  const auto now = Worker::current()->turn_time();
  if (now < from || now >= until) {
    const auto date = system_now();
    const auto second = std::chrono::floor<std::chrono::seconds>(date);
    text = http_date(second.time_since_epoch().count());
    from = now;
    until = now + (second + 1s - date);
  }
  return text;
}

Task<> ServerExchange::upgrade(Response& response) {
  response = error_response(http_error(501, "this connection does not support protocol upgrades"));
  respond(response);
  co_return;
}

bool ServerSink::begin() {
  if (exchange_ == nullptr) return false;
  Response* response = std::exchange(unsent_, nullptr);
  return response == nullptr || exchange_->begin_stream(*response);
}

namespace {

Error client_gone() { return Error::unavailable("the client disconnected or the response is already complete"); }

}  // namespace

Task<> ServerSink::write(std::string chunk) {
  if (exchange_ == nullptr) co_await client_gone();
  if (chunk.empty()) co_return;
  if (!begin()) co_await client_gone();
  exchange_->push_chunk(std::move(chunk));
  if (skerry::internal::is_turn_overdue()) co_await skerry::internal::give_way();
  while (exchange_ != nullptr && !exchange_->has_room()) co_await room_.wait("response body");
  if (exchange_ == nullptr) co_await client_gone();
}

Task<> ServerSink::write_files(FileReader* file) {
  while (true) {
    std::string text = file->take_text();
    if (!text.empty()) co_await write(std::move(text));
    std::optional<net::FileSlice> slice = co_await file->read_slice();
    if (!slice) co_return;
    if (exchange_ == nullptr) co_await client_gone();
    exchange_->push_file(*slice);
    while (exchange_ != nullptr && !exchange_->has_room()) co_await room_.wait("response file");
    if (exchange_ == nullptr) co_await client_gone();
  }
}

namespace {

Task<> send_body(Response* response, ServerSink* sink, BodyWriter writer) {
  if (response->producer) {
    co_await response->producer(std::move(writer));
    co_return;
  }
  if (FileReader* file = response->body.file(); file != nullptr && sink->can_write_files()) {
    co_await sink->write_files(file);
    co_return;
  }
  while (true) {
    std::optional<std::string> chunk = co_await response->body.read();
    if (!chunk) break;
    co_await writer.write(std::move(*chunk));
  }
  writer.set_trailers(response->body.take_trailers());
}

// The arguments must outlive the task.
// The status has been sent, so the client learns only that the response broke off. Either side may lose the connection.
void record_late_failure(RequestRecord& record, const Error& error) {
  record.set_failure(error);
  if (error.is_server_fault() || error.code() != Code::kUnavailable) log_failure(error);
}

Task<> stream_response(ServerWorker* worker, ServerExchange* exchange, RequestRecord* record, Response* response) {
  auto sink = std::make_shared<ServerSink>(exchange, response);
  exchange->sink = sink;
  if (!response->defer_head && !sink->begin()) co_return;
  bool complete = false;
  try {
    Task<> sending = send_body(response, sink.get(), BodyWriter(sink));
    if (response->ends_with_server) sending = race(std::move(sending), worker->stopping.wait());
    Result<> sent = co_await sending.result();
    complete = sent.has_value();
    // Without a sink the client has left, which is no failure of the server.
    if (!complete && exchange->sink != nullptr) record_late_failure(*record, sent.error());
  } catch (...) {
    worker->panics.add();
    record->record_panic(std::current_exception());
  }
  if (!complete) {
    exchange->abort_stream();
    co_return;
  }
  Headers trailers = std::move(response->trailers);
  const Headers late = sink->take_trailers();
  for (const auto [name, value] : late) trailers.add_validated(name, value);
  // Nothing was written, so the response consists of the head only.
  if (sink->head() != nullptr && trailers.empty()) {
    std::exchange(exchange->sink, nullptr)->detach();
    response->producer = nullptr;
    exchange->respond(*response);
    co_return;
  }
  if (!sink->begin()) co_return;
  exchange->finish_stream(std::move(trailers));
}

Task<> run_upgrade(ServerWorker* worker, ServerExchange* exchange, RequestRecord* record, Response* response) {
  try {
    const Result<> ended = co_await exchange->upgrade(*response).result();
    if (!ended) record_late_failure(*record, ended.error());
  } catch (...) {
    worker->panics.add();
    record->record_panic(std::current_exception());
  }
}

// These functions are not inlined, to keep their locals out of each request's coroutine frame.

[[gnu::noinline]] Task<Response> start_handling(const Handler& handler, Request& request) {
  return handler(std::move(request));
}

[[gnu::noinline]] Response failure_response(const Error& error) { return error_response(error_for_client(error)); }

[[gnu::noinline]] Response panic_response(const ErrorFormat* format) {
  return error_response_in(format, Error::internal("the server failed to handle the request"));
}

[[gnu::noinline]] Response stopping_response() { return error_response(Error::unavailable("the server is stopping")); }

}  // namespace

// Keep this coroutine frame small: there is one per request in flight.
Task<> serve_request(ServerWorker* worker, ServerExchange* exchange, Request* request) {
  if (worker->screened != nullptr && worker->screened->screen) worker->screened->screen(*request);
  RequestRecord record(*worker->telemetry, *request);
  Response response;
  const ErrorFormat* panic_format = nullptr;
  try {
    TaskLocal<RunningHandler> running({.worker = worker, .exchange = exchange, .panic_format = &panic_format});
    skerry::internal::ResultInPlace<Response> handled(start_handling(*worker->handler, *request));
    const bool answered = co_await handled;
    if (answered) {
      response = std::move(handled.value());
    } else {
      response = failure_response(handled.error());
    }
  } catch (...) {
    worker->panics.add();
    record.record_panic(std::current_exception());
    response = panic_response(panic_format);
  }
  // Sending is no part of the handler's cost.
  if (auto* fiber = worker->home->fiber(); fiber->is_timed() && !response.producer) fiber->time_steps(nullptr);
  if (response.upgrade && worker->draining) response = stopping_response();
  if (response.status >= 400) response.headers.remove(kOutsideHeader);
  record.set_response(response);
  if (response.upgrade) {
    co_await run_upgrade(worker, exchange, &record, &response);
  } else if (response.producer || !response.body.is_complete()) {
    co_await stream_response(worker, exchange, &record, &response);
  } else {
    exchange->respond(response);
  }
}

}  // namespace skerry::http::internal
