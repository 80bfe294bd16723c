// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/block_remainder.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "platform/collector/metrics/exemplar_log.h"

namespace skerry::platform::collector::tsdb {
namespace {

constexpr TimeRange kWholeTime{INT64_MIN, INT64_MAX};

bool is_within(Timestamp time, TimeRange range) { return time >= range.from && time <= range.to; }

// Encodes the samples of one chunk again, without those in `erased`.
std::optional<std::string> chunk_without(std::string_view chunk, TimeRange erased) {
  std::vector<Sample> floats;
  std::vector<HistogramSample> histograms;
  std::size_t bytes = 0;
  if (!decode_chunks(chunk, kWholeTime, floats) || !decode_histogram_chunks(chunk, kWholeTime, histograms, bytes)) {
    return std::nullopt;
  }
  ChunkEncoder encoder;
  for (const Sample& sample : floats) {
    if (!is_within(sample.time, erased)) encoder.append(sample);
  }
  for (const auto& [time, histogram] : histograms) {
    if (!is_within(time, erased)) encoder.append(time, *histogram);
  }
  std::string kept;
  encoder.copy_to(kept);
  return kept;
}

}  // namespace

std::vector<SeriesId> select_any(const LabelIndex& index, std::span<const std::vector<Matcher>> selectors) {
  std::vector<SeriesId> all;
  for (const std::vector<Matcher>& matchers : selectors) {
    std::vector<SeriesId> more;
    std::ranges::set_union(all, index.select(matchers), std::back_inserter(more));
    all = std::move(more);
  }
  return all;
}

bool BlockRemainder::keep_chunks(std::string_view chunks, TimeRange erased, std::string& out) {
  for (ByteReader reader(chunks); !reader.empty();) {
    std::string_view bytes = reader.rest();
    const std::optional<Chunk> chunk = take_chunk(reader);
    if (!chunk) return false;
    bytes.remove_suffix(reader.rest().size());
    if (!overlap(erased, chunk->range)) {
      out.append(bytes);
      range_ = {std::min(range_.from, chunk->range.from), std::max(range_.to, chunk->range.to)};
      samples_ += chunk->count;
    } else if (!is_within(chunk->range.from, erased) || !is_within(chunk->range.to, erased)) {
      const std::optional<std::string> rest = chunk_without(bytes, erased);
      if (!rest || !keep_chunks(*rest, kEmptyRange, out)) return false;
    }
  }
  return true;
}

Result<> BlockRemainder::read(const Block& block, const BlockIndex& index, std::span<const SeriesId> deleted,
                              TimeRange range) {
  const Result<std::string> log = block.read_exemplars();
  if (!log) return fail(log.error());
  std::multimap<Labels, Exemplar> exemplars;
  select_exemplars(*log, *index.labels, {}, kWholeTime,
                   [&](Labels series, Exemplar one) { exemplars.emplace(std::move(series), std::move(one)); });
  return block.read_chunks(index, index.labels->select({}), [&](SeriesId series, std::string_view chunks) -> Result<> {
    const TimeRange erased = std::ranges::binary_search(deleted, series) ? range : kEmptyRange;
    std::string kept;
    if (!keep_chunks(chunks, erased, kept)) return fail(Error::data_loss("{} is damaged", block.path()));
    if (kept.empty()) return {};
    const Labels labels = index.labels->labels(series);
    const SeriesId id = index_.add(labels);
    chunks_.push_back(std::move(kept));
    for (auto [at, end] = exemplars.equal_range(labels); at != end; ++at) {
      const Exemplar& exemplar = at->second;
      if (!is_within(exemplar.sample.time, erased)) append_exemplar(exemplars_, id, exemplar.labels, exemplar.sample);
    }
    return {};
  });
}

BlockContents BlockRemainder::contents() const {
  return {index_, [this](SeriesId series, std::string& out) { out += chunks_[series]; }, exemplars_, range_, samples_};
}

}  // namespace skerry::platform::collector::tsdb
