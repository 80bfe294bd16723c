// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/queues/queue_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "platform/operations/printable_text.h"
#include "platform/operations/selection.h"
#include "skerry/base/clock.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

using queue::internal::UntypedQueue;

}  // namespace

void QueueRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/queues", [this](const http::Request&) { return list(); });
  http::RouteGroup api = routes.group("/api/queues");
  api.get("/{queue}", [this](http::Request request) { return show(std::move(request)); });
  api.get("/{queue}/failed", [this](http::Request request) { return failed_tasks(std::move(request)); });
  api.post("/{queue}/redrive",
           [this](http::Request request) { return settle(Settlement::kRedrive, std::move(request)); });
  api.post("/{queue}/discard",
           [this](http::Request request) { return settle(Settlement::kDiscard, std::move(request)); });
}

Task<http::Response> QueueRoutes::list() {
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  const std::vector<QueueDepth> depths = co_await queues->depths();
  co_return json_text_reply(fmt::format(R"({{"broker":"{}","queues":{}}})", queues->system(), to_json(depths)));
}

Task<http::Response> QueueRoutes::show(http::Request request) {
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  co_return json_text_reply(to_json(co_await queues->depth(request.param("queue"))));
}

Task<http::Response> QueueRoutes::failed_tasks(http::Request request) {
  const ListQuery query = co_await http::parse_query<ListQuery>(request);
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  boost::json::array found;
  co_await queues->with_failed_tasks(request.param("queue"), [&](UntypedQueue& tasks) {
    return tasks.visit_dead(query.limit + 1,
                            [&](queue::DeadTask task) { found.push_back(dead_task_json(std::move(task))); });
  });
  const bool more = found.size() > query.limit;
  if (more) found.pop_back();
  co_return json_reply(boost::json::object{{"tasks", std::move(found)}, {"more", more}});
}

Task<http::Response> QueueRoutes::settle(Settlement settlement, http::Request request) {
  const Selection selection = co_await read_change<Selection>(request);
  const std::string name = request.param("queue");
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  std::vector<std::string> taken;
  Result<> ended = co_await queues->settle(settlement, name, selection, taken).result();
  const std::size_t settled = taken.size();
  const std::string done = fmt::format("{} {} of {}", settlement == Settlement::kRedrive ? "redrove" : "discarded",
                                       counted(static_cast<std::int64_t>(settled), "failed task"), name);
  if (!ended && settled > 0) co_return std::move(ended).error().annotate(done + ", then failed");
  co_await std::move(ended);
  co_return dashboard::describe_change(json_reply(settlement_json(settlement, settled)), done);
}

Task<std::string> QueueRoutes::first_error(WorkQueues& queues, QueueDepth depth) {
  const Mutex::Guard guard = co_await reading_errors_.lock();
  if (depth.failed == 0) {
    first_errors_.erase(depth.name);
    co_return std::string();
  }
  std::pair<std::int64_t, std::string>& known = first_errors_[depth.name];
  if (known.first == depth.failed) co_return known.second;
  co_await queues.with_failed_tasks(depth.name, [&known](UntypedQueue& tasks) {
    return tasks.visit_dead(1, [&known](const queue::DeadTask& task) { known.second = one_line(task.error); });
  });
  known.first = depth.failed;
  co_return known.second;
}

Task<Problems> QueueRoutes::problems() {
  if (has_topics_ && !has_topics_()) co_return Problems();
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  const std::vector<QueueDepth> depths = co_await queues->depths();
  Problems found;
  const auto behind = backlogs_.look(depths, steady_now());
  for (const QueueDepth& depth : depths) {
    const std::string link = page_link({"queues", depth.name});
    // On Kafka, EventRoutes knows the age of the oldest task.
    if (queues->system() == "rabbitmq" && behind.contains(depth.name)) {
      found.push_back(
          {.id = "queues/late/" + depth.name,
           .title = fmt::format("The queue {} is behind", depth.name),
           .cause = fmt::format("{} waiting, and no fewer for {}", counted(depth.waiting, "task"),
                                dashboard::seconds_text(std::chrono::duration<double>(behind.at(depth.name)).count())),
           .link = link,
           .link_text = "Show the queue"});
    }
    const std::string error = co_await first_error(*queues, depth);
    if (depth.failed > 0) {
      found.push_back({.id = "queues/failed/" + depth.name,
                       .title = fmt::format("{} in the queue {}", counted(depth.failed, "failed task"), depth.name),
                       .cause = error,
                       .link = link,
                       .link_text = "Show the tasks",
                       .role = dashboard::Role::kEffect,
                       .about = "queue/" + depth.name});
    }
    // Only a worker moves delayed tasks and retries along.
    const std::int64_t stranded = depth.waiting + depth.delayed;
    if (stranded > 0 && depth.workers == 0 && !scaled_to_zero_.contains(queue::internal::worker_group(depth.name))) {
      found.push_back(
          {.id = "queues/no-worker/" + depth.name,
           .title = fmt::format("The queue {} has no worker", depth.name),
           .cause = fmt::format("{} waiting; if the queue has a new name, give it {{.renamed_from = \"{}\"}}",
                                counted(stranded, "task"), depth.name),
           .link = link,
           .link_text = "Show the queue",
           .role = dashboard::Role::kEffect,
           .about = "queue/" + depth.name});
    }
  }
  co_return found;
}

Task<SearchHits> QueueRoutes::search(std::string text) {
  const std::shared_ptr<WorkQueues> queues = co_await queues_.get();
  const std::vector<QueueDepth> depths = co_await queues->depths();
  SearchHits hits;
  for (const QueueDepth& depth : depths) {
    if (depth.name != text && (!depth.name.contains(text) || hits.size() >= kMaxSearchHits)) continue;
    hits.push_back({.kind = "queue",
                    .title = depth.name,
                    .detail = fmt::format("{} waiting, {} failed", depth.waiting, depth.failed),
                    .link = page_link({"queues", depth.name}),
                    .exact = depth.name == text});
  }
  co_return hits;
}

}  // namespace skerry::platform
