// SPDX-License-Identifier: Apache-2.0
//
// Body is the content of a request or response, sent or received: either complete in memory or a stream of chunks.
// Reading a stream is what lets the peer send more (backpressure). An unread body stops its sender after one flow
// control window and uses no more memory than that.
//
//   while (std::optional<std::string> chunk = co_await request.body.read()) use(*chunk);
//   std::string whole = co_await request.body.read_all(1 << 20);  // 413 if larger
//   co_return Response(200, Body("hello"));
//
// A small body that arrived together with its headers is complete, and reading it neither suspends nor allocates. A
// streaming body is not thread-safe: read it on the worker that it was given to, from one task at a time.
//
// A handler may respond without reading the request's body. A client that expects "100 Continue" gets it at the first
// read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/http/headers.h"

namespace skerry::http {

struct ResponseHead;
namespace internal {
class FileReader;
}

/// The source of a streaming body's chunks, such as a connection. Implement it to send a body that is not in memory.
class BodyReader {
 public:
  virtual ~BodyReader() = default;
  /// Returns the next chunk, which is never empty, or nullopt at the end and on every later call. Fails if the body
  /// cannot be completed.
  virtual Task<std::optional<std::string>> read() = 0;
  /// The trailers, complete once `read` has returned nullopt. The caller may move from them.
  virtual Headers& trailers() = 0;
  /// See Body::lift_limits.
  virtual void lift_limits() {}
  /// See Body::set_kept_bytes.
  virtual void set_kept_bytes(std::size_t bytes) { (void)bytes; }
  /// Returns this reader if the body consists of file ranges, otherwise null.
  virtual internal::FileReader* file() { return nullptr; }
};

class Body {
 public:
  Body() = default;
  /// Creates a complete, in-memory body.
  Body(std::string bytes) : bytes_(std::move(bytes)) {}
  Body(const char* bytes) : bytes_(bytes) {}
  Body(std::string bytes, Headers trailers);
  /// Creates a streaming body. `size` is its length in bytes, if known in advance.
  explicit Body(std::unique_ptr<BodyReader> reader, std::optional<std::uint64_t> size = std::nullopt)
      : reader_(std::move(reader)), size_(size) {}

  /// Whether the whole body is available from `bytes`. A streaming body never becomes complete.
  bool is_complete() const { return reader_ == nullptr; }
  /// Precondition: is_complete().
  const std::string& bytes() const { return bytes_; }
  /// Moves the bytes out. Precondition: is_complete().
  std::string take_bytes() { return std::move(bytes_); }
  /// The size in bytes, if known.
  std::optional<std::uint64_t> size() const;

  /// Returns the next chunk, which is never empty, or nullopt at the end and on every later call. Fails with
  /// UNAVAILABLE if the peer disconnected; the error for a malformed or oversized body carries the HTTP status to
  /// respond with. Cancellation loses no data.
  Task<std::optional<std::string>> read();
  /// Reads the rest of the body. Fails with RESOURCE_EXHAUSTED (413) if it exceeds `max_bytes`, otherwise like `read`.
  Task<std::string> read_all(std::size_t max_bytes);
  /// Removes the size and speed limits from this body. Use it for a long-lived stream of messages whose sizes the
  /// reader limits itself. Flow control still applies. HTTP/2 only.
  void lift_limits() {
    if (reader_) reader_->lift_limits();
  }
  /// Reports how many bytes the caller is buffering until the rest arrives, as `read_all` does. The server counts them
  /// toward ServerOptions::max_buffered_bytes.
  void set_kept_bytes(std::size_t bytes) {
    if (reader_) reader_->set_kept_bytes(bytes);
  }
  /// Used by the server: the reader of a body that consists of file ranges, otherwise null.
  internal::FileReader* file() { return reader_ ? reader_->file() : nullptr; }
  /// The trailers, available once `read` has returned nullopt, or immediately for a complete body. Valid for the
  /// lifetime of the body.
  const Headers& trailers() const;
  /// Moves the trailers out.
  Headers take_trailers();

 private:
  std::string bytes_;
  std::unique_ptr<BodyReader> reader_;
  std::optional<std::uint64_t> size_;
  std::unique_ptr<Headers> trailers_;
};

namespace internal {

/// The connection's side of a body that is written chunk by chunk.
class BodySink {
 public:
  virtual ~BodySink() = default;
  virtual Task<> write(std::string chunk) = 0;
  virtual void set_trailers(Headers trailers) = 0;
  virtual ResponseHead* head() = 0;
};

}  // namespace internal

/// The handle with which a producer writes a response body. Copies write to the same body. Not thread-safe: use it on
/// the producer's worker, from one task at a time.
class BodyWriter {
 public:
  explicit BodyWriter(std::shared_ptr<internal::BodySink> sink) : sink_(std::move(sink)) {}

  /// Sends a chunk; an empty chunk is skipped. Waits under backpressure (flow control or a full socket buffer), but not
  /// for delivery. Fails with UNAVAILABLE if the peer disconnected or the body has ended.
  Task<> write(std::string chunk) { return sink_->write(std::move(chunk)); }
  /// Sets the trailers; the last call before the producer finishes wins. HTTP/1.1 only sends the trailers that the
  /// response's Trailer header announced, because receivers do not accept others.
  void set_trailers(Headers trailers) { sink_->set_trailers(std::move(trailers)); }
  /// The status and headers, which the producer may change until they are sent; null afterwards. They are sent before
  /// the producer starts unless Response::defer_head is set.
  ResponseHead* head() { return sink_->head(); }

 private:
  std::shared_ptr<internal::BodySink> sink_;
};

}  // namespace skerry::http
