// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/query_settings.h"

#include "platform/settings/fields.h"

namespace skerry::platform::collector {

void QuerySettings::declare(Fields& fields) {
  fields.add("timeout", timeout,
             "How long a query may take, including its time in the queue. A request can only shorten it.");
  fields.add("lookback_delta", lookback_delta, "How far back a query looks for the latest sample.");
  fields.add("max_samples", max_samples,
             "The most values that one query holds in memory. `topk`, `quantile`, `histogram_quantile` and operators "
             "between vectors hold whole series. A larger query gets 422.");
  fields.add("max_concurrent", max_concurrent, "The most queries that run at once.");
  fields.add("max_queued", max_queued, "The most queries that wait for their turn. Further ones get 503.");
  fields.add("max_memory", max_memory,
             "The memory of one query or rule. It also limits analyses and trace queries. The default holds about "
             "70,000 spans.");
  if (timeout.count() == 0) fields.refuse("timeout", "must be above 0");
  if (lookback_delta.count() == 0) fields.refuse("lookback_delta", "must be above 0");
  if (max_samples == 0) fields.refuse("max_samples", "must be above 0");
  if (max_concurrent == 0) fields.refuse("max_concurrent", "must be above 0");
  if (max_memory.value < 1024 * 1024)
    fields.refuse("max_memory", "must be at least 1MiB; write the unit, as in 512MiB");
}

}  // namespace skerry::platform::collector
