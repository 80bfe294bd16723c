// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/dead_task_command.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/broker_access.h"
#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"
#include "platform/operations/replies.h"
#include "platform/operations/work_queues.h"
#include "skerry/base/encoding.h"

namespace skerry::cmd {
namespace {

Task<std::vector<std::string>> refuse_to_list_queues() {
  co_return Error::invalid_argument("RabbitMQ does not list its queues; name one");
}

class DeadTaskCommand {
 public:
  DeadTaskCommand(DeadLetterArguments arguments, std::string& output)
      : arguments_(std::move(arguments)), output_(output) {}

  Task<> run(Result<std::shared_ptr<platform::WorkQueues>> queues) {
    queues_ = co_await std::move(queues);
    Result<> ended = co_await act().result();
    Result<> closed = co_await queues_->close().result();
    co_await std::move(ended);
    co_await std::move(closed);
  }

 private:
  Task<> act() {
    if (arguments_.action == DeadLetterAction::kShow) return show();
    if (arguments_.action != DeadLetterAction::kList) return settle();
    return arguments_.queue.empty() ? list_queues() : list_tasks();
  }

  void print(const boost::json::value& json, const std::string& text) {
    output_ += arguments_.json ? json_text(json) + '\n' : text;
  }

  Task<> visit(std::size_t limit, std::function<void(queue::DeadTask)> visitor) {
    co_await queues_->with_failed_tasks(
        arguments_.queue, [&](queue::internal::UntypedQueue& tasks) { return tasks.visit_dead(limit, visitor); });
  }

  Task<> list_queues() {
    const std::vector<platform::QueueDepth> depths = co_await queues_->depths();
    TextTable table({"QUEUE", "TASKS"});
    boost::json::array list;
    for (const platform::QueueDepth& depth : depths) {
      if (depth.failed == 0) continue;
      table.add({depth.name, std::to_string(depth.failed)});
      list.push_back(boost::json::object{{"queue", depth.name}, {"tasks", depth.failed}});
    }
    const char* none =
        depths.empty() ? "the event broker has no work queues; for RabbitMQ, pass --amqp\n" : "no dead tasks\n";
    print(boost::json::object{{"queues", std::move(list)}}, table.empty() ? none : table.text());
  }

  Task<> list_tasks() {
    TextTable table({"ID", "ATTEMPTS", "BYTES", "ERROR"});
    boost::json::array list;
    bool more = false;
    co_await visit(arguments_.limit + 1, [&](queue::DeadTask task) {
      more = list.size() == arguments_.limit;
      if (more) return;
      table.add({task.id, std::to_string(task.attempts), std::to_string(task.body.size()), task.error});
      list.push_back(platform::dead_task_json(std::move(task)));
    });
    std::string text = table.empty() ? "no dead tasks\n" : table.text();
    if (more) text += fmt::format("showing the first {}; raise --limit for more\n", arguments_.limit);
    print(boost::json::object{{"tasks", std::move(list)}, {"more", more}}, text);
  }

  Task<> show() {
    std::set<std::string> missing(arguments_.ids.begin(), arguments_.ids.end());
    boost::json::array list;
    std::string text;
    co_await visit(queue::kMaxDeadTasks, [&](const queue::DeadTask& task) {
      if (std::ranges::count(arguments_.ids, task.id) == 0) return;
      missing.erase(task.id);
      text += fmt::format("{}id        {}\nerror     {}\nattempts  {}\ntrace     {}\nvalue     {} bytes\n  {}\n",
                          text.empty() ? "" : "\n", platform::one_line(task.id), platform::one_line(task.error),
                          task.attempts, platform::one_line(platform::trace_id_in(task.traceparent)), task.body.size(),
                          platform::escaped_bytes(task.body));
      boost::json::object json = platform::dead_task_json(task);
      json["value_base64"] = base64_encode(task.body);
      list.push_back(std::move(json));
    });
    print(boost::json::object{{"tasks", std::move(list)}}, text);
    if (!missing.empty()) co_await Error::not_found("queue {} has no dead task {}", arguments_.queue, *missing.begin());
  }

  Task<> settle() {
    const platform::Settlement how = arguments_.action == DeadLetterAction::kRedrive ? platform::Settlement::kRedrive
                                                                                     : platform::Settlement::kDiscard;
    const platform::Selection selection{.ids = arguments_.ids, .all = arguments_.all};
    std::vector<std::string> taken;
    Result<> ended = co_await queues_->settle(how, arguments_.queue, selection, taken).result();
    print(platform::settlement_json(how, taken.size()),
          fmt::format("{} {} of {}\n", platform::settlement_verb(how),
                      platform::counted(std::ssize(taken), "dead task"), arguments_.queue));
    co_await std::move(ended);
  }

  const DeadLetterArguments arguments_;
  std::string& output_;
  std::shared_ptr<platform::WorkQueues> queues_;
};

}  // namespace

Task<> run_dead_task_command(DeadLetterArguments arguments, std::string& output) {
  DeadTaskCommand command(arguments, output);
  if (!arguments.amqp.empty()) {
    co_return co_await command.run(platform::rabbitmq_work_queues(arguments.amqp, refuse_to_list_queues, "skerry-ctl"));
  }
  const platform::CtlOptions& options = arguments;
  co_await platform::run_on_broker(options, [&command](const kafka::ConnectionOptions& connection) {
    return command.run(platform::kafka_work_queues(nullptr, connection));
  });
}

}  // namespace skerry::cmd
