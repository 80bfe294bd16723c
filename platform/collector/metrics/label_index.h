// SPDX-License-Identifier: Apache-2.0
//
// LabelIndex is the inverted index of a head or a block. It stores each distinct label once, with the sorted list of
// the series that have it. Series are numbered from 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/labels.h"

namespace skerry::platform::collector::tsdb {

using SeriesId = std::uint32_t;

std::uint64_t label_hash(std::string_view name, std::string_view value);
/// Equals LabelIndex::hash() of a series with these labels.
std::uint64_t series_hash(const Labels& labels);

class LabelIndex {
 public:
  /// How many labels and series the index had at some point.
  struct Mark {
    std::size_t terms = 0;
    std::size_t series = 0;
  };

  LabelIndex() = default;
  LabelIndex(const LabelIndex&) = delete;
  LabelIndex& operator=(const LabelIndex&) = delete;

  /// Precondition: the series is not in the index.
  SeriesId add(const Labels& labels);
  /// Returns the series that satisfy all matchers, in ascending order.
  std::vector<SeriesId> select(std::span<const Matcher> matchers) const;

  Labels labels(SeriesId series) const;
  bool equals(SeriesId series, const Labels& labels) const;
  std::uint64_t hash(SeriesId series) const;
  /// Visits each distinct label with the series that have it.
  void for_each_label(const std::function<void(const std::string& name, const std::string& value,
                                               std::span<const SeriesId>)>& visit) const;

  std::size_t size() const { return starts_.size() - 1; }
  /// An estimate.
  std::size_t memory_bytes() const { return memory_bytes_; }

  Mark mark() const { return {terms_.size(), size()}; }
  /// Appends what was added after `since`.
  void encode(Mark since, std::string& out) const;
  /// Adds what encode() wrote. Accepts arbitrary bytes, and returns false if they are malformed.
  bool decode(std::string_view bytes);

 private:
  using TermId = std::uint32_t;
  using Values = std::map<std::string, TermId, std::less<>>;
  /// A distinct label. The strings are keys of names_.
  struct Term {
    const std::string* name;
    const std::string* value;
    std::uint64_t hash;
    std::vector<SeriesId> series;
  };

  TermId intern(std::string_view name, std::string_view value);
  SeriesId add_terms(std::span<const TermId> terms);
  std::span<const TermId> terms_of(SeriesId series) const;
  std::vector<SeriesId> candidates(std::span<const Matcher> matchers) const;
  void filter(const Matcher& matcher, std::vector<SeriesId>& series) const;

  std::map<std::string, Values, std::less<>> names_;
  std::vector<Term> terms_;
  /// The terms of series n are series_terms_[starts_[n]] up to series_terms_[starts_[n + 1]].
  std::vector<TermId> series_terms_;
  std::vector<std::uint32_t> starts_{0};
  std::size_t memory_bytes_ = 0;
};

}  // namespace skerry::platform::collector::tsdb
