// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/segment_summary.h"

#include <algorithm>
#include <map>
#include <utility>

#include "skerry/base/byte_order.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kSummaryMagic = "SKERRYSU";
constexpr std::uint32_t kSummaryVersion = 1;
constexpr std::size_t kWordBytes = 4;

// Some clients use counters as IDs. Two multiplications with a shift between them spread those over all bits.
std::uint32_t fingerprint_of(std::uint64_t trace) {
  trace *= 0x9E3779B97F4A7C15U;
  return static_cast<std::uint32_t>((trace ^ trace >> 32) * 0x9E3779B97F4A7C15U >> 32);
}

std::uint32_t word_at(std::string_view bytes, std::size_t index) {
  bytes.remove_prefix(index * kWordBytes);
  return take_integer<std::uint32_t>(bytes);
}

void append_text(std::string& out, std::string_view text) {
  append_integer(out, static_cast<std::uint32_t>(text.size()));
  out += text;
}

void append_checksum(std::string& out, std::size_t from) {
  append_integer(out, crc32c(std::string_view(out).substr(from)));
}

std::optional<std::string_view> without_checksum(std::string_view part) {
  if (part.size() < kWordBytes) return std::nullopt;
  const std::string_view body = part.substr(0, part.size() - kWordBytes);
  if (crc32c(body) != word_at(part.substr(body.size()), 0)) return std::nullopt;
  return body;
}

// Reading past the end yields zeros and clears `ok`.
struct SummaryReader {
  std::string_view rest;
  bool ok = true;

  template <class T>
  T number() {
    ok = ok && rest.size() >= sizeof(T);
    return ok ? take_integer<T>(rest) : T{0};
  }
  std::string text() {
    const auto length = number<std::uint32_t>();
    ok = ok && rest.size() >= length;
    if (!ok) return {};
    std::string taken(rest.substr(0, length));
    rest.remove_prefix(length);
    return taken;
  }
};

std::vector<Release> releases_in(const Segment& segment) {
  std::map<std::string, Release> by_version;
  std::vector<Release*> by_origin(segment.origins().size());
  for (const SpanIndex::Entry& entry : segment.index().entries()) {
    Release*& release = by_origin[entry.origin];
    if (release == nullptr) {
      const std::string version = version_of(segment.origins()[entry.origin]->resource);
      release = &by_version.try_emplace(version, Release{version, entry.start, entry.start}).first->second;
    }
    release->first_start = std::min(release->first_start, entry.start);
    release->last_start = std::max(release->last_start, entry.start);
  }
  std::vector<Release> releases;
  for (auto& [version, release] : by_version) releases.push_back(std::move(release));
  return releases;
}

}  // namespace

SegmentSummary summarize(const Segment& segment) {
  const SpanIndex& index = segment.index();
  SegmentSummary summary{.service = segment.service(),
                         .segment_bytes = segment.bytes(),
                         .spans = index.entries().size(),
                         .min_start = index.min_start(),
                         .max_start = index.max_start(),
                         .written = segment.last_written(),
                         .operations = {},
                         .releases = releases_in(segment)};
  std::map<std::pair<std::uint32_t, std::uint8_t>, std::size_t> positions;
  for (const SpanIndex::Entry& entry : index.entries()) {
    const std::uint8_t kind = entry.flags & SpanKey::kKindMask;
    const auto [found, added] = positions.try_emplace({entry.operation, kind}, summary.operations.size());
    if (added) summary.operations.push_back({.name = index.operation(entry), .kind = kind});
    OperationSummary& operation = summary.operations[found->second];
    operation.failed = operation.failed || (entry.flags & (SpanKey::kError | SpanKey::kErrorAttribute)) != 0;
    operation.max_duration = std::max(operation.max_duration, entry.duration);
  }
  return summary;
}

std::string encode_summary(const SegmentSummary& summary, const SpanIndex& index) {
  std::vector<std::uint32_t> traces;
  traces.reserve(index.entries().size());
  for (const SpanIndex::Entry& entry : index.entries()) traces.push_back(fingerprint_of(entry.trace));
  std::ranges::sort(traces);
  traces.erase(std::unique(traces.begin(), traces.end()), traces.end());

  std::string out(kSummaryMagic);
  append_integer(out, kSummaryVersion);
  append_integer(out, static_cast<std::uint32_t>((traces.size() + 1) * kWordBytes));
  for (const std::uint32_t fingerprint : traces) append_integer(out, fingerprint);
  append_checksum(out, kSummaryHeaderBytes);

  const std::size_t contents = out.size();
  append_text(out, summary.service);
  const auto written = static_cast<std::uint64_t>(std::chrono::nanoseconds(summary.written.time_since_epoch()).count());
  for (const std::uint64_t number :
       {summary.segment_bytes, summary.spans, summary.min_start, summary.max_start, written}) {
    append_integer(out, number);
  }
  append_integer(out, static_cast<std::uint32_t>(summary.operations.size()));
  for (const OperationSummary& operation : summary.operations) {
    append_text(out, operation.name);
    append_integer(out, operation.kind);
    append_integer(out, static_cast<std::uint8_t>(operation.failed));
    append_integer(out, operation.max_duration);
  }
  append_integer(out, static_cast<std::uint32_t>(summary.releases.size()));
  for (const Release& release : summary.releases) {
    append_text(out, release.version);
    append_integer(out, release.first_start);
    append_integer(out, release.last_start);
  }
  append_checksum(out, contents);
  return out;
}

std::optional<std::uint32_t> decode_summary_header(std::string_view header) {
  if (header.size() < kSummaryHeaderBytes || !header.starts_with(kSummaryMagic)) return std::nullopt;
  header.remove_prefix(kSummaryMagic.size());
  if (word_at(header, 0) != kSummaryVersion) return std::nullopt;
  return word_at(header, 1);
}

std::optional<SegmentSummary> decode_summary(std::string_view contents) {
  const std::optional<std::string_view> body = without_checksum(contents);
  if (!body) return std::nullopt;
  SummaryReader reader{*body};
  SegmentSummary summary;
  summary.service = reader.text();
  for (std::uint64_t* number : {&summary.segment_bytes, &summary.spans, &summary.min_start, &summary.max_start}) {
    *number = reader.number<std::uint64_t>();
  }
  summary.written += std::chrono::nanoseconds(static_cast<std::int64_t>(reader.number<std::uint64_t>()));
  for (auto count = reader.number<std::uint32_t>(); count > 0 && reader.ok; --count) {
    summary.operations.push_back({reader.text(), reader.number<std::uint8_t>(), reader.number<std::uint8_t>() != 0,
                                  reader.number<std::uint64_t>()});
  }
  for (auto count = reader.number<std::uint32_t>(); count > 0 && reader.ok; --count) {
    summary.releases.push_back({reader.text(), reader.number<std::uint64_t>(), reader.number<std::uint64_t>()});
  }
  if (!reader.ok || !reader.rest.empty()) return std::nullopt;
  return summary;
}

bool summary_may_hold_any(std::string_view traces, std::span<const telemetry::TraceId> ids) {
  const std::optional<std::string_view> body = without_checksum(traces);
  if (!body) return true;
  const std::size_t count = body->size() / kWordBytes;
  return std::ranges::any_of(ids, [&](const telemetry::TraceId& id) {
    const std::uint32_t wanted = fingerprint_of(id.low_bits());
    std::size_t low = 0;
    for (std::size_t high = count; low < high;) {
      const std::size_t middle = (low + high) / 2;
      if (word_at(*body, middle) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < count && word_at(*body, low) == wanted;
  });
}

}  // namespace skerry::platform::collector
