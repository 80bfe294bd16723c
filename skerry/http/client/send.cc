// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/send.h"

#include <utility>

#include "skerry/async/go.h"
#include "skerry/base/defer.h"
#include "skerry/http/client/response_reader.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_span.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/transport/trace.h"

namespace skerry::http::internal {
namespace {

/// Reads the response of an exchange that it owns.
class ExchangeReader final : public ResponseReader {
 public:
  explicit ExchangeReader(std::shared_ptr<ClientExchange> exchange) : exchange_(std::move(exchange)) {}
  ~ExchangeReader() override { exchange_->abandon(abandoned()); }
  Task<std::optional<std::string>> read() override { return exchange_->read(); }
  Headers& trailers() override { return exchange_->inbound().trailers(); }

 private:
  std::shared_ptr<ClientExchange> exchange_;
};

/// Abandons an exchange that never received a response.
class ExchangeGuard {
 public:
  ExchangeGuard() = default;
  ~ExchangeGuard() {
    if (exchange_) exchange_->abandon(abandoned());
  }
  ExchangeGuard(const ExchangeGuard&) = delete;
  ExchangeGuard& operator=(const ExchangeGuard&) = delete;
  void hold(std::shared_ptr<ClientExchange> exchange) { exchange_ = std::move(exchange); }
  const std::shared_ptr<ClientExchange>& get() const { return exchange_; }
  std::shared_ptr<ClientExchange> release() { return std::move(exchange_); }

 private:
  std::shared_ptr<ClientExchange> exchange_;
};

/// Sends a streamed body, possibly while the response is arriving. Ends with the exchange.
Task<> send_stream(std::shared_ptr<ClientExchange> exchange, Body body) {
  exchange->sender = skerry::internal::Fiber::current();
  const Defer gone([&] { exchange->sender = nullptr; });
  while (!exchange->is_over()) {
    Result<std::optional<std::string>> chunk = co_await body.read().result();
    if (!chunk) {
      exchange->abandon(std::move(chunk).error());
      co_return;
    }
    if (!*chunk) {
      exchange->end(body.take_trailers());
      co_return;
    }
    const Result<> written = co_await exchange->write(std::move(**chunk)).result();
    if (!written) co_return;
  }
}

/// Sends the request once and waits for the response headers. Stores the exchange in `*exchange` as soon as it exists.
Task<ResponseHead> try_request(const ClientCall* call, const Request* request, Body* stream, ExchangeGuard* exchange) {
  const bool empty = stream == nullptr && request->body.bytes().empty();
  exchange->hold(co_await call->start(request, empty));
  if (stream != nullptr) {
    go_named("request body", send_stream, exchange->get(), std::move(*stream));
  } else if (!empty) {
    exchange->get()->send_whole(request->body.bytes(), request->body.trailers());
  }
  const std::chrono::milliseconds limit = call->options().first_byte_timeout;
  if (limit.count() > 0) {
    if (stream != nullptr) co_await exchange->get()->request_over();
    co_return co_await head_in_time(exchange->get(), request->authority, limit);
  }
  co_return co_await exchange->get()->head();
}

void set_content_length(Headers& headers, std::optional<std::uint64_t> size) {
  headers.remove("content-length");
  if (size && *size > 0) headers.add_validated("content-length", std::to_string(*size));
}

void note_error_response(const Request& request, Response& response) {
  response.headers.remove(kOutsideHeader);
  if (request.attached<KnownAsOutside>() == nullptr && SystemBoundary::is_outside(request.authority)) {
    response.headers.add_validated(kOutsideHeader, request.authority);
  }
}

}  // namespace

Task<std::shared_ptr<ClientExchange>> ClientCall::start(const RequestHead* head, bool end) const {
  if (endpoint) return pool->start_at(Endpoint{.address = *endpoint}, head, end);
  return pool->start(head, end);
}

Error abandoned() { return Error::cancelled("the request was cancelled"); }

Error after_attempt(Error error) {
  if (!is_retry_safe(error)) return error;
  return Error(error.code(), "the request may have been processed, and its retry failed: " + error.message())
      .as_server_fault()
      .caused_by(std::move(error));
}

Request copy_of(const Request& request) {
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): copies only the head.
  return Request(RequestHead(request), Body(request.body.bytes(), request.body.trailers()));
}

bool is_idempotent(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS" || method == "PUT" || method == "DELETE" ||
         method == "TRACE";
}

Body body_of(std::shared_ptr<ClientExchange> exchange, const Headers& headers) {
  if (exchange->is_complete()) {
    return Body(exchange->inbound().take_buffered(), std::move(exchange->inbound().trailers()));
  }
  std::optional<std::uint64_t> size;
  if (const std::optional<std::string_view> length = headers.get("content-length")) {
    // The connection has validated the header if it frames the body.
    std::uint64_t parsed = 0;
    for (const char digit : length->substr(0, kMaxContentLengthDigits)) {
      parsed = parsed * 10 + static_cast<std::uint64_t>(digit - '0');
    }
    size = parsed;
  }
  return Body(std::make_unique<ExchangeReader>(std::move(exchange)), size);
}

Task<Response> send_once(ClientCall call, Request request) {
  const ClientOptions& options = call.options();
  ClientSpan span(request);
  // A stream can be read once, so such a request is sent once.
  std::optional<Body> stream;
  if (!request.body.is_complete()) stream.emplace(std::move(request.body));
  inject_trace(request.headers, request.authority);
  set_content_length(request.headers, stream ? stream->size() : request.body.size());
  const bool restores = options.decompress_bytes_max > 0 && ask_for_compression(request);
  // The server may have processed an earlier attempt even if the last attempt never reached it.
  bool maybe_processed = false;
  for (std::size_t attempt = 1;; ++attempt) {
    ExchangeGuard exchange;
    Result<ResponseHead> head = co_await try_request(&call, &request, stream ? &*stream : nullptr, &exchange).result();
    if (!head && exchange.get() && !stream && attempt < options.max_attempts) {
      const bool safe = is_retry_safe(head.error());
      const bool stale = exchange.get()->stale && is_idempotent(request.method);
      maybe_processed = maybe_processed || !safe;
      if (stale || safe) continue;
    }
    span.finish(head ? nullptr : &head.error(), head ? head->status : 0);
    if (!head) co_return maybe_processed ? after_attempt(std::move(head).error()) : std::move(head).error();
    Response response(std::move(*head));
    response.body = body_of(exchange.release(), response.headers);
    if (is_redirect(response) && call.follows && options.redirects.max > 0) {
      if (restores) request.headers.remove("accept-encoding");
      co_return co_await follow_redirects(std::move(call), std::move(request), !stream, std::move(response));
    }
    if (response.status >= 400) note_error_response(request, response);
    if (restores) restore_compressed(response, options.decompress_bytes_max);
    co_return std::move(response);
  }
}

Task<Response> send(ClientCall call, Request request) {
  // Added once rather than per redirect, so that headers removed for another origin stay removed.
  for (const Headers::Field field : call.options().headers) {
    if (!request.headers.contains(field.name)) request.headers.add_validated(field.name, field.value);
  }
  if (call.options().total_timeout.count() > 0) return send_in_time(std::move(call), std::move(request));
  return send_by_policy(std::move(call), std::move(request));
}

Task<Response> send_by_policy(ClientCall call, Request request) {
  if (call.options().retry) return send_with_retries(std::move(call), std::move(request));
  return send_once(std::move(call), std::move(request));
}

}  // namespace skerry::http::internal
