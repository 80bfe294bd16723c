// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/scraper.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/encoding.h"
#include "skerry/discovery/directory.h"
#include "skerry/http/client.h"
#include "skerry/http/media_type.h"
#include "skerry/telemetry/internal/prometheus_protobuf.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::milliseconds kTargetRefreshInterval{1000};
/// A scrape that starts this close to its schedule gets the scheduled time, which compresses to one bit.
constexpr Timestamp kMaxScheduleSlip = 100;
/// A target that fails for a moment, as when it restarts, is not worth a log line.
constexpr int kFailuresBeforeLogging = 3;
constexpr std::string_view kScrapeAccept =
    "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1";
constexpr std::string_view kNativeScrapeAccept =
    "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited,"
    "application/openmetrics-text;version=1.0.0;q=0.8,text/plain;version=0.0.4;q=0.5,*/*;q=0.1";

ExpositionFormat format_of(const http::Headers& headers) {
  const std::string type = http::media_type_of(headers);
  if (type == "application/openmetrics-text") return ExpositionFormat::kOpenMetrics;
  if (type != telemetry::internal::kProtobufMediaType) return ExpositionFormat::kText;
  const bool is_skerry = headers.get("content-type") == telemetry::internal::kProtobufContentType;
  return is_skerry ? ExpositionFormat::kProtobufOfSkerry : ExpositionFormat::kProtobuf;
}

ScrapedPage own_page(const telemetry::Metrics& metrics, bool with_native) {
  std::optional<std::string> body = with_native ? telemetry::internal::prometheus_protobuf(metrics) : std::nullopt;
  return body ? ScrapedPage{*std::move(body), ExpositionFormat::kProtobufOfSkerry} : ScrapedPage{metrics.text()};
}

}  // namespace

Scraper::Scraper(SeriesStore& store, ScrapeSettings settings, std::shared_ptr<discovery::Directory> directory,
                 TargetFinder finder)
    : store_(store),
      settings_(std::move(settings)),
      directory_(std::move(directory)),
      own_metrics_(telemetry::current().metrics()),
      skipped_targets_(own_metrics_.gauge("skerry_collector_skipped_targets",
                                          "Targets that are not scraped because there are too many")),
      finder_(std::move(finder)) {}

Result<std::unique_ptr<Scraper>> Scraper::make(SeriesStore& store, const ScrapeSettings& settings,
                                               std::shared_ptr<discovery::Directory> directory) {
  Result<TargetFinder> finder = TargetFinder::make(settings);
  if (!finder) return fail(std::move(finder));
  return std::unique_ptr<Scraper>(new Scraper(store, settings, std::move(directory), *std::move(finder)));
}

std::vector<discovery::Instance> Scraper::registered() const {
  std::vector<discovery::Instance> instances;
  if (directory_ == nullptr) return instances;
  for (const std::string& service : directory_->services()) {
    const auto endpoints = directory_->endpoints(service).get();
    for (const auto& endpoint : endpoints->all()) instances.push_back(endpoint->instance());
  }
  return instances;
}

http::ClientOptions Scraper::client_options(std::shared_ptr<net::TlsClient> tls) const {
  return {.tls = std::move(tls), .decompress_bytes_max = settings_.max_body_size.value};
}

Task<> Scraper::run() {
  if (!settings_.enabled) co_return;
  if (directory_ != nullptr) co_await blocking([this] { return finder_.recall(store_, sample_time_now()); });
  http::Client client(client_options(nullptr));
  const Defer forget([this] {
    const std::scoped_lock lock(mutex_);
    loops_.clear();
  });
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const net::HostPort& name : finder_.dns_names()) scope.go([this, name] { return follow_name(name); });
    for (bool has_looked_back = false;;) {
      update_targets(scope, client);
      if (directory_ != nullptr && directory_->is_ready() && !std::exchange(has_looked_back, true))
        co_await end_departed();
      co_await skerry::internal::pause_between_rounds(std::min(settings_.interval, kTargetRefreshInterval));
    }
  });
}

Task<> Scraper::end_departed() {
  std::set<std::string> present;
  for (const ScrapeTarget& target : finder_.targets(registered(), sample_time_now()))
    present.emplace(target.labels.get("instance"));
  const Result<> ended =
      co_await blocking([&] { return end_departed_instances(store_, present, sample_time_now()); }).result();
  if (!ended)
    log::warning("cannot end the series of the instances that have gone", {{"error", ended.error().message()}});
}

Task<> Scraper::follow_name(net::HostPort name) {
  for (;;) {
    // After a failure the name itself is scraped, and that scrape reports the cause.
    const Result<std::vector<net::Address>> addresses = co_await net::resolve(name).result();
    finder_.set_addresses(name, addresses.value_or(std::vector<net::Address>()));
    co_await skerry::internal::pause_between_rounds(std::max(settings_.interval, kTargetRefreshInterval));
  }
}

void Scraper::update_targets(Scope& scope, http::Client& client) {
  std::vector<ScrapeTarget> found = finder_.targets(registered(), sample_time_now());
  // Before the first listing, a service without instances says nothing about the service.
  if (directory_ == nullptr || !directory_->is_ready()) {
    std::erase_if(found, [](const ScrapeTarget& target) { return target.kind == ScrapeTarget::Kind::kLostService; });
  }
  const auto is_dropped = [](const ScrapeTarget& target) { return target.kind == ScrapeTarget::Kind::kDropped; };
  std::vector<ScrapeTarget> dropped;
  std::ranges::copy_if(found, std::back_inserter(dropped), is_dropped);
  std::erase_if(found, is_dropped);
  const std::size_t kept = std::min(found.size(), settings_.max_targets);
  if (kept < found.size() && skipped_targets_.value() == 0) {
    log::warning("there are too many targets to scrape; raise telemetry.metrics.scrape.max_targets",
                 {{"limit", static_cast<std::int64_t>(settings_.max_targets)}});
  }
  skipped_targets_.set(static_cast<double>(found.size() - kept));
  found.resize(kept);
  std::ranges::sort(found);
  const std::scoped_lock lock(mutex_);
  dropped_ = std::move(dropped);
  std::set<Labels> ending;
  std::erase_if(loops_, [&](const auto& entry) {
    if (std::ranges::binary_search(found, entry.first)) return false;
    entry.second->removed.set();
    ending.insert(entry.first.labels);
    return true;
  });
  for (const ScrapeTarget& target : found) {
    // An instance with a new address waits one round, so that its samples follow the old stale markers.
    if (loops_.contains(target) || ending.contains(target.labels)) continue;
    const auto loop = loops_[target] = std::make_shared<Loop>();
    loop->status = {.target = target, .timeout = std::min(target.timeout, target.interval)};
    loop->secret = target.job->secret;
    scope.go([this, loop, &client] { return run_loop(loop, &client); });
  }
}

Task<> Scraper::run_loop(std::shared_ptr<Loop> loop, http::Client* client) {
  const ScrapeTarget& target = loop->status.target;
  const bool is_own = target.kind == ScrapeTarget::Kind::kCollector;
  ScrapeRecorder recorder(store_, target.labels, settings_.max_samples,
                          is_own ? WriteOrigin::kHealth : WriteOrigin::kScrape, target.job->series);
  // A connection with one job's certificates must not serve another job.
  std::optional<http::Client> own_client;
  if (target.job->tls != nullptr) client = &own_client.emplace(client_options(target.job->tls));
  const Timestamp interval = target.interval.count();
  // The first scrape is immediate. The later ones of different targets are spread over the interval.
  const auto phase = static_cast<Timestamp>(HashLabels()(target.labels) % static_cast<std::size_t>(interval));
  Timestamp time = sample_time_now();
  for (int failures = 0;;) {
    const Result<> scraped = co_await scrape(loop.get(), &recorder, client, time).result();
    failures = scraped ? 0 : std::min(failures + 1, kFailuresBeforeLogging + 1);
    if (failures == kFailuresBeforeLogging && target.kind != ScrapeTarget::Kind::kLostService) {
      log::warning("scraping a target fails",
                   {{"target", target.labels.to_string()}, {"error", scraped.error().message()}});
    }
    const Timestamp slip = std::min(kMaxScheduleSlip, interval / 10);
    const Timestamp now = sample_time_now();
    const Timestamp due = now + slip + interval - (now + slip - phase) % interval;
    if (co_await with_timeout(std::chrono::milliseconds(due - now), loop->removed.wait()).result()) break;
    time = std::abs(sample_time_now() - due) <= slip ? due : sample_time_now();
  }
  // The store counts and logs its failures.
  (void)co_await blocking([&] { return recorder.end(std::max(sample_time_now(), time + 1)); }).result();
}

Task<> Scraper::scrape(Loop* loop, ScrapeRecorder* recorder, http::Client* client, Timestamp time) {
  const auto start = steady_now();
  Room room;
  const Defer release([&] {
    if (room.shared_bytes > 0) shared_bytes_.release(room.shared_bytes);
    if (room.has_overflow_slot) overflow_slots_.release();
  });
  Result<ScrapedPage> page = co_await with_timeout(loop->status.timeout, fetch(loop, client, &room)).result();
  if (!page && page.error().code() == Code::kDeadlineExceeded) {
    page = fail(Error::deadline_exceeded("no complete response within {} ms", loop->status.timeout.count()));
  }
  // Microseconds are precise enough, and compress better.
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(steady_now() - start);
  const double seconds = static_cast<double>(micros.count()) / 1e6;
  co_await parse_slots_.acquire();
  const Defer parsed([this] { parse_slots_.release(); });
  Result<> recorded = co_await blocking([&] { return recorder->record(time, seconds, page); }).result();
  {
    const std::scoped_lock lock(mutex_);
    loop->status.last_scrape = time;
    loop->status.last_seconds = seconds;
    loop->status.last_error = recorded ? "" : std::string(recorded.error().message());
    loop->status.last_warning = recorder->warning();
  }
  co_await std::move(recorded);
}

Task<ScrapedPage> Scraper::fetch(Loop* loop, http::Client* client, Room* room) {
  const ScrapeTarget* target = &loop->status.target;
  if (target->kind == ScrapeTarget::Kind::kCollector) co_return own_page(own_metrics_, settings_.native_histograms);
  if (target->kind == ScrapeTarget::Kind::kLostService)
    co_return Error::unavailable("the service has no registered instance");
  if (!target->problem.empty()) co_return Error::invalid_argument("{}", target->problem);
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  http::Request request = co_await http::request_to("GET", target->url);
  co_await request.headers.add("accept", settings_.native_histograms ? kNativeScrapeAccept : kScrapeAccept);
  Secret& secret = loop->secret;
  if (!secret.file.empty()) co_await blocking([&secret] { secret.reread(); });
  const ScrapeJob& job = *target->job;
  // The client removes the header when a redirect leads to another origin.
  if (!job.user.empty()) {
    co_await request.headers.add("authorization", "Basic " + base64_encode(job.user + ":" + secret.value));
  } else if (!secret.value.empty() && !request.headers.add("authorization", job.scheme + " " + secret.value)) {
    co_return Error::invalid_argument("the token has characters that a header cannot hold");
  }
  http::Response response = co_await client->send(std::move(request));
  if (response.status != 200) co_return Error::unavailable("the target answered with status {}", response.status);
  Result<std::string> body = co_await read_page(std::move(response.body), room).result();
  if (!body && body.error().code() == Code::kResourceExhausted) {
    co_return Error::resource_exhausted("the response exceeds {} bytes; raise telemetry.metrics.scrape.max_body_size",
                                        settings_.max_body_size.value);
  }
  std::string text = co_await std::move(body);
  co_return ScrapedPage{std::move(text), format_of(response.headers)};
}

Task<std::string> Scraper::read_page(http::Body body, Room* room) {
  const std::uint64_t limit = settings_.max_body_size.value;
  if (body.size().value_or(0) > limit) co_return Error::resource_exhausted("the page is too large");
  std::string text;
  for (;;) {
    const std::optional<std::string> chunk = co_await body.read();
    if (!chunk) co_return std::move(text);
    if (chunk->size() > limit - text.size()) co_return Error::resource_exhausted("the page is too large");
    if (!room->has_overflow_slot && shared_bytes_.try_acquire(chunk->size())) {
      room->shared_bytes += chunk->size();
    } else if (!room->has_overflow_slot) {
      co_await overflow_slots_.acquire();
      room->has_overflow_slot = true;
    }
    text += *chunk;
  }
}

void Scraper::add_routes(http::Routes& routes) {
  routes.get("/api/v1/targets", [this](http::Request request) { return targets(std::move(request)); });
  routes.get("/api/v1/http_sd", [this](http::Request) { return http_sd(); });
  routes.get("/metrics", [this](http::Request) -> Task<http::Response> {
    http::Response response = http::text(own_metrics_.text());
    co_await response.headers.set("content-type", std::string(telemetry::kMetricsContentType));
    co_return std::move(response);
  });
}

Task<http::Response> Scraper::targets(http::Request request) const {
  const std::optional<std::string> state = co_await request.query_param("state");
  const std::optional<std::string> pool = co_await request.query_param("scrapePool");
  std::vector<TargetStatus> listed;
  std::vector<ScrapeTarget> dropped;
  {
    const std::scoped_lock lock(mutex_);
    for (const auto& [target, loop] : loops_) {
      if (state != "dropped" && (!pool || *pool == target.pool())) listed.push_back(loop->status);
    }
    for (const ScrapeTarget& target : dropped_) {
      if (state != "active" && (!pool || *pool == target.pool())) dropped.push_back(target);
    }
  }
  co_return http::json(targets_json(listed, dropped));
}

Task<http::Response> Scraper::http_sd() const {
  if (directory_ == nullptr) co_return Error::not_found("this collector follows no registry; start it with --etcd URL");
  // After an error, Prometheus keeps its last list. An empty one would remove every target.
  if (!directory_->is_ready()) co_return Error::unavailable("the registry has not answered yet; retry later");
  co_return http::json(http_sd_json(registered()));
}

}  // namespace skerry::platform::collector
