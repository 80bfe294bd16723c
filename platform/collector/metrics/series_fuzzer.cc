// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the parsers around the series store. The first byte selects remote write 1.0 or 2.0 (without snappy), OTLP in
// protobuf's text or binary format, a log record, or chunks. Whatever the store accepts must come back after a restart.
#include <google/protobuf/text_format.h>
#include <opentelemetry/proto/collector/metrics/v1/metrics_service.pb.h>
#include <snappy.h>

#include <cstdint>
#include <string>

#include "platform/collector/metrics/exemplar_log.h"
#include "platform/collector/metrics/head.h"
#include "platform/collector/metrics/otlp_metrics.h"
#include "platform/collector/metrics/remote_write.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/disk/memory_disk.h"
#include "skerry/grpc/internal/protobuf_versions.h"

namespace skerry::platform::collector::series_fuzzer {

constexpr TimeRange kAlways{INT64_MIN, INT64_MAX};

std::size_t count_samples(const SeriesStore& store) {
  std::size_t count = 0;
  MemoryBudget budget(SIZE_MAX);
  const Result<> selected =
      store.select_within(budget, {}, kAlways, [&](const Labels&, auto samples, auto) -> Result<> {
        count += samples.size();
        return {};
      });
  SKERRY_CHECK(selected.has_value(), "stored samples can be read");
  return count;
}

void write_request(char kind, const std::string& body) {
  disk::MemoryDisk disk;
  const MetricsSettings settings{.otlp = {.exponential_histograms = HistogramForm::kBoth},
                                 .out_of_order_window = std::chrono::seconds(1)};
  std::unique_ptr<SeriesStore> store = SeriesStore::open(disk, "metrics", settings).value();
  if (kind == 'R' || kind == '2') {
    std::string compressed;
    snappy::Compress(body.data(), body.size(), &compressed);
    (void)store_remote_write(*store, compressed, kind == 'R' ? RemoteWriteVersion::k1 : RemoteWriteVersion::k2);
  } else {
    const skerry::grpc::internal::ProtobufLogSilencer silencer;
    opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceRequest request;
    google::protobuf::TextFormat::Parser parser;
    parser.SetRecursionLimit(50);
    DeltaTotals deltas({});
    if (kind == 'T' ? parser.ParseFromString(body, &request) : request.ParseFromString(body)) {
      SKERRY_CHECK(store_otlp_metrics(*store, deltas, request).has_value(), "only the disk can fail a request");
    }
  }
  const std::size_t count = count_samples(*store);
  store.reset();
  SKERRY_CHECK(count_samples(*SeriesStore::open(disk, "metrics", {}).value()) == count, "the log has every sample");
}

void read_stored(char kind, const std::string& bytes) {
  std::vector<Sample> samples;
  std::vector<tsdb::HistogramSample> histograms;
  std::size_t memory = 0;
  const auto decode = [&](std::string_view chunks) {
    return tsdb::decode_histogram_chunks(chunks, kAlways, histograms, memory) &&
           tsdb::decode_chunks(chunks, kAlways, samples);
  };
  if (kind == 'C') return void(decode(bytes));
  tsdb::Head head;
  head.replay(bytes);
  head.salvage(bytes, true);
  tsdb::select_exemplars(head.exemplars(), head.index(), {}, kAlways, [](const Labels&, const Exemplar&) {});
  for (const tsdb::SeriesId series : head.index().select({})) {
    std::string chunks;
    head.chunks(series).copy_to(chunks);
    SKERRY_CHECK(decode(chunks), "a head's chunks are valid");
  }
  SKERRY_CHECK(samples.size() + histograms.size() == head.samples(), "a head's chunks have all its samples");
}

}  // namespace skerry::platform::collector::series_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector::series_fuzzer;
  if (size == 0) return 0;
  // At the epoch, small numbers are valid times.
  static const skerry::internal::SimulatedClock clock{};
  const auto* const previous = skerry::internal::set_thread_clock(&clock);
  const auto kind = static_cast<char>(data[0]);
  const std::string body(reinterpret_cast<const char*>(data) + 1, size - 1);
  kind == 'C' || kind == 'L' ? read_stored(kind, body) : write_request(kind, body);
  skerry::internal::set_thread_clock(previous);
  return 0;
}
