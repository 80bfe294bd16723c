// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/stream.h"

#include "skerry/grpc/internal/message_stream.h"

namespace skerry::grpc {
namespace {

/// A call's request and response bodies. The method and its tasks may hold this after the call ends.
class ServerStream final : public MessageStream {
 public:
  ServerStream(std::shared_ptr<HttpServerCall> call, http::Body body, http::BodyWriter writer)
      : MessageStream(call->message_bytes_max(), call->info().encoding),
        call_(std::move(call)),
        body_(std::move(body)),
        writer_(std::move(writer)) {
    // Each message is bounded, the stream is not.
    body_.lift_limits();
  }

  Task<> write_frame(std::string frame) override {
    if (over_) return internal::failed_task(Error::cancelled("the call has already ended"));
    Result<std::string> piece = call_->encode(std::move(frame), unsent_head());
    if (!piece) return internal::failed_task(std::move(piece).error());
    // The head goes out with the first message, so that the method can add to it until then.
    if (!std::exchange(begun_, true)) call_->headers_are_sent();
    return writer_.write(*std::move(piece));
  }

  /// Ends the response with the call's outcome; returns the last body chunk.
  Result<std::string> finish(const Result<>& outcome) {
    over_ = true;
    http::Headers trailers;
    Result<std::string> last = call_->encode_end(outcome, unsent_head(), trailers);
    writer_.set_trailers(std::move(trailers));
    return last;
  }

 private:
  Task<std::optional<std::string>> read_chunk() override {
    if (over_) co_await Error::cancelled("the call has already ended");
    // Drain the rest of the previous chunk first.
    std::optional<std::string> piece(std::in_place);
    while (true) {
      const bool ended = !piece;
      // Inside co_await, GCC makes the temporaries of both arms of a condition.
      auto decoded = ended ? call_->decode_end() : call_->decode(*std::move(piece));
      std::string frames = co_await std::move(decoded);
      if (!frames.empty()) co_return std::move(frames);
      if (ended) co_return std::nullopt;
      const std::size_t kept = buffered_bytes() + call_->undecoded_bytes();
      if (kept_bytes_ != kept) body_.set_kept_bytes(kept_bytes_ = kept);
      piece = co_await body_.read();
    }
  }

  http::ResponseHead* unsent_head() { return begun_ ? nullptr : writer_.head(); }

  std::shared_ptr<HttpServerCall> call_;
  http::Body body_;
  http::BodyWriter writer_;
  /// Bytes of incomplete messages, as last reported to body_.
  std::size_t kept_bytes_ = 0;
  bool begun_ = false;
  bool over_ = false;
};

Task<> serve(std::shared_ptr<const Dispatcher> dispatcher, Dispatcher::Entry entry,
             std::shared_ptr<HttpServerCall> call, http::Body body, http::BodyWriter writer) {
  auto stream = std::make_shared<ServerStream>(call, std::move(body), writer);
  Task<> run = dispatcher->run(entry, call, entry.definition->serve_stream(entry.implementation, stream));
  const Result<> outcome = co_await within_timeout(call->info(), std::move(run)).result();
  std::string last = co_await stream->finish(outcome);
  if (!last.empty()) co_await writer.write(std::move(last));
}

}  // namespace

http::Response stream_response(std::shared_ptr<const Dispatcher> dispatcher, Dispatcher::Entry entry,
                               std::shared_ptr<HttpServerCall> call, http::Body body) {
  http::Response response(200);
  response.defer_head = true;
  response.producer = [=, body = std::move(body)](http::BodyWriter writer) mutable {
    return serve(std::move(dispatcher), entry, std::move(call), std::move(body), std::move(writer));
  };
  return response;
}

}  // namespace skerry::grpc
