// SPDX-License-Identifier: Apache-2.0
//
// The outermost stage: logs one line per request when its response has ended or its client has left.
#include <filesystem>

#include "platform/gateway/access_log/access_log_writer.h"
#include "platform/gateway/access_log/access_record.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/failed_checks.h"
#include "skerry/auth/identity.h"
#include "skerry/base/clock.h"
#include "skerry/http/internal/counted_body.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::platform::gateway {
namespace {

constexpr unsigned kMaxRotatedLogs = 1000;
constexpr std::uint64_t kMinLogBufferBytes = 64 * 1024;
/// The conventional status for a request whose client left before the response.
constexpr int kClientClosedRequest = 499;

struct AccessLogSettings {
  AccessLogFormat format = AccessLogFormat::kJson;
  FilePath path;
  ByteSize max_size{100 * 1024 * 1024};
  unsigned max_files = 5;
  ByteSize buffer_size{8 * 1024 * 1024};
  std::vector<std::string> query_parameters;

  void declare(Fields& fields) {
    fields.add("format", format,
               "The format of a line. `ecs` is the Elastic Common Schema, and `combined` is Apache's. `json` has time, "
               "client, method, scheme, host, path, query, http_version, referer, user_agent, subject, route, "
               "upstream, cache, error, request_id, trace_id, status, bytes and duration_ms.");
    fields.add("path", path,
               "The file or named pipe. Without it, lines go to standard output. A file that was moved is reopened "
               "without a signal, and a symbolic link is not rotated.");
    fields.add("max_size", max_size, "The size at which the file is rotated; 0 leaves rotation to another program.");
    fields.add("max_files", max_files, "How many rotated files are kept.");
    fields.add("buffer_size", buffer_size,
               "The memory for lines that wait to be written. Further lines are dropped. "
               "`gateway_access_log_dropped_total` counts them.");
    fields.add("query_parameters", query_parameters, "The query parameters to log. All others are left out.");
  }
  Result<> validate() const {
    FailedChecks failed;
    if (path.value.contains("-----BEGIN ")) failed.refuse("path", "expected a file name, not PEM text");
    if (max_files == 0 || max_files > kMaxRotatedLogs)
      failed.refuse("max_files", fmt::format("expected 1 to {}", kMaxRotatedLogs));
    if (buffer_size.value < kMinLogBufferBytes) failed.refuse("buffer_size", "expected at least 64KiB");
    return failed.result();
  }
};

struct AccessLogKeys {
  std::optional<AccessLogSettings> access_log;

  void declare(Fields& fields) {
    fields.add("access_log", access_log,
               "Logs one line per request. The line is written when the response ends, or at a WebSocket's handshake. "
               "Status 499 means that the client left first. Values are cut at 1 KiB.");
  }
};

/// A request's record, written on destruction.
class PendingAccess {
 public:
  /// The context keeps the settings and the writer alive.
  PendingAccess(const RequestContext& context, const AccessLogSettings& settings, AccessLogWriter& writer)
      : context_(context.shared_from_this()), format_(settings.format), writer_(writer) {
    const http::Request& request = context.request;
    const std::string& authority = request.authority;
    record.time = system_now();
    record.client = context.client_address;
    record.method = request.method;
    record.scheme = context.client_scheme();
    record.host = authority.ends_with(']') ? authority : authority.substr(0, authority.rfind(':'));
    record.path = loggable_url(request.path());
    record.query = loggable_query(request.query(), settings.query_parameters);
    record.http_version = request.version == http::Version::kHttp10 ? "1.0" : "1.1";
    if (request.version == http::Version::kHttp2) record.http_version = "2.0";
    record.referer = loggable_url(request.headers.get("referer").value_or(""));
    record.user_agent = request.headers.get("user-agent").value_or("");
    record.request_id = context.request_id;
    record.status = kClientClosedRequest;
    if (const telemetry::SpanContext& span = telemetry::current_span(); span.valid())
      record.trace_id = span.trace_id.to_hex();
  }
  ~PendingAccess() {
    record.duration = steady_now() - start_;
    if (context_->identity) record.subject = context_->identity->subject;
    if (context_->last_error) record.error = code_name(context_->last_error->code());
    if (context_->route != nullptr) {
      record.route = context_->route->name;
      record.upstream = context_->route->upstream();
    }
    writer_.write(record.format(format_));
  }
  PendingAccess(const PendingAccess&) = delete;
  PendingAccess& operator=(const PendingAccess&) = delete;

  AccessRecord record;

 private:
  const std::shared_ptr<const RequestContext> context_;
  const AccessLogFormat format_;
  AccessLogWriter& writer_;
  const std::chrono::steady_clock::time_point start_ = steady_now();
};

class AccessLogStage final : public Stage {
 public:
  AccessLogStage(const AccessLogSettings& settings, std::shared_ptr<AccessLogWriter> writer)
      : settings_(settings), writer_(std::move(writer)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const auto access = std::make_shared<PendingAccess>(*context, settings_, *writer_);
    http::Response response = co_await next.respond(context);
    AccessRecord& record = access->record;
    record.status = response.status;
    for (const auto [name, value] : response.headers) {
      if (name == "cache-status" && value.starts_with("skerry; ")) record.cache = value.substr(value.find(' ') + 1);
    }
    if (record.method != "HEAD") http::internal::count_body(response, {access, &record.body_bytes});
    co_return std::move(response);
  }

 private:
  const AccessLogSettings& settings_;
  const std::shared_ptr<AccessLogWriter> writer_;
};

Result<StagePtr> make_access_log_stage(Setup& setup) {
  const std::optional<AccessLogSettings>& settings = setup.settings<AccessLogKeys>().access_log;
  if (!settings) return nullptr;
  // Rotation would rename a link such as /dev/stdout instead of its target.
  std::error_code ignored;
  const bool is_link = std::filesystem::is_symlink(settings->path.value, ignored);
  const LogFileOptions file{.path = settings->path.value,
                            .max_bytes = is_link ? 0 : settings->max_size.value,
                            .max_files = settings->max_files};
  const auto make = [&] {
    return std::make_shared<AccessLogWriter>(file, settings->buffer_size.value, setup.metrics());
  };
  return std::make_shared<AccessLogStage>(
      *settings, setup.component<AccessLogWriter>("", std::pair(file, settings->buffer_size), make));
}

}  // namespace

Feature access_log_feature() {
  return {.gateway_settings = section<AccessLogKeys>, .gateway_stage = make_access_log_stage};
}

}  // namespace skerry::platform::gateway
