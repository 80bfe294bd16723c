// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/counted_body.h"

#include <utility>

namespace skerry::http::internal {
namespace {

/// Counts what a producer writes.
class CountingSink final : public BodySink {
 public:
  CountingSink(BodyWriter writer, std::uint64_t& bytes) : writer_(std::move(writer)), bytes_(bytes) {}
  Task<> write(std::string chunk) override {
    bytes_ += chunk.size();
    return writer_.write(std::move(chunk));
  }
  void set_trailers(Headers trailers) override { writer_.set_trailers(std::move(trailers)); }
  ResponseHead* head() override { return writer_.head(); }

 private:
  BodyWriter writer_;
  std::uint64_t& bytes_;
};

/// Counts what is read from a streamed body.
class CountingReader final : public BodyReader {
 public:
  CountingReader(Body body, std::shared_ptr<std::uint64_t> bytes) : body_(std::move(body)), bytes_(std::move(bytes)) {}
  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await body_.read();
    if (chunk) {
      *bytes_ += chunk->size();
    } else {
      trailers_ = body_.take_trailers();
    }
    co_return std::move(chunk);
  }
  Headers& trailers() override { return trailers_; }

 private:
  Body body_;
  std::shared_ptr<std::uint64_t> bytes_;
  Headers trailers_;
};

}  // namespace

void count_body(Response& response, std::shared_ptr<std::uint64_t> bytes) {
  if (response.producer) {
    response.producer = [producer = std::move(response.producer), bytes = std::move(bytes)](BodyWriter writer) mutable {
      return producer(BodyWriter(std::make_shared<CountingSink>(std::move(writer), *bytes)));
    };
  } else if (response.body.is_complete()) {
    *bytes += response.body.bytes().size();
  } else {
    const std::optional<std::uint64_t> size = response.body.size();
    response.body = Body(std::make_unique<CountingReader>(std::move(response.body), std::move(bytes)), size);
  }
}

}  // namespace skerry::http::internal
