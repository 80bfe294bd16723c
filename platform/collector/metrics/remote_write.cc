// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/remote_write.h"

#include <snappy.h>

#include <array>
#include <bit>
#include <utility>

#include "platform/collector/metrics/bytes.h"

namespace skerry::platform::collector {
namespace {

/// The owner of metadata, and of series without a job.
constexpr std::string_view kRemoteWriteOwner = "remote-write";
constexpr std::array<std::string_view, 6> kRemoteWriteTypes{"unknown",   "counter", "gauge",
                                                            "histogram", "unknown", "summary"};

class RemoteWriteDecoder {
 public:
  explicit RemoteWriteDecoder(const MetricsSettings& settings) : settings_(settings) {}

  Result<RemoteWrite> decode(std::string_view message) && {
    for_each_field(message, [this](const Field& field) {
      if (field.number == 1) read_series(field.bytes);
      if (field.number == 3 && count_item()) read_metadata(field.bytes);
    });
    if (items_ > kMaxRemoteWriteItems) {
      return fail(Error::invalid_argument("the request has more than {} labels and samples; send smaller batches",
                                          kMaxRemoteWriteItems));
    }
    if (malformed_) return fail(Error::invalid_argument("the request body is not a valid protobuf WriteRequest"));
    return std::move(write_);
  }

 private:
  struct Field {
    std::uint64_t number = 0;
    std::uint64_t integer = 0;
    std::string_view bytes = {};
  };

  template <class F>
  void for_each_field(std::string_view message, const F& visit) {
    tsdb::ByteReader reader(message);
    while (!reader.empty() && !malformed_) {
      const std::uint64_t tag = reader.varint();
      Field field{.number = tag >> 3};
      switch (tag & 7) {
        case 0:
          field.integer = reader.varint();
          break;
        case 1:
          field.integer = reader.fixed<std::uint64_t>();
          break;
        case 2:
          field.bytes = reader.text();
          break;
        case 5:
          field.integer = reader.fixed<std::uint32_t>();
          break;
        default:
          reader.refuse();
      }
      if (!reader.failed()) visit(field);
    }
    malformed_ = malformed_ || reader.failed();
  }

  bool count_item() {
    malformed_ = malformed_ || ++items_ > kMaxRemoteWriteItems;
    return !malformed_;
  }

  /// Field 1 of a series and of an exemplar.
  Labels read_labels(std::string_view message) {
    std::vector<Label> labels;
    labels.reserve(typical_labels_);
    for_each_field(message, [&](const Field& field) {
      // One more than the limit is enough for the store to reject the series.
      if (field.number != 1 || !count_item() || labels.size() > kMaxLabelsPerSeries) return;
      std::array<std::string_view, 2> texts;
      for_each_field(field.bytes, [&](const Field& part) {
        if (part.number == 1 || part.number == 2) texts[part.number - 1] = part.bytes;
      });
      if (!texts[1].empty()) labels.push_back({std::string(texts[0]), std::string(texts[1])});
    });
    typical_labels_ = labels.size();
    return Labels(std::move(labels));
  }

  /// The time is the field after the value.
  Sample read_sample(std::string_view message, std::uint64_t value_field) {
    Sample sample;
    for_each_field(message, [&](const Field& field) {
      if (field.number == value_field) sample.value = std::bit_cast<double>(field.integer);
      if (field.number == value_field + 1) sample.time = static_cast<Timestamp>(field.integer);
    });
    return sample;
  }

  RemoteWrite::Part& part_of(std::string_view owner) {
    const auto found = write_.parts.find(owner);
    return found != write_.parts.end() ? found->second : write_.parts[std::string(owner)];
  }

  void read_series(std::string_view message) {
    if (!count_item()) return;
    const Labels& labels = write_.series.emplace_back(read_labels(message));
    std::string_view owner = labels.get("service");
    // To Prometheus, `service` is an ordinary label, and one exporter may have thousands of its values.
    if (settings_.services.empty() || !settings_.services.contains(std::string(owner))) owner = labels.get("job");
    RemoteWrite::Part& part = part_of(owner.empty() ? kRemoteWriteOwner : owner);
    for_each_field(message, [&](const Field& field) {
      if (field.number == 2 && count_item()) part.samples.push_back({&labels, read_sample(field.bytes, 1)});
      if (field.number == 3 && count_item()) {
        part.exemplars.push_back({&labels, {read_labels(field.bytes), read_sample(field.bytes, 2)}});
      }
      if (field.number == 4) ++write_.native_histograms;
    });
  }

  void read_metadata(std::string_view message) {
    MetricMetadata metric{.name = {}, .type = "unknown", .help = {}, .unit = {}};
    for_each_field(message, [&](const Field& field) {
      if (field.number == 1 && field.integer < kRemoteWriteTypes.size()) metric.type = kRemoteWriteTypes[field.integer];
      if (field.number == 2) metric.name = field.bytes;
      if (field.number == 4) metric.help = field.bytes;
      if (field.number == 5) metric.unit = field.bytes;
    });
    if (!metric.name.empty()) part_of(kRemoteWriteOwner).metadata.push_back(std::move(metric));
  }

  const MetricsSettings& settings_;
  RemoteWrite write_;
  std::size_t items_ = 0;
  std::size_t typical_labels_ = 0;
  bool malformed_ = false;
};

}  // namespace

Result<RemoteWrite> decode_remote_write(std::string_view compressed, const MetricsSettings& settings) {
  std::size_t size = 0;
  const bool has_size = snappy::GetUncompressedLength(compressed.data(), compressed.size(), &size);
  if (has_size && size > kMaxRemoteWriteBytes) {
    return fail(Error::invalid_argument("the decompressed request exceeds {} bytes; send smaller batches",
                                        kMaxRemoteWriteBytes));
  }
  std::string message;
  if (!has_size || !snappy::Uncompress(compressed.data(), compressed.size(), &message)) {
    return fail(Error::invalid_argument("the request body is not in snappy's block format"));
  }
  return RemoteWriteDecoder(settings).decode(message);
}

Result<> store_remote_write(SeriesStore& store, std::string_view compressed) {
  Result<RemoteWrite> write = decode_remote_write(compressed, store.settings());
  if (!write) return fail(std::move(write));
  std::size_t rejected = write->native_histograms;
  std::string message = rejected > 0 ? "native histograms are not supported; send classic histograms" : "";
  for (const auto& [owner, part] : write->parts) {
    Result<WriteReport> report = store.write(owner, {part.samples, part.exemplars, part.metadata});
    if (!report) return fail(std::move(report));
    rejected += report->rejected.size();
    if (message.empty()) message = report->message;
  }
  if (rejected == 0) return {};
  return fail(Error::invalid_argument("rejected {} of the samples and stored the others: {}", rejected, message));
}

}  // namespace skerry::platform::collector
