// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/protocol/records.h"

#include <algorithm>

#include "platform/kafka/protocol/compression.h"
#include "platform/kafka/protocol/errors.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka::protocol {
namespace {

constexpr std::size_t kHeaderUpToChecksum = 21;
constexpr std::int32_t kNull = -1;
constexpr std::int16_t kCodecAttributes = 0x07;

std::optional<std::string_view> read_nullable(Reader& reader) {
  const std::int32_t length = reader.varint();
  if (length == kNull) return std::nullopt;
  return reader.bytes(length);
}

void write_nullable(Writer& writer, std::optional<std::string_view> value) {
  writer.varint(value ? static_cast<std::int32_t>(value->size()) : kNull);
  if (value) writer.bytes(*value);
}

std::optional<std::string> copy_of(std::optional<std::string_view> value) {
  return value ? std::optional<std::string>(*value) : std::nullopt;
}

// Calls visit(name, value) for each header.
template <class Visit>
void read_headers(Reader& reader, Visit visit) {
  const std::int32_t count = reader.varint();
  if (count < 0) reader.fail("a record has a negative number of headers");
  for (std::int32_t i = 0; i < count && !reader.failed(); ++i) {
    const std::string_view name = reader.bytes(reader.varint());
    const auto value = read_nullable(reader);
    if (!reader.failed()) visit(name, value);
  }
}

void write_record(Writer& out, const RecordView& record, std::int64_t base_timestamp, std::int64_t base_offset) {
  std::string body;
  Writer writer(body);
  writer.integer(std::int8_t{0});
  writer.varlong(static_cast<std::int64_t>(static_cast<std::uint64_t>(record.timestamp) -
                                           static_cast<std::uint64_t>(base_timestamp)));
  writer.varint(static_cast<std::int32_t>(record.offset - base_offset));
  write_nullable(writer, record.key);
  write_nullable(writer, record.value);
  writer.bytes(record.encoded_headers);
  out.varint(static_cast<std::int32_t>(body.size()));
  out.bytes(body);
}

std::string encode_headers(const std::vector<RecordHeader>& headers) {
  std::string encoded;
  Writer writer(encoded);
  writer.varint(static_cast<std::int32_t>(headers.size()));
  for (const auto& [name, value] : headers) {
    writer.varint(static_cast<std::int32_t>(name.size()));
    writer.bytes(name);
    write_nullable(writer, value);
  }
  return encoded;
}

// The header fields that follow from the records.
struct RecordsSummary {
  std::int32_t last_offset_delta = 0;
  std::int64_t base_timestamp = kNoTimestamp;
  std::int64_t max_timestamp = kNoTimestamp;
  std::int32_t count = 0;
};

std::string assemble_batch(const BatchFields& fields, const RecordsSummary& summary, std::string_view records) {
  std::string covered;
  Writer writer(covered);
  writer.integer(fields.attributes);
  writer.integer(summary.last_offset_delta);
  writer.integer(summary.base_timestamp);
  writer.integer(summary.max_timestamp);
  writer.integer(fields.producer_id);
  writer.integer(fields.producer_epoch);
  writer.integer(fields.base_sequence);
  writer.integer(summary.count);
  writer.bytes(records);

  std::string batch;
  Writer head(batch);
  head.integer(fields.base_offset);
  head.integer(static_cast<std::int32_t>(kHeaderUpToChecksum - kRecordBatchLengthEnd + covered.size()));
  head.integer(std::int32_t{-1});
  head.integer(std::int8_t{2});
  head.integer(static_cast<std::int32_t>(crc32c(covered)));
  head.bytes(covered);
  return batch;
}

}  // namespace

RecordReader::RecordReader(const RecordBatch& batch) : RecordReader(batch, batch.records()) {
  SKERRY_CHECK(batch.compression() == Compression::kNone, "RecordReader requires uncompressed records");
}

RecordReader::RecordReader(const RecordBatch& batch, std::string_view records)
    : reader_(records),
      base_offset_(batch.base_offset()),
      base_timestamp_(batch.base_timestamp()),
      count_(batch.record_count()),
      last_offset_delta_(batch.last_offset_delta()) {}

std::optional<RecordView> RecordReader::next() {
  if (malformed_ || index_ >= count_) return std::nullopt;
  const std::string_view encoded = reader_.bytes(reader_.varint());
  std::optional<RecordView> record = reader_.failed() ? std::nullopt : read(encoded);
  malformed_ = !record;
  ++index_;
  return record;
}

std::optional<RecordView> RecordReader::read(std::string_view encoded) {
  Reader reader(encoded);
  RecordView record;
  reader.integer<std::int8_t>();
  record.timestamp = static_cast<std::int64_t>(static_cast<std::uint64_t>(base_timestamp_) +
                                               static_cast<std::uint64_t>(reader.varlong()));
  // Only compaction leaves gaps: a producer's batch has as many records as offsets.
  const std::int32_t offset_delta = reader.varint();
  if (offset_delta <= offset_delta_ || offset_delta > last_offset_delta_) return std::nullopt;
  offset_delta_ = offset_delta;
  record.offset =
      static_cast<std::int64_t>(static_cast<std::uint64_t>(base_offset_) + static_cast<std::uint64_t>(offset_delta));
  record.key = read_nullable(reader);
  record.value = read_nullable(reader);
  record.encoded_headers = reader.rest();
  read_headers(reader, [](std::string_view, std::optional<std::string_view>) {});
  return reader.finish() ? std::optional(record) : std::nullopt;
}

Result<> RecordReader::finish() const {
  if (malformed_ || index_ < count_ || reader_.remaining() != 0)
    return fail(kafka_error(ErrorCode::kInvalidRecord, "record {} of a batch of {} is malformed", index_, count_));
  return {};
}

std::vector<RecordHeader> headers_of(const RecordView& record) {
  std::vector<RecordHeader> headers;
  Reader reader(record.encoded_headers);
  read_headers(reader, [&](std::string_view name, std::optional<std::string_view> value) {
    headers.emplace_back(name, copy_of(value));
  });
  return headers;
}

std::string write_batch(std::span<const NewRecord> records, const BatchFields& fields) {
  SKERRY_CHECK(!records.empty(), "a batch must contain at least one record");
  const auto count = static_cast<std::int32_t>(records.size());
  const RecordsSummary summary{.last_offset_delta = count - 1,
                               .base_timestamp = records.front().timestamp,
                               .max_timestamp = std::ranges::max(records, {}, &NewRecord::timestamp).timestamp,
                               .count = count};
  std::string encoded;
  Writer writer(encoded);
  std::int64_t offset = 0;
  for (const NewRecord& record : records) {
    const std::string headers = encode_headers(record.headers);
    write_record(writer, {offset++, record.timestamp, record.key, record.value, headers}, summary.base_timestamp, 0);
  }
  return assemble_batch(fields, summary, encoded);
}

std::string rewrite_batch(const RecordBatch& batch, std::span<const RecordView> kept,
                          std::optional<std::int64_t> delete_horizon) {
  int attributes = batch.attributes() & ~kDeleteHorizonAttribute;
  RecordsSummary summary{.last_offset_delta = batch.last_offset_delta(),
                         .count = static_cast<std::int32_t>(kept.size())};
  std::string encoded;
  if (kept.empty()) {
    attributes &= ~kCodecAttributes;
  } else {
    if (delete_horizon) attributes |= kDeleteHorizonAttribute;
    summary.base_timestamp = delete_horizon.value_or(kept.front().timestamp);
    summary.max_timestamp = batch.timestamp_type() == TimestampType::kLogAppendTime
                                ? batch.max_timestamp()
                                : std::ranges::max(kept, {}, &RecordView::timestamp).timestamp;
    Writer writer(encoded);
    for (const RecordView& record : kept) write_record(writer, record, summary.base_timestamp, batch.base_offset());
    encoded = compress(batch.compression(), encoded);
  }
  const BatchFields fields{.base_offset = batch.base_offset(),
                           .attributes = static_cast<std::int16_t>(attributes),
                           .producer_id = batch.producer_id(),
                           .producer_epoch = batch.producer_epoch(),
                           .base_sequence = batch.base_sequence()};
  std::string bytes = assemble_batch(fields, summary, encoded);
  assign(bytes, batch.base_offset(), batch.leader_epoch());
  return bytes;
}

Result<> check_keys(const RecordBatch& batch) {
  Result<std::string> records = decompress(batch.compression(), batch.records(), kMaxDecompressedBytes);
  if (!records) return fail(std::move(records));
  RecordReader reader(batch, *records);
  while (const std::optional<RecordView> record = reader.next()) {
    if (record->key) continue;
    return fail(kafka_error(ErrorCode::kInvalidRecord,
                            "a compacted topic accepts only records with a key; set one, or use a topic with "
                            "cleanup.policy=delete"));
  }
  return reader.finish();
}

Result<std::vector<NewRecord>> read_records(const RecordBatch& batch) {
  if (batch.compression() != Compression::kNone)
    return fail(kafka_error(ErrorCode::kUnsupportedCompressionType, "cannot read records from a compressed batch"));
  std::vector<NewRecord> records;
  RecordReader reader(batch);
  while (const std::optional<RecordView> view = reader.next())
    records.push_back({copy_of(view->key), copy_of(view->value), headers_of(*view), view->timestamp});
  if (Result<> complete = reader.finish(); !complete) return fail(std::move(complete));
  return records;
}

}  // namespace skerry::platform::kafka::protocol
