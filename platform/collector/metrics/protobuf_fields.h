// SPDX-License-Identifier: Apache-2.0
//
// Reads Prometheus's protobuf messages field by field, without copying them, for remote write and for scrapes.
#pragma once

#include <bit>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/bytes.h"
#include "platform/collector/metrics/native_histogram.h"

namespace skerry::platform::collector {

struct ProtobufField {
  std::uint64_t number = 0;
  std::uint64_t integer = 0;
  std::string_view bytes = {};
  /// Whether it has `bytes` instead of an `integer`.
  bool is_delimited = false;

  double real() const { return std::bit_cast<double>(integer); }
};

/// Accepts arbitrary bytes. After the first malformed message, it visits nothing more.
class ProtobufFields {
 public:
  template <class F>
  void for_each(std::string_view message, const F& visit) {
    tsdb::ByteReader reader(message);
    while (!reader.empty() && !failed_) {
      const std::uint64_t tag = reader.varint();
      ProtobufField field{.number = tag >> 3};
      switch (tag & 7) {
        case 0:
          field.integer = reader.varint();
          break;
        case 1:
          field.integer = reader.fixed<std::uint64_t>();
          break;
        case 2:
          field.bytes = reader.text();
          field.is_delimited = true;
          break;
        case 5:
          field.integer = reader.fixed<std::uint32_t>();
          break;
        default:
          reader.refuse();
      }
      if (!reader.failed()) visit(field);
    }
    failed_ = failed_ || reader.failed();
  }

  enum class Element : std::uint8_t { kVarint, kDouble };
  /// Calls `visit` with the bits of each element in one field of a repeated number, which may be packed.
  template <class F>
  void for_each_element(const ProtobufField& field, Element element, const F& visit) {
    if (!field.is_delimited) return visit(field.integer);
    tsdb::ByteReader reader(field.bytes);
    while (!reader.empty() && !failed_) {
      visit(element == Element::kVarint ? reader.varint() : reader.fixed<std::uint64_t>());
    }
    failed_ = failed_ || reader.failed();
  }

  void refuse() { failed_ = true; }
  bool failed() const { return failed_; }

 private:
  bool failed_ = false;
};

/// Of one sign in one message. That is every bucket of the doubles at the highest stored resolution.
inline constexpr std::size_t kMaxReceivedBuckets = 2100 << kMaxSchema;

/// Gathers the buckets of one sign from the three repeated fields in which Prometheus sends them.
class SpannedBuckets {
 public:
  void add_span(ProtobufFields& fields, const ProtobufField& field);
  /// Whole counts, each as its difference to the one before it.
  void add_deltas(ProtobufFields& fields, const ProtobufField& field);
  void add_counts(ProtobufFields& fields, const ProtobufField& field);

  bool has_spans() const { return !spans_.empty(); }
  /// Returns false if the spans do not fit the counts.
  bool copy_to(NativeHistogram::Buckets& buckets) const;

 private:
  struct Span {
    std::int32_t offset = 0;
    std::uint32_t length = 0;
  };
  void add_count(double count);

  std::vector<Span> spans_;
  std::vector<double> counts_;
  std::int64_t whole_count_ = 0;
  bool is_too_large_ = false;
};

/// Completes a histogram from a message. Returns what is wrong with it, or an empty string. The buckets of a histogram
/// with whole counts must add up to its count.
std::string_view complete_histogram(NativeHistogram& histogram, const SpannedBuckets& positive,
                                    const SpannedBuckets& negative, bool is_whole);

}  // namespace skerry::platform::collector
