// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/task_fit.h"

#include "skerry/kafka/internal/json_fit.h"

namespace skerry::queue::internal {

Result<> check_json_task(std::string_view json, bool (*is_known)(std::string_view key)) {
  const auto problem = kafka::internal::json_misfit(json, is_known, kafka::internal::Envelopes::kRefused);
  return problem ? task_misfit(*problem) : Result<>();
}

Result<> task_misfit(std::string_view problem) {
  return fail(Error::invalid_argument(
      "the task does not fit the queue's type: {}; update the workers and redrive it, or change the producer",
      problem));
}

}  // namespace skerry::queue::internal
