// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/work_queues.h"

#include <algorithm>

#include "platform/operations/message_view.h"

namespace skerry::platform {

Task<> WorkQueues::settle(Settlement settlement, std::string name, Selection selection,
                          std::vector<std::string>& taken) {
  co_await with_failed_tasks(name, [&](queue::internal::UntypedQueue& tasks) {
    return tasks.take_dead_into(taken, selection.all ? std::nullopt : std::optional(selection.ids),
                                settlement == Settlement::kRedrive);
  });
  for (const std::string& id : selection.ids) {
    if (std::ranges::count(taken, id) == 0) co_await Error::not_found("queue {} has no dead task {}", name, id);
  }
}

boost::json::object dead_task_json(queue::DeadTask task) {
  return {{"id", task.id},
          {"attempts", task.attempts},
          {"error", task.error},
          {"trace_id", trace_id_in(task.traceparent)},
          {"data", data_json(std::move(task.body), task.content_type)}};
}

}  // namespace skerry::platform
