// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/scrape_recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <iterator>
#include <numeric>
#include <unordered_set>
#include <utility>

namespace skerry::platform::collector {
namespace {

// A longer gap between two scrapes may be a jump of the clock.
constexpr std::chrono::milliseconds kMaxFirstZeroAge = std::chrono::minutes(5);

std::vector<std::string_view> series_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (; !text.empty(); text.remove_prefix(lines.back().size() + 1)) lines.push_back(text.substr(0, text.find('\n')));
  return lines;
}

// What objectives are measured by. A process never drops one of these series, so a new one has begun at zero. That is
// not true of every counter: an exporter may leave one out of a scrape.
bool counts_requests(std::string_view series) {
  static constexpr std::array<std::string_view, 6> kPrefixes{"http_server_request_duration_seconds_",
                                                             "grpc_server_handled_total",
                                                             "grpc_server_handling_seconds_",
                                                             "gateway_attempts_total",
                                                             "gateway_attempt_seconds_",
                                                             "gateway_upstream_failures_total"};
  const std::string_view name = series.substr(0, series.find('{'));
  return std::ranges::any_of(kPrefixes, [name](std::string_view prefix) { return name.starts_with(prefix); }) &&
         (name.ends_with("_total") || name.ends_with("_count") || name.ends_with("_sum") || name.ends_with("_bucket"));
}

std::string warning_about(const WriteReport& report) {
  if (!report.rejected.empty())
    return fmt::format("{} samples were dropped: {}", report.rejected.size(), report.message);
  return report.unsaved ? "the samples are kept only in memory: " + report.unsaved->message() : "";
}

}  // namespace

ScrapeRecorder::ScrapeRecorder(SeriesStore& store, Labels target, std::size_t max_samples, WriteOrigin origin,
                               SeriesRules rules)
    : store_(store),
      target_(std::move(target)),
      owner_(target_.get(target_.get("service").empty() ? "job" : "service")),
      max_samples_(max_samples),
      origin_(origin),
      rules_(std::move(rules)) {}

// As in Prometheus, the target's label wins and the exposed one gets a prefix.
bool ScrapeRecorder::rewrite(Labels& labels) const {
  for (const Label& label : target_) {
    if (const std::string exposed(labels.get(label.name)); !exposed.empty()) {
      if (rules_.honor_labels) continue;
      std::string name = "exported_" + label.name;
      while (!labels.get(name).empty() || !target_.get(name).empty()) name.insert(0, "exported_");
      labels.set(name, exposed);
    }
    labels.set(label.name, label.value);
  }
  return rules_.relabeler.apply(labels);
}

std::unordered_set<Labels, HashLabels> ScrapeRecorder::vanished(std::string_view current,
                                                                const Exposition& exposition) const {
  std::unordered_set<Labels, HashLabels> gone;
  if (current == previous_) return gone;
  const std::vector<std::string_view> lines = series_lines(current);
  const std::unordered_set<std::string_view> present(lines.begin(), lines.end());
  for (const std::string_view line : series_lines(previous_)) {
    if (present.contains(line)) continue;
    if (Result<Labels> labels = parse_series_text(line); labels && rewrite(*labels)) gone.insert(*std::move(labels));
  }
  // Another line may continue the same series.
  for (const ExposedSample& sample : exposition.samples) {
    if (!gone.empty()) gone.erase(sample.labels);
  }
  return gone;
}

// Without a zero before it, rate() would miss the first value, such as the first errors of a route.
std::vector<LabelledSample> ScrapeRecorder::first_zeros(Timestamp time, const Exposition& exposition) const {
  if (!previous_time_ || *previous_time_ >= time || time - *previous_time_ > kMaxFirstZeroAge.count()) return {};
  std::unordered_set<std::string_view> known;
  for (const std::string_view line : series_lines(previous_)) {
    if (counts_requests(line)) known.insert(line);
  }
  std::vector<LabelledSample> zeros;
  for (const ExposedSample& sample : exposition.samples) {
    if (sample.time || sample.histogram || !counts_requests(sample.series_text)) continue;
    if (known.erase(sample.series_text) == 0) zeros.push_back({&sample.labels, {*previous_time_, 0.0}});
  }
  // A line has vanished, so a new one may continue its series.
  if (!known.empty()) zeros.clear();
  return zeros;
}

Result<WriteReport> ScrapeRecorder::write_samples(Timestamp time, Exposition exposition) {
  std::string current;
  current.reserve(previous_.size());
  // A series with its own timestamps gets no stale marker.
  const auto remember = [&current](const ExposedSample& sample) {
    if (!sample.time) current.append(sample.series_text).append("\n");
  };
  std::ranges::for_each(exposition.samples, remember);
  // The stale markers come first, since they make room for new series.
  const std::unordered_set<Labels, HashLabels> gone = vanished(current, exposition);
  std::vector<LabelledSample> samples;
  samples.reserve(gone.size() + exposition.samples.size());
  for (const Labels& labels : gone) samples.push_back({&labels, {time, stale_marker()}});
  if (current != previous_) std::ranges::copy(first_zeros(time, exposition), std::back_inserter(samples));
  const std::size_t first_exposed = samples.size();
  std::vector<std::uint32_t> zero_positions(first_exposed - gone.size());
  std::iota(zero_positions.begin(), zero_positions.end(), static_cast<std::uint32_t>(gone.size()));
  std::vector<LabelledExemplar> exemplars;
  for (ExposedSample& sample : exposition.samples) {
    samples.push_back({&sample.labels, {sample.time.value_or(time), sample.value}, sample.histogram.get()});
    if (sample.exemplar) exemplars.push_back({&sample.labels, *std::move(sample.exemplar)});
  }
  Result<WriteReport> report = store_.write(owner_, {samples, exemplars, exposition.metadata, origin_, zero_positions});
  if (!report) return report;
  if (report->has_reached_a_limit()) {
    // Nor does a series that the store has no room for.
    current.clear();
    for (std::size_t i = 0; i < exposition.samples.size(); ++i) {
      const auto position = static_cast<std::uint32_t>(first_exposed + i);
      if (!std::ranges::binary_search(report->rejected, position)) remember(exposition.samples[i]);
    }
  }
  previous_ = std::move(current);
  previous_time_ = time;
  if (exposition.samples.empty() || report->has_reached_a_limit()) previous_time_.reset();
  return report;
}

Result<> ScrapeRecorder::write_report(Timestamp time, Report report) {
  const std::array<std::pair<std::string_view, double>, 5> values{
      {{"up", report.up},
       {"scrape_duration_seconds", report.seconds},
       {"scrape_samples_scraped", report.samples},
       {"scrape_samples_post_metric_relabeling", report.samples_kept},
       {"scrape_series_added", report.series_added}}};
  std::array<Labels, values.size()> labels;
  std::array<LabelledSample, values.size()> samples;
  for (std::size_t i = 0; i < values.size(); ++i) {
    labels[i] = target_;
    labels[i].set(kMetricNameLabel, values[i].first);
    samples[i] = {&labels[i], {time, values[i].second}};
  }
  has_reported_ = true;
  Result<WriteReport> written = store_.write(owner_, {.samples = samples, .origin = WriteOrigin::kHealth});
  if (!written) return fail(std::move(written));
  return {};
}

Result<> ScrapeRecorder::record(Timestamp time, double seconds, const Result<ScrapedPage>& page) {
  const auto rewritten = [this](Labels& labels) { return rewrite(labels); };
  Result<Exposition> parsed =
      page ? parse_exposition(page->body, page->format, max_samples_, rewritten) : fail(page.error());
  Report report{.up = parsed ? 1.0 : 0.0, .seconds = seconds};
  if (parsed) {
    report.samples = static_cast<double>(parsed->samples.size() + parsed->dropped);
    report.samples_kept = static_cast<double>(parsed->samples.size());
  }
  Result<> readable = parsed ? Result<>() : fail(parsed.error());
  const Result<WriteReport> written = write_samples(time, parsed ? *std::move(parsed) : Exposition());
  warning_ = written ? warning_about(*written) : "";
  if (written) report.series_added = static_cast<double>(written->series_added);
  Result<> reported = write_report(time, report);
  if (!readable) return readable;
  if (!written) return fail(written.error());
  return reported;
}

Result<> ScrapeRecorder::record_samples(Timestamp time, std::string_view text) {
  Result<Exposition> parsed =
      parse_exposition(text, ExpositionFormat::kText, max_samples_, [this](Labels& labels) { return rewrite(labels); });
  if (!parsed) return fail(std::move(parsed));
  if (Result<WriteReport> written = write_samples(time, *std::move(parsed)); !written) return fail(std::move(written));
  return {};
}

Result<> ScrapeRecorder::end(Timestamp time) {
  if (!has_reported_) return {};
  if (Result<WriteReport> written = write_samples(time, {}); !written) return fail(std::move(written));
  return write_report(time, {stale_marker(), stale_marker(), stale_marker(), stale_marker(), stale_marker()});
}

Result<> end_departed_instances(SeriesStore& store, const std::set<std::string>& present, Timestamp now) {
  const TimeRange recent{now - std::chrono::milliseconds(std::chrono::minutes(5)).count(), now};
  std::vector<Labels> departed;
  const std::array up{Matcher::equal(std::string(kMetricNameLabel), "up")};
  Result<> done = store.select(up, recent, [&](const Labels& labels, std::span<const Sample> samples) -> Result<> {
    const std::string instance(labels.get("instance"));
    const bool was_registered =
        !instance.empty() && !labels.get("job").empty() && labels.get("service") == labels.get("job");
    if (was_registered && !present.contains(instance) && !is_stale_marker(samples.back().value))
      departed.push_back(labels);
    return {};
  });
  for (auto target = departed.begin(); done && target != departed.end(); ++target) {
    const std::string job(target->get("job"));
    const std::array own{Matcher::equal("job", job), Matcher::equal("instance", std::string(target->get("instance")))};
    std::deque<Labels> series;
    std::vector<LabelledSample> markers;
    MemoryBudget budget(store.max_query_bytes());
    // Right after the last sample, so that nothing is refused if a sender continues the series after all.
    done = store.select_within(
        budget, own, recent, [&](const Labels& labels, std::span<const Sample> samples, auto) -> Result<> {
          if (!is_stale_marker(samples.back().value))
            markers.push_back({&series.emplace_back(labels), {samples.back().time + 1, stale_marker()}});
          return {};
        });
    if (!done) break;
    if (Result<std::size_t> stored = store.append(job, markers); !stored) done = fail(std::move(stored));
  }
  return done;
}

}  // namespace skerry::platform::collector
