// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/queues: the depth of work queues, and their failed tasks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "platform/operations/events/on_demand.h"
#include "platform/operations/queues/backlog_watch.h"
#include "platform/operations/replies.h"
#include "platform/operations/work_queues.h"

namespace skerry::platform {

class QueueRoutes final : public dashboard::ApiGroup {
 public:
  /// `scaled_to_zero` names the consumer groups whose service runs only while there is work.
  QueueRoutes(OnDemand<WorkQueues>::Open open, std::set<std::string> scaled_to_zero,
              std::function<bool()> has_topics = nullptr)
      : queues_(std::move(open)), scaled_to_zero_(std::move(scaled_to_zero)), has_topics_(std::move(has_topics)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the work queues"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;
  Task<> stop() override { return queues_.stop(); }

 private:
  Task<http::Response> list();
  Task<http::Response> show(http::Request request);
  Task<http::Response> failed_tasks(http::Request request);
  Task<http::Response> settle(Settlement settlement, http::Request request);
  Task<std::string> first_error(WorkQueues& queues, QueueDepth depth);

  OnDemand<WorkQueues> queues_;
  BacklogWatch backlogs_;
  Mutex reading_errors_;
  /// By queue: the number of failed tasks when the error was read, and that error.
  std::map<std::string, std::pair<std::int64_t, std::string>> first_errors_;
  const std::set<std::string> scaled_to_zero_;
  const std::function<bool()> has_topics_;
};

}  // namespace skerry::platform
