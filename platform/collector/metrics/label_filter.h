// SPDX-License-Identifier: Apache-2.0
//
// LabelFilter is a Bloom filter of the labels in an index, at two bytes a label. It lets a query skip a block without
// reading the block's index.
#pragma once

#include <span>
#include <string>

#include "platform/collector/metrics/label_index.h"

namespace skerry::platform::collector::tsdb {

class LabelFilter {
 public:
  explicit LabelFilter(const LabelIndex& index);

  /// False only if the index selects no series for these matchers. Looks at the tests for equality alone.
  bool may_match(std::span<const Matcher> matchers) const;

 private:
  std::string bits_;
};

}  // namespace skerry::platform::collector::tsdb
