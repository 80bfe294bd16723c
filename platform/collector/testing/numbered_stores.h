// SPDX-License-Identifier: Apache-2.0
//
// The stores of traces, metrics and logs behind one interface, for the tests that all three must pass. A record is a
// number, stored with about a kilobyte that compresses badly.
#pragma once

#include <cmath>
#include <cstdint>
#include <functional>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/logs/log_store.h"
#include "platform/collector/metrics/series_store.h"
#include "platform/collector/testing/spans.h"

namespace skerry::platform::collector::fixtures {

inline constexpr const char* kNumberedDirectory = "numbered";

using Numbers = std::multiset<int>;

/// The store is open for as long as these functions exist.
struct NumberedStore {
  /// Returns whether the record was acknowledged. Numbers are positive, and time must pass between records.
  std::function<bool(const std::string& service, int number)> write;
  std::function<Numbers(const std::string& service)> read;
  std::function<void()> maintain;
  /// From the store's statistics.
  std::function<std::uint64_t()> bytes;
};

inline std::string noise_for(int number) {
  std::minstd_rand random(static_cast<std::uint32_t>(number));
  std::string noise(900, ' ');
  for (char& letter : noise) letter = static_cast<char>('!' + random() % 90);
  return noise;
}

inline Result<NumberedStore> numbered_traces(disk::Disk& disk, const StorageLimits& limits, const FreeSpace& space) {
  TraceStoreOptions options{.service_quota_bytes = limits.service_quota_bytes,
                            .total_quota_bytes = limits.total_quota_bytes,
                            .max_services = limits.max_services,
                            .retention = limits.retention,
                            .min_free_bytes = limits.min_free_bytes};
  for (const auto& [name, own] : limits.services) options.services[name].quota_bytes = own.quota_bytes;
  auto opened = TraceStore::open(disk, kNumberedDirectory, options, space);
  if (!opened) return fail(std::move(opened));
  const std::shared_ptr<TraceStore> store = *std::move(opened);
  const auto write = [store](const std::string& service, int number) {
    const SpanSpec span{
        .trace = static_cast<std::uint64_t>(number), .name = std::to_string(number), .message = noise_for(number)};
    return store->append(make_request(service, {span})).value_or(AppendOutcome()).accepted == 1;
  };
  const auto read = [store](const std::string& service) {
    Numbers numbers;
    for (const StoredTrace& trace : store->search({.service = service, .limit = 1000})) {
      numbers.insert(std::stoi(trace.spans.at(0).span.name()));
    }
    return numbers;
  };
  return NumberedStore{write, read, [store] { store->maintain(); },
                       [store] { return store->statistics().stored_bytes; }};
}

inline Result<NumberedStore> numbered_logs(disk::Disk& disk, const StorageLimits& limits, const FreeSpace& space) {
  LogStoreOptions options{.retention = std::chrono::ceil<std::chrono::seconds>(limits.retention),
                          .service_quota_bytes = limits.service_quota_bytes,
                          .total_quota_bytes = limits.total_quota_bytes,
                          .max_services = limits.max_services,
                          .min_free_bytes = limits.min_free_bytes,
                          .evict_when_full = limits.evict_when_full};
  for (const auto& [name, own] : limits.services) options.service_quotas[name] = own.quota_bytes.value();
  auto opened = LogStore::open(disk, kNumberedDirectory, options, space);
  if (!opened) return fail(std::move(opened));
  const std::shared_ptr<LogStore> store = *std::move(opened);
  const auto write = [store](const std::string& service, int number) {
    LogLine line;
    line.source = std::make_shared<const LogSource>(LogSource{service, service, {}});
    line.message = std::to_string(number) + " " + noise_for(number);
    return store->append({line}).accepted == 1;
  };
  const auto read = [store](const std::string& service) {
    Numbers numbers;
    store->scan({.services = {service}}, [&](const LogLine& line) {
      numbers.insert(std::stoi(line.message));
      return true;
    });
    return numbers;
  };
  return NumberedStore{write, read, [store] { store->maintain(); },
                       [store] { return store->statistics().stored_bytes; }};
}

inline Result<NumberedStore> numbered_metrics(disk::Disk& disk, const StorageLimits& limits, const FreeSpace& space) {
  MetricsSettings settings{.retention = limits.retention,
                           .quota = ByteSize{limits.service_quota_bytes},
                           .total_quota = ByteSize{limits.total_quota_bytes},
                           .max_services = limits.max_services};
  for (const auto& [name, own] : limits.services) settings.services[name].quota = ByteSize{own.quota_bytes.value()};
  auto opened =
      SeriesStore::open(disk, kNumberedDirectory, settings, {limits.min_free_bytes, limits.evict_when_full}, space);
  if (!opened) return fail(std::move(opened));
  const std::shared_ptr<SeriesStore> store = *std::move(opened);
  const auto write = [store](const std::string& service, int number) {
    const Labels own{{"__name__", "number"}, {"job", service}};
    const Labels noise{{"__name__", "noise"}, {"of", service}};
    std::vector<LabelledSample> samples{{&own, {sample_time_now(), static_cast<double>(number)}}};
    for (int i = 0; i < 100; ++i) samples.push_back({&noise, {sample_time_now() + i, std::sin(100 * number + i)}});
    return store->append(service, samples).value_or(0) == samples.size();
  };
  const auto read = [store](const std::string& service) {
    Numbers numbers;
    const Matcher job = Matcher::equal("job", service);
    const auto add = [&](const Labels&, auto samples) -> Result<> {
      for (const Sample& sample : samples) numbers.insert(static_cast<int>(sample.value));
      return {};
    };
    store->select({&job, 1}, {0, INT64_MAX}, add).value();
    return numbers;
  };
  return NumberedStore{write, read, [store] { store->maintain(); }, [store] { return store->statistics().bytes; }};
}

}  // namespace skerry::platform::collector::fixtures
