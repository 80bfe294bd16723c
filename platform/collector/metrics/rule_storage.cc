// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/rule_storage.h"

namespace skerry::platform::collector {

// Queries use select_within(). This one restores alerts and finds their context, for which some samples beat none.
Result<> RuleStorage::select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const {
  return store_.select(matchers, range, visit);
}

Result<> RuleStorage::select_within(MemoryBudget& budget, std::span<const Matcher> matchers, TimeRange range,
                                    const HistogramVisitor& visit) const {
  if (Result<> complete = store_.check_complete(matchers, range.from); !complete) return complete;
  return store_.select_within(budget, matchers, range, visit);
}

Result<std::size_t> RuleStorage::append(const std::string& service, std::span<const LabelledSample> samples) {
  const Result<WriteReport> report = store_.write(service, {.samples = samples, .origin = WriteOrigin::kRule});
  if (!report) return fail(report.error());
  const auto invalid = report->count(SampleDrop::kInvalidLabels) + report->count(SampleDrop::kInvalidHistogram);
  if (!report->has_reached_a_limit() && invalid == 0) return report->stored;
  return fail(Error::resource_exhausted("{} of the rule's {} samples were dropped: {}", report->rejected.size(),
                                        samples.size(), report->message));
}

}  // namespace skerry::platform::collector
