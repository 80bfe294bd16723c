// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/compress.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/internal/counted_body.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/limit.h"
#include "skerry/http/media_type.h"

namespace skerry::http {
namespace {

using internal::ContentCoding;
using internal::Encoder;
using Then = internal::Encoder::Then;

/// Bytes compressed between yields; takes less than a millisecond.
constexpr std::size_t kTurnBytes = 32 * 1024;

/// A full-size encoder for an open response, which counts against `max_encoders` while it exists.
class CountedEncoder final : public Encoder {
 public:
  /// Null at the limit.
  static std::unique_ptr<Encoder> make(ContentCoding coding, std::size_t max_encoders) {
    auto encoder = std::make_unique<CountedEncoder>();
    if (encoder->others_ >= max_encoders) return nullptr;
    encoder->encoder_ = internal::make_encoder(coding);
    return encoder;
  }
  CountedEncoder() = default;
  ~CountedEncoder() override { count_.fetch_sub(1, std::memory_order_relaxed); }
  CountedEncoder(const CountedEncoder&) = delete;
  CountedEncoder& operator=(const CountedEncoder&) = delete;

  void write(std::string_view data, Then then, std::string& out) override { encoder_->write(data, then, out); }

 private:
  static inline std::atomic<std::size_t> count_ = 0;
  const std::size_t others_ = count_.fetch_add(1, std::memory_order_relaxed);
  std::unique_ptr<Encoder> encoder_;
};

/// A body, compressed while it is read.
class EncodingReader final : public BodyReader {
 public:
  EncodingReader(Body body, std::unique_ptr<Encoder> encoder) : body_(std::move(body)), encoder_(std::move(encoder)) {}

  Task<std::optional<std::string>> read() override {
    std::string out;
    while (out.empty()) {
      if (finished_) co_return std::nullopt;
      if (at_ == chunk_.size()) {
        // The next chunk may be long in coming.
        std::string().swap(chunk_);
        at_ = 0;
        std::optional<std::string> next = co_await body_.read();
        finished_ = !next;
        chunk_ = std::move(next).value_or(std::string());
      } else {
        co_await yield();
      }
      const std::string_view piece = std::string_view(chunk_).substr(at_, kTurnBytes);
      at_ += piece.size();
      const bool waits = at_ == chunk_.size();
      encoder_->write(piece, finished_ ? Then::kFinish : waits ? Then::kFlush : Then::kMore, out);
    }
    if (finished_) {
      trailers_ = body_.take_trailers();
      encoder_.reset();
    }
    co_return std::move(out);
  }
  Headers& trailers() override { return trailers_; }

 private:
  Body body_;
  std::unique_ptr<Encoder> encoder_;
  std::string chunk_;
  std::size_t at_ = 0;
  bool finished_ = false;
  Headers trailers_;
};

/// Compresses what a producer writes.
class EncodingSink final : public internal::BodySink {
 public:
  EncodingSink(BodyWriter writer, std::unique_ptr<Encoder> encoder)
      : writer_(std::move(writer)), encoder_(std::move(encoder)) {}

  Task<> write(std::string chunk) override {
    std::string out;
    encoder_->write(chunk, Then::kFlush, out);
    return writer_.write(std::move(out));
  }
  Task<> finish() {
    std::string out;
    encoder_->write({}, Then::kFinish, out);
    return writer_.write(std::move(out));
  }
  void set_trailers(Headers trailers) override { writer_.set_trailers(std::move(trailers)); }
  ResponseHead* head() override { return writer_.head(); }

 private:
  BodyWriter writer_;
  std::unique_ptr<Encoder> encoder_;
};

Task<> produce_encoded(BodyProducer* producer, std::shared_ptr<EncodingSink> sink) {
  co_await (*producer)(BodyWriter(sink));
  co_await sink->finish();
}

BodyProducer encode(BodyProducer producer, std::unique_ptr<Encoder> encoder) {
  return [producer = std::move(producer), encoder = std::move(encoder)](BodyWriter writer) mutable {
    return produce_encoded(&producer, std::make_shared<EncodingSink>(std::move(writer), std::move(encoder)));
  };
}

bool may_compress(const Response& response, std::size_t min_bytes) {
  const Headers& headers = response.headers;
  if (response.status == 204 || response.status == 206 || response.status == 304) return false;
  if (headers.contains("content-encoding") || headers.contains("content-range")) return false;
  if (internal::list_contains(headers, "cache-control", "no-transform")) return false;
  if (!response.producer && response.body.size().value_or(min_bytes) < min_bytes) return false;
  return is_compressible(media_type_of(headers));
}

void label_as_encoded(Headers& headers, ContentCoding coding) {
  headers.add_validated("content-encoding", internal::coding_name(coding));
  headers.remove("accept-ranges");
  if (const std::optional<std::string_view> tag = headers.get("etag"); tag && !tag->starts_with("W/")) {
    (void)headers.set("etag", "W/" + std::string(*tag));
  }
}

void encode(Response& response, ContentCoding coding, bool accepts_gzip, std::size_t max_encoders) {
  if (!response.producer && response.body.is_complete() && response.body.bytes().size() <= kTurnBytes) {
    std::string out;
    internal::make_encoder(coding)->write(response.body.bytes(), Then::kFinish, out);
    response.body = Body(std::move(out), response.body.take_trailers());
    return label_as_encoded(response.headers, coding);
  }
  std::unique_ptr<Encoder> encoder = CountedEncoder::make(coding, max_encoders);
  if (!encoder) {
    count_limit("max_encoders");
    if (!accepts_gzip) return;
    coding = ContentCoding::kGzip;
    encoder = internal::make_small_gzip_encoder();
  }
  label_as_encoded(response.headers, coding);
  if (response.producer) {
    response.producer = encode(std::move(response.producer), std::move(encoder));
  } else {
    response.body = Body(std::make_unique<EncodingReader>(std::move(response.body), std::move(encoder)));
  }
}

Task<Response> compressed(std::size_t min_bytes, std::size_t max_encoders, Request request, Next next) {
  const std::optional<ContentCoding> coding = internal::choose_coding(request.headers);
  const bool accepts_gzip = coding && internal::accepts_coding(request.headers, ContentCoding::kGzip);
  Response response = co_await next(std::move(request));
  const bool compresses = may_compress(response, min_bytes);
  // A cache takes the Vary of these two for that of the whole response.
  const bool stands_for_one = (response.status == 304 && response.headers.contains("vary")) ||
                              (response.status == 206 && is_compressible(media_type_of(response.headers)));
  if (compresses || stands_for_one) response.headers.add_validated("vary", "accept-encoding");
  if (compresses && coding) encode(response, *coding, accepts_gzip, max_encoders);
  co_return std::move(response);
}

Task<Response> refuse_coding(std::string coding) {
  Response response = error_response(http_error(415, "unsupported content-encoding {}", coding));
  response.headers.add_validated("accept-encoding", internal::kAllCodings);
  co_return std::move(response);
}

}  // namespace

Middleware compress(std::size_t min_bytes) { return compress_with_limit(min_bytes, kDefaultMaxEncoders); }

Middleware compress_with_limit(std::size_t min_bytes, std::size_t max_encoders) {
  return internal::no_guard<internal::HttpOnly>([min_bytes, max_encoders](Request&& request, Next next) {
    return compressed(min_bytes, max_encoders, std::move(request), next);
  });
}

Middleware decompress(std::uint64_t max_bytes) {
  return internal::no_guard<internal::HttpOnly>([max_bytes](Request&& request, Next next) {
    const std::optional<std::string_view> name = request.headers.get("content-encoding");
    if (!name || internal::equals_ignoring_case(*name, "identity")) return next(std::move(request));
    const std::optional<ContentCoding> coding = internal::coding_from_name(*name);
    if (!coding) return refuse_coding(std::string(*name));
    request.headers.remove("content-encoding");
    request.headers.remove("content-length");
    request.body = internal::decoded(std::move(request.body), *coding, max_bytes);
    // The count starts again, because even an empty body has bytes when it is compressed.
    if (request.attached<internal::ReceivedBody>() != nullptr) internal::count_received_body(request);
    return next(std::move(request));
  });
}

}  // namespace skerry::http
