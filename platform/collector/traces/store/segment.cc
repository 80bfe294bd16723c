// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/segment.h"

#include <algorithm>
#include <limits>
#include <span>
#include <utility>

#include "platform/collector/storage/damage.h"
#include "platform/collector/storage/file_system.h"
#include "skerry/base/clock.h"

namespace skerry::platform::collector {
namespace {

/// A file is indexed in pieces of this size, which stay in the processor's cache.
constexpr std::size_t kSegmentPieceBytes = std::size_t{64} * 1024;
/// Most records fit in a single read of this size.
constexpr std::uint64_t kTypicalRecordBytes = 1024;
constexpr std::uint64_t kMaxReservedSpans = 65'536;

bool may_be_segment_record(std::string_view payload) {
  return payload.size() <= kMaxRecordBytes &&
         (payload[0] == static_cast<char>(RecordType::kOrigin) || decode_span_key(payload));
}

// Stands in for an origin whose record is damaged.
std::shared_ptr<const SpanOrigin> bare_origin(const std::string& service) {
  auto origin = std::make_shared<SpanOrigin>();
  origin->service = service;
  OtlpAttribute* name = origin->resource.add_attributes();
  name->set_key("service.name");
  name->mutable_value()->set_string_value(service);
  return origin;
}

}  // namespace

Segment::Segment(disk::Disk& disk, std::string path, std::uint64_t number)
    : disk_(disk), path_(std::move(path)), number_(number), last_written_(system_now()) {}

Result<std::unique_ptr<Segment>> Segment::create(disk::Disk& disk, std::string path, std::uint64_t number,
                                                 std::string_view service) {
  Result<std::unique_ptr<disk::File>> file = disk.create(path);
  if (!file) return fail(std::move(file));
  std::unique_ptr<Segment> segment(new Segment(disk, std::move(path), number));
  segment->file_ = *std::move(file);
  segment->service_ = service;
  const Result<> written = segment->write(encode_segment_header(service));
  if (!written) {
    // If this fails too, the next start deletes the file.
    (void)disk.remove(segment->path_);
    return fail(written.error());
  }
  return segment;
}

Result<std::unique_ptr<Segment>> Segment::open(disk::Disk& disk, std::string path, std::uint64_t number,
                                               Access access) {
  const Result<std::uint64_t> size = disk.size(path);
  if (!size) return fail(size.error());
  if (*size == 0) return fail(Error::data_loss("{} is empty", path));
  if (*size > std::numeric_limits<std::uint32_t>::max()) {
    return fail(Error::data_loss("{} exceeds the maximum segment size", path));
  }
  Result<std::unique_ptr<disk::Reader>> reader = disk.open_reader(path);
  if (!reader) return fail(std::move(reader));
  std::unique_ptr<Segment> segment(new Segment(disk, std::move(path), number));
  segment->reader_ = *std::move(reader);
  segment->last_written_ = modification_time_of(segment->path_).value_or(system_now());
  if (Result<> loaded = segment->load(*size); !loaded) return fail(std::move(loaded));
  if (Result<> salvaged = segment->salvage(*size); !salvaged) return fail(std::move(salvaged));
  segment->torn_bytes_ = *size - segment->bytes_;
  if (access == Access::kReadOnly) return segment;

  segment->close_reader();
  Result<std::unique_ptr<disk::File>> file = disk.open(segment->path_);
  if (!file) return fail(std::move(file));
  segment->file_ = *std::move(file);
  if (segment->torn_bytes_ > 0) {
    if (Result<> truncated = segment->file_->truncate(segment->bytes_); !truncated) return fail(std::move(truncated));
  }
  return segment;
}

// Advances bytes_ to the first record that is not valid.
Result<> Segment::load(std::uint64_t size) {
  std::string piece;
  // The size of the next record, as far as it is known.
  std::size_t needed = 0;
  while (needed <= std::min<std::uint64_t>(size - bytes_, kRecordHeaderBytes + kMaxRecordBytes)) {
    piece.resize(std::min<std::uint64_t>(size - bytes_, needed + kSegmentPieceBytes));
    if (Result<> filled = reader_->read(bytes_, piece); !filled) return filled;
    std::string_view rest = piece;
    const bool is_first = bytes_ == 0;
    if (is_first) {
      Result<SegmentHeader> header = decode_segment_header(rest);
      if (!header) return fail(std::move(header));
      service_ = std::move(header->service);
      bytes_ = header->bytes;
      rest.remove_prefix(header->bytes);
    }
    for (;;) {
      needed = rest.size() < kRecordHeaderBytes ? kRecordHeaderBytes : record_bytes(rest);
      if (needed > rest.size()) break;
      const std::optional<std::string_view> payload = read_record(rest);
      if (!payload || !load_record(*payload, static_cast<std::uint32_t>(bytes_))) return {};
      bytes_ += needed;
      rest.remove_prefix(needed);
    }
    // The other pieces probably have about as many spans.
    if (is_first) index_.reserve(std::min(index_.entries().size() * size / piece.size() * 9 / 8, kMaxReservedSpans));
  }
  return {};
}

// Continues load() behind the damage. Origins may be lost with it, so a later one gets its number from the span that
// follows it, which is always the first to use it.
Result<> Segment::salvage(std::uint64_t size) {
  if (bytes_ == size) return {};
  std::string rest(std::min<std::uint64_t>(size - bytes_, kMaxSalvagedBytes), '\0');
  if (Result<> filled = reader_->read(bytes_, rest); !filled) return filled;
  std::shared_ptr<const SpanOrigin> unnumbered;
  const Salvage found = salvage_records(rest, may_be_segment_record, [&](const SalvagedRecord& record) {
    const auto previous = std::exchange(unnumbered, decode_origin(record.payload, service_));
    if (unnumbered != nullptr) return true;
    const auto offset = static_cast<std::uint32_t>(bytes_ + record.offset);
    const std::optional<SpanKey> key = decode_span_key(record.payload);
    if (!key || key->origin > offset / kRecordHeaderBytes) return false;
    if (key->origin >= origins_.size()) {
      origins_.resize(std::size_t{key->origin} + 1, bare_origin(service_));
      if (previous != nullptr && !record.follows_damage) origins_.back() = previous;
    }
    index_.add(*key, offset);
    return true;
  });
  bytes_ += found.end;
  skipped_bytes_ = found.skipped_bytes;
  return {};
}

bool Segment::load_record(std::string_view payload, std::uint32_t offset) {
  if (const std::optional<SpanKey> key = decode_span_key(payload)) {
    if (key->origin >= origins_.size()) return false;
    index_.add(*key, offset);
    return true;
  }
  std::shared_ptr<const SpanOrigin> origin = decode_origin(payload, service_);
  if (origin == nullptr) return false;
  origin_numbers_.emplace(payload, static_cast<std::uint32_t>(origins_.size()));
  origins_.push_back(std::move(origin));
  return true;
}

// Appends the origin's record to `out` where the file does not have it yet.
std::uint32_t Segment::origin_number(const std::string& payload, std::string& out,
                                     std::vector<const std::string*>& added) {
  const auto next = static_cast<std::uint32_t>(origins_.size() + added.size());
  const auto [found, inserted] = origin_numbers_.try_emplace(payload, next);
  if (inserted) {
    append_record(out, payload);
    added.push_back(&payload);
  }
  return found->second;
}

Result<> Segment::append(const std::vector<Item>& items) {
  std::string out;
  std::vector<const std::string*> added_origins;
  std::vector<std::pair<SpanKey, std::uint32_t>> added_spans;
  added_spans.reserve(items.size());
  const std::string* last_origin = nullptr;
  for (const Item& item : items) {
    SpanKey key = item.key;
    key.origin = item.origin_payload == last_origin ? added_spans.back().first.origin
                                                    : origin_number(*item.origin_payload, out, added_origins);
    last_origin = item.origin_payload;
    added_spans.emplace_back(key, static_cast<std::uint32_t>(bytes_ + out.size()));
    append_record(out, encode_span(key, *item.span));
  }
  Result<> written = write(out);
  if (!written) {
    for (const std::string* payload : added_origins) origin_numbers_.erase(*payload);
    return written;
  }
  for (const std::string* payload : added_origins) origins_.push_back(decode_origin(*payload, service_));
  for (const auto& [key, offset] : added_spans) index_.add(key, offset);
  last_written_ = system_now();
  return {};
}

Result<> Segment::write(std::string_view bytes) {
  Result<> written = has_torn_end_ ? file_->truncate(bytes_) : Result<>();
  if (written) written = file_->append(bytes);
  has_torn_end_ = !written && !file_->truncate(bytes_);
  if (written) bytes_ += bytes.size();
  return written;
}

// Null if the file cannot be opened.
const disk::Reader* Segment::reader() const {
  const std::scoped_lock lock(reader_mutex_);
  if (reader_ == nullptr) reader_ = disk_.open_reader(path_).value_or(nullptr);
  return reader_.get();
}

std::optional<std::string> Segment::read_payload(const SpanIndex::Entry& entry) const {
  const disk::Reader* file = reader();
  const std::size_t filled = std::min(kTypicalRecordBytes, bytes_ - entry.offset);
  std::string record(filled, '\0');
  if (file == nullptr || !file->read(entry.offset, record)) return std::nullopt;
  const std::size_t length = record_bytes(record);
  if (length > kRecordHeaderBytes + kMaxRecordBytes) return std::nullopt;
  record.resize(length);
  if (length > filled && !file->read(entry.offset + filled, std::span(record).subspan(filled))) return std::nullopt;
  const std::optional<std::string_view> payload = read_record(record);
  if (!payload) return std::nullopt;
  return std::string(*payload);
}

std::optional<StoredSpan> Segment::read(const SpanIndex::Entry& entry) const {
  const std::optional<std::string> payload = read_payload(entry);
  if (!payload) return std::nullopt;
  const std::optional<SpanKey> key = decode_span_key(*payload);
  std::optional<OtlpSpan> span = decode_span(*payload);
  if (!key || !span || key->origin >= origins_.size()) return std::nullopt;
  return StoredSpan{origins_[key->origin], *std::move(span)};
}

std::optional<SpanKey> Segment::read_key(const SpanIndex::Entry& entry) const {
  const std::optional<std::string> payload = read_payload(entry);
  if (!payload) return std::nullopt;
  std::optional<SpanKey> key = decode_span_key(*payload);
  if (key) key->name = {};
  return key;
}

}  // namespace skerry::platform::collector
