// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/counted_body.h"

#include <utility>

namespace skerry::http::internal {
namespace {

/// Counts what a producer writes.
class CountingSink final : public BodySink {
 public:
  CountingSink(BodyWriter writer, const CountBytes& count) : writer_(std::move(writer)), count_(count) {}
  Task<> write(std::string chunk) override {
    count_(chunk.size());
    return writer_.write(std::move(chunk));
  }
  void set_trailers(Headers trailers) override { writer_.set_trailers(std::move(trailers)); }
  ResponseHead* head() override { return writer_.head(); }

 private:
  BodyWriter writer_;
  const CountBytes& count_;
};

/// Counts what is read from a streamed body.
class CountingReader final : public BodyReader {
 public:
  CountingReader(Body body, CountBytes count) : body_(std::move(body)), count_(std::move(count)) {}
  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await body_.read();
    if (chunk) {
      count_(chunk->size());
    } else {
      trailers_ = body_.take_trailers();
    }
    co_return std::move(chunk);
  }
  Headers& trailers() override { return trailers_; }
  void lift_limits() override { body_.lift_limits(); }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Body body_;
  CountBytes count_;
  Headers trailers_;
};

}  // namespace

void count_body(Body& body, CountBytes count) {
  if (body.is_complete()) return count(body.bytes().size());
  const std::optional<std::uint64_t> size = body.size();
  body = Body(std::make_unique<CountingReader>(std::move(body), std::move(count)), size);
}

void count_body(Response& response, CountBytes count) {
  if (!response.producer) return count_body(response.body, std::move(count));
  response.producer = [producer = std::move(response.producer), count = std::move(count)](BodyWriter writer) mutable {
    return producer(BodyWriter(std::make_shared<CountingSink>(std::move(writer), count)));
  };
}

void count_body(Response& response, std::shared_ptr<std::uint64_t> bytes) {
  if (!response.producer && response.body.is_complete()) {
    *bytes += response.body.bytes().size();  // the common case needs no function, which would allocate
    return;
  }
  count_body(response, [bytes = std::move(bytes)](std::size_t size) { *bytes += size; });
}

void count_received_body(Request& request) {
  const auto bytes = std::make_shared<std::uint64_t>(0);
  count_body(request.body, [bytes](std::size_t size) { *bytes += size; });
  request.attach(ReceivedBody{bytes});
}

}  // namespace skerry::http::internal
