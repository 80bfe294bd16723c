// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_shipper.h"

#include <algorithm>
#include <utility>

#include "platform/collector/logs/ecs_bulk.h"
#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/storage/damage.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/encoding.h"
#include "skerry/net/tls.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxBulkResponseBytes = 32 * 1024 * 1024;
constexpr std::size_t kMaxCursorFileBytes = 32;

struct BulkAnswer {
  int status = 0;
  std::string body;
};

Result<> authorize_bulk(const ElasticsearchSettings& settings, http::Headers& headers) {
  std::string authorization;
  if (!settings.api_key.value.empty()) authorization = "ApiKey " + settings.api_key.value;
  if (!settings.username.empty()) {
    authorization = "Basic " + base64_encode(settings.username + ":" + settings.password.value);
  }
  if (authorization.empty() || headers.add("authorization", authorization)) return {};
  return fail(Error::invalid_argument("telemetry.logs.elasticsearch.api_key: contains a control character"));
}

Task<BulkAnswer> post_bulk(http::Client* client, ElasticsearchSettings* settings, std::string url, std::string body) {
  if (Secret& secret = settings->username.empty() ? settings->api_key : settings->password; !secret.file.empty()) {
    co_await blocking([&secret] { secret.reread(); });
  }
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  http::Request request = co_await http::request_to("POST", url, http::Body(std::move(body)));
  co_await request.headers.add("content-type", "application/x-ndjson");
  co_await authorize_bulk(*settings, request.headers);
  http::Response response = co_await client->send(std::move(request));
  std::string text = co_await response.body.read_all(kMaxBulkResponseBytes);
  co_return BulkAnswer{response.status, std::move(text)};
}

Result<http::ClientOptions> bulk_client_options(const ElasticsearchSettings& settings) {
  // A redirect could turn the POST into a GET.
  http::ClientOptions options{.redirects = {.max = 0}};
  http::Headers trial;
  if (Result<> valid = authorize_bulk(settings, trial); !valid) return fail(std::move(valid));
  if (settings.ca.value.empty()) return options;
  Result<std::shared_ptr<net::TlsClient>> tls = net::TlsClient::make({.ca = settings.ca.value});
  if (!tls) return fail(std::move(tls).error().annotate("telemetry.logs.elasticsearch.ca"));
  options.tls = *std::move(tls);
  return options;
}

}  // namespace

LogShipper::LogShipper(const LogStore& store, disk::Disk& disk, LogShipperOptions options)
    : store_(store), disk_(disk), options_(options), max_request_bytes_(options.max_request_bytes) {}

Result<std::unique_ptr<LogShipper>> LogShipper::open(const LogStore& store, disk::Disk& disk,
                                                     const std::string& directory,
                                                     const ElasticsearchSettings& settings, LogShipperOptions options) {
  Result<http::Uri> uri = http::Uri::parse(settings.url);
  if (!uri) return fail(std::move(uri));
  Result<http::ClientOptions> client_options = bulk_client_options(settings);
  if (!client_options) return fail(std::move(client_options));
  uri->path += uri->path.ends_with('/') ? "_bulk" : "/_bulk";
  std::unique_ptr<LogShipper> shipper(new LogShipper(store, disk, options));
  shipper->url_ = http::add_query(uri->to_string(), {{"filter_path", "items.*.status,items.*.error"}});
  shipper->settings_ = settings;
  shipper->cursor_path_ = directory + "/elasticsearch.cursor";
  shipper->client_options_ = *std::move(client_options);
  shipper->client_options_.total_timeout = options.request_timeout;
  if (Result<> loaded = shipper->load_cursor(); !loaded) return fail(std::move(loaded));
  return shipper;
}

Result<> LogShipper::load_cursor() {
  Result<std::string> text = disk_.read(cursor_path_, 0, kMaxCursorFileBytes);
  if (!text && !is_unreadable_file(text.error())) return fail(std::move(text));
  if (!text && text.error().code() != Code::kNotFound) text = std::string();
  // A damaged cursor starts over, which is safe because the cluster refuses what it already has. A cursor beyond the
  // store's end means that the newest lines were deleted, and their numbers will be used again.
  const std::uint64_t last = store_.last_sequence();
  cursor_ = text ? std::min(static_cast<std::uint64_t>(parse_log_count(*text).value_or(0)), last) : last;
  // A full disk must not keep the collector from starting.
  (void)save_cursor(true);
  return {};
}

Result<> LogShipper::save_cursor(bool sync) {
  const std::string temporary = cursor_path_ + ".tmp";
  (void)disk_.remove(temporary);
  Result<std::unique_ptr<disk::File>> file = disk_.create(temporary);
  if (!file) return fail(std::move(file));
  Result<> saved = (*file)->append(std::to_string(cursor_.load()));
  if (saved && sync) saved = (*file)->sync();
  return saved ? disk_.rename(temporary, cursor_path_) : saved;
}

LogShipper::Batch LogShipper::next_batch() const {
  const LogPage page =
      store_.search({.after_sequence = cursor_}, {.limit = options_.max_batch_lines, .order = LogOrder::kArrival});
  Batch batch{.items = {}, .last_sequence = page.resume_after(), .is_full = page.next.has_value()};
  for (const LogLine& line : page.lines) batch.items.push_back(ecs_bulk_item(line, settings_.index));
  return batch;
}

Task<> LogShipper::run() {
  http::Client client(client_options_);
  for (;;) {
    Batch batch;
    if (store_.last_sequence() > cursor_) {
      batch = co_await blocking([this] { return next_batch(); });
      // The store numbers its lines without gaps.
      const std::uint64_t missing = batch.last_sequence - cursor_ - batch.items.size();
      co_await deliver(&client, std::move(batch.items));
      if (missing > 0) log::warning("log lines were evicted before Elasticsearch took them", {{"lines", missing}});
      dropped_ += missing;
      cursor_ = batch.last_sequence;
      // With an old cursor, a restart only repeats work.
      (void)co_await blocking([this] { return save_cursor(false); }).result();
    }
    if (!batch.is_full) co_await sleep(options_.batch_interval);
  }
}

Task<> LogShipper::deliver(http::Client* client, std::vector<std::string> items) {
  Backoff backoff(options_.backoff);
  bool failing = false;
  while (!items.empty()) {
    const std::size_t before = items.size();
    const Result<> sent = co_await send_some(client, &items).result();
    if (sent) continue;
    if (sent.error().code() == Code::kCancelled) co_await Error(sent.error());
    ++failed_requests_;
    if (items.size() < before) {
      backoff.reset();
    } else if (!std::exchange(failing, true)) {
      log::warning("cannot deliver log lines to Elasticsearch; retrying", {{"error", sent.error().message()}});
    }
    co_await sleep(backoff.next());
  }
  if (failing) log::info("Elasticsearch takes log lines again");
}

Task<> LogShipper::send_some(http::Client* client, std::vector<std::string>* items) {
  std::string body = items->front();
  std::size_t count = 1;
  while (count < items->size() && body.size() + (*items)[count].size() <= max_request_bytes_) body += (*items)[count++];
  const std::size_t bytes = body.size();
  const BulkAnswer answer = co_await post_bulk(client, &settings_, url_, std::move(body));
  if (answer.status == 413 && count > 1) {
    max_request_bytes_ = bytes / 2;
    co_return;
  }
  if (answer.status == 413) {
    reject("the line alone exceeds the server's request size limit");
    items->erase(items->begin());
    co_return;
  }
  if (answer.status != 200) {
    const bool denied = answer.status == 401 || answer.status == 403;
    co_await Error::unavailable("status {}{}", answer.status, denied ? "; check the credentials" : "");
  }
  const std::vector<BulkItemResult> results = co_await read_bulk_response(answer.body, count);
  std::string problem;
  for (std::size_t i = 0; i < count; ++i) {
    if (results[i].outcome == BulkItemResult::Outcome::kRetry) {
      problem = results[i].problem;
      continue;
    }
    if (results[i].outcome == BulkItemResult::Outcome::kStored) {
      ++delivered_;
    } else {
      reject(results[i].problem);
    }
    (*items)[i].clear();
  }
  std::erase(*items, std::string());
  if (!problem.empty()) co_await Error::unavailable("{}", problem);
}

void LogShipper::reject(std::string_view problem) {
  ++rejected_;
  if (!rejection_warnings_.allows()) return;
  log::warning("Elasticsearch rejected a log line", {{"error", problem}, {"rejected_so_far", rejected_.load()}});
}

LogShipperStatistics LogShipper::statistics() const {
  const std::uint64_t cursor = cursor_;
  return {delivered_, rejected_, dropped_, failed_requests_, store_.last_sequence() - cursor};
}

}  // namespace skerry::platform::collector
