// SPDX-License-Identifier: Apache-2.0
//
// The encoding of exemplars in the write-ahead log, the head and blocks: a sequence of length-prefixed entries.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "platform/collector/metrics/label_index.h"
#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::tsdb {

using ExemplarVisitor = std::function<void(Labels series, Exemplar exemplar)>;

void append_exemplar(std::string& log, SeriesId series, const Labels& labels, Sample sample);
/// Removes about half of the entries, evenly over time and series. Returns their number.
std::size_t thin_exemplars(std::string& log);
/// Visits the exemplars of the matching series of `index`. Accepts arbitrary bytes.
void select_exemplars(std::string_view log, const LabelIndex& index, std::span<const Matcher> matchers, TimeRange range,
                      const ExemplarVisitor& visit);

}  // namespace skerry::platform::collector::tsdb
