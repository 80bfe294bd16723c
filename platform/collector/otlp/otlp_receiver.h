// SPDX-License-Identifier: Apache-2.0
//
// OtlpReceiver accepts exports over OTLP/gRPC and OTLP/HTTP and passes them to the sink of their signal. A signal
// without a sink gets UNIMPLEMENTED or 404.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "platform/collector/limits.h"
#include "platform/collector/otlp/otlp_decode.h"
#include "platform/collector/traces/store/trace_store.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/grpc/server.h"
#include "skerry/http/message.h"

namespace skerry::platform::collector {

class OtlpReceiver {
 public:
  /// Stores a request, and may block: it runs on the blocking pool, concurrently with other requests. What it reports
  /// as rejected becomes a partial success. It should fail with UNAVAILABLE if the sender is to retry.
  template <class Request>
  using Sink = std::function<Result<AppendOutcome>(const Request&)>;

  explicit OtlpReceiver(OtlpReceiverOptions options = {}, std::size_t max_export_bytes = kDefaultExportBytes);

  /// Call each at most once, before the first request.
  void accept_traces(Sink<OtlpTraceRequest> sink);
  void accept_metrics(Sink<OtlpMetricsRequest> sink);
  void accept_logs(Sink<OtlpLogsRequest> sink);

  /// `copy` gets the path and the body of each export that was stored. It runs on the blocking pool. Call this first.
  void copy_to(std::function<void(std::string_view path, std::string_view body, OtlpEncoding)> copy) {
    copy_ = std::move(copy);
  }
  /// Stores what another receiver has passed to its `copy`, and does not copy it again. Blocks.
  Result<> store_copy(std::string_view path, std::string_view body, OtlpEncoding encoding);

  /// Handles gRPC and `POST /v1/{traces,metrics,logs}`, in protobuf or JSON, with or without gzip.
  Task<http::Response> handle(http::Request request);

  /// The number of requests rejected because the receiver was busy. Thread-safe.
  std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }
  /// The records that were left out as malformed, and the requests that were refused as malformed or too large.
  /// Thread-safe.
  std::uint64_t unreadable_records() const { return unreadable_records_.load(std::memory_order_relaxed); }
  std::uint64_t unreadable_exports() const { return unreadable_exports_.load(std::memory_order_relaxed); }
  /// Logs why, at most once a minute, until it is cancelled.
  Task<> keep_logging_unreadable();

 private:
  class Slot;
  template <class Service, class Request, class Response>
  class GrpcSignal;
  /// Decodes and stores a decompressed body.
  using Store = std::function<Result<AppendOutcome>(std::string_view, OtlpEncoding)>;
  struct HttpSignal {
    Store store;
    std::string_view rejected_key;
    Store store_only;
  };
  template <class Service, class Response, class Request>
  void accept(std::string path, std::string_view rejected_key,
              Result<Request> (*decode)(std::string_view, OtlpEncoding, AppendOutcome*, std::size_t),
              Sink<Request> sink);
  Task<http::Response> handle_grpc(http::Request request);
  Task<http::Response> handle_http(http::Request request);
  Task<http::Response> receive(http::Request request, const HttpSignal* signal, OtlpEncoding encoding);
  void note_unreadable(std::atomic<std::uint64_t>& counter, std::size_t count, std::string_view path,
                       std::string_view why);

  std::function<void(std::string_view, std::string_view, OtlpEncoding)> copy_;
  /// By path.
  std::map<std::string, HttpSignal, std::less<>> signals_;
  const std::size_t max_export_bytes_;
  Semaphore slots_;
  std::atomic<std::uint64_t> refused_{0};
  std::atomic<std::uint64_t> unreadable_records_{0};
  std::atomic<std::uint64_t> unreadable_exports_{0};
  std::mutex mutex_;
  /// The latest cause that is not logged yet, by path.
  std::map<std::string, std::string> unreadable_;
  grpc::Server grpc_;
  /// Serves the gRPC methods to callers that send protobuf's JSON, with a lower limit on the size.
  grpc::Server grpc_as_json_;
};

}  // namespace skerry::platform::collector
