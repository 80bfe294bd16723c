// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/trace_search.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

using opentelemetry::proto::trace::v1::Status;

bool has_attribute(const google::protobuf::RepeatedPtrField<OtlpAttribute>& attributes, std::string_view key,
                   std::string_view value) {
  return std::ranges::any_of(attributes, [&](const OtlpAttribute& attribute) {
    return attribute.key() == key && value_text(attribute.value()) == value;
  });
}

bool asks_for_errors(const TraceQuery& query) {
  return std::ranges::any_of(query.tags, [](const auto& tag) {
    return (tag.first == "error" && tag.second == "true") || (tag.first == "otel.status_code" && tag.second == "ERROR");
  });
}

}  // namespace

bool has_tag(const StoredSpan& stored, std::string_view key, std::string_view value) {
  const OtlpSpan& span = stored.span;
  const auto code = span.status().code();
  if (key == "error" && value == "true" && code == Status::STATUS_CODE_ERROR) return true;
  if (key == "span.kind" && !value.empty() && value == span_kind_name(span.kind())) return true;
  if (key == "otel.status_code") {
    return (value == "ERROR" && code == Status::STATUS_CODE_ERROR) || (value == "OK" && code == Status::STATUS_CODE_OK);
  }
  const auto is = [&](std::string_view name, const std::string& text) {
    return key == name && !text.empty() && value == text;
  };
  if (is("otel.scope.name", stored.origin->scope.name()) || is("otel.scope.version", stored.origin->scope.version()) ||
      is("otel.status_description", span.status().message()) || is("w3c.tracestate", span.trace_state())) {
    return true;
  }
  // `error` says whether the span has failed, which an event does not decide.
  const auto is_in_event = [&](const OtlpSpan::Event& event) {
    return is("event", event.name()) || (key != "error" && has_attribute(event.attributes(), key, value));
  };
  return has_attribute(span.attributes(), key, value) || std::ranges::any_of(span.events(), is_in_event) ||
         has_attribute(stored.origin->resource.attributes(), key, value);
}

TraceSearch::TraceSearch(const TraceQuery& query, std::size_t max_inspected)
    : query_(query), errors_only_(asks_for_errors(query)), max_inspected_(max_inspected) {
  for (const std::string& needle : query.needles) needles_.push_back(lower_case(needle));
}

bool TraceSearch::is_complete(std::uint64_t max_start) const {
  return inspected_ >= max_inspected_ || (hits_.size() == query_.limit && max_start < hits_.back().start);
}

bool TraceSearch::may_match(const SegmentSummary& summary) const {
  if (query_.version && std::ranges::count(summary.releases, *query_.version, &Release::version) == 0) return false;
  return std::ranges::any_of(summary.operations, [this](const OperationSummary& operation) {
    return (query_.operation.empty() || operation.name == query_.operation) &&
           operation.max_duration >= query_.min_duration && (operation.failed || !errors_only_) &&
           (!query_.kind || *query_.kind == operation.kind);
  });
}

bool TraceSearch::may_match(disk::Disk& disk, const std::string& path) {
  if (needles_.empty()) return true;
  const Result<std::unique_ptr<disk::Reader>> file = disk.open_reader(path);
  file_bytes_.resize(disk.size(path).value_or(0));
  if (!file || file_bytes_.empty() || !(*file)->read(0, file_bytes_)) {
    file_bytes_.clear();
    return true;
  }
  make_lower_case(file_bytes_);
  return has_needle(file_bytes_);
}

// memmem, because it is several times faster than string_view::find on long texts.
bool TraceSearch::has_needle(std::string_view lower_bytes) const {
  return std::ranges::any_of(needles_, [lower_bytes](const std::string& needle) {
    return ::memmem(lower_bytes.data(), lower_bytes.size(), needle.data(), needle.size()) != nullptr;
  });
}

// The last record, and those appended after the file was read, count as a match.
bool TraceSearch::may_have_needle(const SpanIndex& index, const SpanIndex::Entry& entry) const {
  if (&entry == &index.entries().back()) return true;
  const std::uint32_t end = (&entry + 1)->offset;
  return end > file_bytes_.size() || has_needle(std::string_view(file_bytes_).substr(entry.offset, end - entry.offset));
}

// The spans that satisfy all conditions that the index can decide.
std::vector<const SpanIndex::Entry*> TraceSearch::candidates(const Segment& segment) const {
  std::vector<const SpanIndex::Entry*> found;
  std::optional<std::uint32_t> operation;
  if (!query_.operation.empty()) {
    operation = segment.index().find_operation(query_.operation);
    if (!operation) return found;
  }
  std::vector<bool> wanted_origins;
  std::vector<bool> needs_needle;
  for (const auto& origin : segment.origins()) {
    wanted_origins.push_back(!query_.version || version_of(origin->resource) == *query_.version);
    needs_needle.push_back(!needles_.empty() && !has_needle(lower_case(origin->resource.SerializeAsString())));
  }
  for (const SpanIndex::Entry& entry : segment.index().entries()) {
    if ((operation && entry.operation != *operation) || !wanted_origins[entry.origin]) continue;
    if (entry.start < query_.start_from || entry.start > query_.start_to) continue;
    if (entry.duration < query_.min_duration || entry.duration > query_.max_duration) continue;
    if (errors_only_ && (entry.flags & (SpanKey::kError | SpanKey::kErrorAttribute)) == 0) continue;
    if (query_.sampled_only && (entry.flags & SpanKey::kUnsampled) != 0) continue;
    if (query_.kind && (entry.flags & SpanKey::kKindMask) != *query_.kind) continue;
    if (needs_needle[entry.origin] && !may_have_needle(segment.index(), entry)) continue;
    found.push_back(&entry);
  }
  return found;
}

bool TraceSearch::matches_decoded(const Segment& segment, const SpanIndex::Entry& entry) const {
  if (query_.tags.empty() && !query_.accept) return true;
  const std::optional<StoredSpan> span = segment.read(entry);
  return span && (!query_.accept || query_.accept(*span)) &&
         std::ranges::all_of(query_.tags, [&](const auto& tag) { return has_tag(*span, tag.first, tag.second); });
}

void TraceSearch::add(const Segment& segment) {
  // A heap, because a search examines only a few of many candidates.
  std::vector<const SpanIndex::Entry*> heap = candidates(segment);
  const auto earlier = [](const SpanIndex::Entry* a, const SpanIndex::Entry* b) {
    return std::pair(a->start, a->offset) < std::pair(b->start, b->offset);
  };
  std::make_heap(heap.begin(), heap.end(), earlier);
  std::vector<Hit> found;
  std::unordered_set<std::uint64_t> chosen;
  for (; !heap.empty() && found.size() < query_.limit && !is_complete(heap.front()->start); heap.pop_back()) {
    std::pop_heap(heap.begin(), heap.end(), earlier);
    const SpanIndex::Entry& entry = *heap.back();
    ++inspected_;
    if (chosen.contains(entry.trace) || !matches_decoded(segment, entry)) continue;
    const std::optional<SpanKey> key = segment.read_key(entry);
    if (!key) continue;
    chosen.insert(entry.trace);
    found.push_back({key->trace_id, entry.start, segment.number(), entry.offset});
  }
  found.insert(found.end(), hits_.begin(), hits_.end());
  std::ranges::sort(found, std::greater(),
                    [](const Hit& hit) { return std::tuple(hit.start, hit.segment, hit.offset); });
  hits_.clear();
  chosen.clear();
  for (const Hit& hit : found) {
    if (hits_.size() < query_.limit && chosen.insert(hit.id.low_bits()).second) hits_.push_back(hit);
  }
}

}  // namespace skerry::platform::collector
