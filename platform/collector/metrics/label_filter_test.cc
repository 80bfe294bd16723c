// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/label_filter.h"

#include <gtest/gtest.h>

#include <array>

namespace skerry::platform::collector::tsdb {
namespace {

TEST(LabelFilter, passes_every_label_of_the_index_and_few_others) {
  LabelIndex index;
  for (int pod = 0; pod < 1000; ++pod) index.add({{"job", "web"}, {"pod", std::to_string(pod)}});
  const LabelFilter filter(index);
  const auto passing = [&](int first) {
    int count = 0;
    for (int pod = first; pod < first + 1000; ++pod) {
      const std::array matchers{Matcher::equal("job", "web"), Matcher::equal("pod", std::to_string(pod))};
      count += filter.may_match(matchers) ? 1 : 0;
    }
    return count;
  };
  EXPECT_EQ(passing(0), 1000);
  EXPECT_LT(passing(1000), 20);
}

TEST(LabelFilter, passes_what_it_cannot_judge) {
  const LabelFilter empty{LabelIndex()};
  EXPECT_FALSE(empty.may_match(std::array{Matcher::equal("zone", "a")}));
  EXPECT_TRUE(empty.may_match(std::array{Matcher::equal("zone", "")}));
  for (const Matcher::Type type : {Matcher::Type::kNotEqual, Matcher::Type::kRegex, Matcher::Type::kNotRegex}) {
    EXPECT_TRUE(empty.may_match(std::array{Matcher::make(type, "zone", "a").value()}));
  }
}

}  // namespace

}  // namespace skerry::platform::collector::tsdb
