// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/exemplar_log.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "platform/collector/metrics/bytes.h"

namespace skerry::platform::collector::tsdb {

void append_exemplar(std::string& log, SeriesId series, const Labels& labels, Sample sample) {
  std::string entry;
  put_varint(entry, series);
  put_varint(entry, zigzag(sample.time));
  append_integer(entry, std::bit_cast<std::uint64_t>(sample.value));
  for (const Label& label : labels) {
    put_text(entry, label.name);
    put_text(entry, label.value);
  }
  put_text(log, entry);
}

std::size_t thin_exemplars(std::string& log) {
  std::size_t removed = 0;
  std::string kept;
  // Every second entry could always belong to the same series.
  std::uint64_t random = log.size();
  for (ByteReader reader(log); !reader.empty();) {
    const std::string_view entry = reader.text();
    random = random * 6364136223846793005U + 1442695040888963407U;
    if (random >> 63 != 0) {
      put_text(kept, entry);
    } else {
      ++removed;
    }
  }
  log = std::move(kept);
  return removed;
}

void select_exemplars(std::string_view log, const LabelIndex& index, std::span<const Matcher> matchers, TimeRange range,
                      const ExemplarVisitor& visit) {
  const std::vector<SeriesId> selected = index.select(matchers);
  for (ByteReader reader(log); !reader.empty() && !selected.empty();) {
    ByteReader entry(reader.text());
    const auto series = static_cast<SeriesId>(entry.varint());
    Exemplar exemplar;
    exemplar.sample = {unzigzag(entry.varint()), std::bit_cast<double>(entry.fixed<std::uint64_t>())};
    if (exemplar.sample.time < range.from || exemplar.sample.time > range.to) continue;
    if (!std::ranges::binary_search(selected, series)) continue;
    while (!entry.empty()) {
      const std::string_view name = entry.text();
      exemplar.labels.set(name, entry.text());
    }
    if (!entry.failed()) visit(index.labels(series), std::move(exemplar));
  }
}

}  // namespace skerry::platform::collector::tsdb
