// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/event_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "platform/operations/events/message_browser.h"
#include "platform/operations/events/message_publisher.h"
#include "platform/operations/events/survey_view.h"
#include "platform/operations/group_admin.h"
#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"
#include "skerry/events/replays.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

std::string letters_link(const events::DeadLetterQueue& queue) {
  return page_link({"events", "dead-letters", queue.topic, queue.group});
}

dashboard::Problem letters_problem(const LetterSummary& summary) {
  const events::DeadLetterQueue& queue = summary.queue;
  return {.id = fmt::format("events/dead-letters/{}/{}", queue.topic, queue.group),
          .title =
              fmt::format("{} of {} for {}", counted(queue.letters, "dead letter"), queue.topic, one_line(queue.group)),
          .cause = one_line(summary.error),
          .since = time_text(std::chrono::floor<std::chrono::milliseconds>(summary.since)),
          .link = letters_link(queue),
          .link_text = "Show the dead letters",
          .role = dashboard::Role::kEffect,
          .about = "group/" + queue.group};
}

dashboard::Problem group_problem(const SurveyedGroup& group, std::string_view kind, std::string_view what) {
  return {
      .id = fmt::format("events/{}/{}", kind, group.name()),
      .title = fmt::format("The consumer group {} {}", one_line(group.name()), what),
      .cause = fmt::format("{} waiting in {}", counted(group.lag(), "event"), fmt::join(topics_of(group, true), ", ")),
      .link = page_link({"events", "groups", group.name()}),
      .link_text = "Show the group",
      .about = "group/" + group.name()};
}

// The broker has deleted events between a group's commit and the start of a partition.
void add_skipped_problems(const BrokerSurvey& survey, Problems& found) {
  for (const SurveyedGroup& group : survey.groups) {
    std::int64_t skipped = 0;
    std::set<std::string> topics;
    for (const GroupPosition& position : group.positions) {
      if (position.committed < 0 || position.committed >= position.marks.first) continue;
      skipped += position.marks.first - position.committed;
      topics.insert(position.partition.topic);
    }
    if (skipped == 0) continue;
    dashboard::Problem& problem = found.emplace_back(group_problem(group, "skipped", "has lost events"));
    problem.severity = dashboard::Severity::kError;
    problem.cause = fmt::format("the broker deleted up to {} of {} before the group had read them",
                                counted(skipped, "event"), fmt::join(topics, ", "));
  }
}

// The workers of a queue, as if they had committed the tasks that they have started, and read only those that are due.
SurveyedGroup with_waiting_tasks(SurveyedGroup workers, const std::string& queue) {
  const std::vector<queue::internal::NamedLane> lanes = queue::internal::lanes_of(queue);
  std::erase_if(workers.positions, [&](const GroupPosition& position) {
    const auto lane = std::ranges::find(lanes, position.partition.topic, &queue::internal::NamedLane::name);
    return lane == lanes.end() || lane->role != queue::internal::LaneRole::kDue;
  });
  for (GroupPosition& one : workers.positions)
    one.committed = one.marks.end -
                    queue::internal::backlog_of(one.marks.first, one.marks.end, one.committed, one.metadata).waiting;
  return workers;
}

std::string wait_text(const LateGroup& late) {
  return ", the oldest for " +
         dashboard::seconds_text(std::chrono::duration<double>(system_now() - late.oldest).count());
}

// A backlog is what a queue is for, so this is only a notice.
dashboard::Problem late_queue_problem(const std::string& queue, const SurveyedGroup& workers, const LateGroup& late) {
  return {.id = "queues/late/" + queue,
          .title = fmt::format("The queue {} is behind", queue),
          .cause = counted(workers.lag(), "task") + " waiting" + wait_text(late),
          .since = time_text(late.oldest),
          .link = page_link({"queues", queue}),
          .link_text = "Show the queue"};
}

// By name, whether the group has confirmed its pause or has no member that could.
Task<std::map<std::string, bool>> paused_groups(BrokerSession& session, std::shared_ptr<const BrokerSurvey> survey) {
  const BrokerSession::Pauses pauses = co_await session.pauses(survey);
  std::map<std::string, bool> paused;
  for (const auto& [name, pause] : pauses) {
    if (!pause.paused) continue;
    const bool confirmed = co_await events::internal::is_pause_confirmed(session.admin(), name, pause.end);
    paused[name] = confirmed || survey->group(name)->description.members.empty();
  }
  co_return paused;
}

// The latest replay of each of the group's topics.
Task<boost::json::array> replays_of(BrokerSession& session, std::shared_ptr<const BrokerSurvey> survey,
                                    std::string group) {
  events::Replays replays(session.letters().producer(), session.admin());
  boost::json::array found;
  for (const std::string& topic : topics_of(*survey->group(group), false)) {
    if (survey->topic(events::retry_topic(topic, group)) == nullptr) continue;
    const std::optional<events::ReplayProgress> replay = co_await replays.progress(topic, group);
    if (!replay) continue;
    found.push_back(boost::json::object{{"id", replay->id},
                                        {"topic", topic},
                                        {"status", events::replay_status_name(replay->status)},
                                        {"since", events::format_time(replay->since)},
                                        {"requested_at", events::format_time(replay->requested_at)},
                                        {"done", replay->done},
                                        {"total", replay->total}});
  }
  co_return found;
}

void find_topics(const BrokerSurvey& survey, const std::string& text, SearchHits& hits) {
  const SurveyView view(survey);
  std::size_t partial = 0;
  for (const SurveyedTopic& topic : survey.topics) {
    const bool exact = topic.name() == text;
    if (view.kind_of(topic) != "events" || !topic.name().contains(text)) continue;
    if (!exact && ++partial > kMaxSearchHits) continue;
    hits.push_back({.kind = "topic",
                    .title = topic.name(),
                    .detail = counted(topic.messages(), "message"),
                    .link = page_link({"events", "topics", topic.name()}),
                    .exact = exact});
  }
}

}  // namespace

void EventRoutes::add_routes(http::Routes& routes) {
  http::RouteGroup api = routes.group("/api/events");
  for (const char* path : {"/topics", "/topics/{topic}"}) {
    api.get(path, [this](http::Request request) { return topics(std::move(request)); });
  }
  api.get("/topics/{topic}/messages", [this](http::Request request) { return messages(std::move(request)); });
  api.post("/topics/{topic}/messages", [this](http::Request request) { return publish(std::move(request)); });
  for (const char* path : {"/groups", "/groups/{group}"}) {
    api.get(path, [this](http::Request request) { return groups(std::move(request)); });
  }
  api.post("/groups/{group}/pause", [this](http::Request request) { return set_paused(std::move(request), true); });
  api.post("/groups/{group}/resume", [this](http::Request request) { return set_paused(std::move(request), false); });
}

Task<http::Response> EventRoutes::set_paused(http::Request request, bool paused) {
  const std::string group = request.param("group");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  (void)co_await request_pause(session->letters().producer(), session->admin(), group, paused);
  co_return dashboard::describe_change(json_reply(boost::json::object{{"group", group}, {"paused", paused}}),
                                       fmt::format("{} the consumer group {}", paused ? "paused" : "resumed", group));
}

Task<http::Response> EventRoutes::topics(http::Request request) {
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const SurveyView view(*survey);
  if (const std::string name = request.param("topic"); !name.empty()) {
    const SurveyedTopic* topic = survey->topic(name);
    if (topic == nullptr) co_return Error::not_found("the broker has no topic {}", name);
    co_return json_reply(view.topic_json(*topic, true));
  }
  boost::json::array list;
  for (const SurveyedTopic& topic : survey->topics) list.push_back(view.topic_json(topic, false));
  co_return json_reply(boost::json::object{{"topics", std::move(list)}});
}

Task<http::Response> EventRoutes::messages(http::Request request) {
  MessageQuery query = co_await http::parse_query<MessageQuery>(request);
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  co_return json_reply(
      co_await browse_messages(session->admin(), session->types(), request.param("topic"), std::move(query)));
}

Task<http::Response> EventRoutes::publish(http::Request request) {
  TypedMessage message = co_await read_change<TypedMessage>(request);
  const std::string name = request.param("topic");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const SurveyedTopic* topic = survey->topic(name);
  if (topic == nullptr) co_return Error::not_found("the broker has no topic {}", name);
  if (SurveyView(*survey).kind_of(*topic) != "events") {
    co_return Error::failed_precondition("Skerry keeps its own records in {}; publish to a topic of events", name);
  }
  if (message.partition &&
      (*message.partition < 0 || std::cmp_greater_equal(*message.partition, topic->marks.size()))) {
    co_return Error::not_found("{} has no partition {}", name, *message.partition);
  }
  skerry::kafka::Record record = co_await record_of_typed(session->types(), name, std::move(message));
  const std::string trace_id = trace_id_in(header_or_empty(record, "traceparent"));
  const skerry::kafka::Delivery sent = co_await session->letters().producer().send(std::move(record));
  co_return dashboard::describe_change(
      json_reply(boost::json::object{
          {"partition", sent.partition.partition}, {"offset", sent.offset}, {"trace_id", trace_id}}),
      fmt::format("published a message to {}, at {}:{}", name, sent.partition.partition, sent.offset));
}

Task<http::Response> EventRoutes::groups(http::Request request) {
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const SurveyView view(*survey);
  const std::map<std::string, bool> paused = co_await paused_groups(*session, survey);
  const auto describe = [&](const SurveyedGroup& group, bool details) {
    boost::json::object json = view.group_json(group, details);
    json["scaled_to_zero"] = group.description.members.empty() && scaled_to_zero_.contains(group.name());
    json["paused"] = paused.contains(group.name());
    json["pause_pending"] = paused.contains(group.name()) && !paused.at(group.name());
    return json;
  };
  if (const std::string name = request.param("group"); !name.empty()) {
    const SurveyedGroup* group = survey->group(name);
    if (group == nullptr) co_return Error::not_found("the broker has no consumer group {}", name);
    boost::json::object json = describe(*group, true);
    boost::json::array replays = co_await replays_of(*session, survey, name);
    json["replays"] = std::move(replays);
    co_return json_reply(json);
  }
  boost::json::array list;
  for (const SurveyedGroup& group : survey->groups) {
    if (!view.serves_queue(group)) list.push_back(describe(group, false));
  }
  co_return json_reply(boost::json::object{{"groups", std::move(list)}});
}

Task<Problems> EventRoutes::problems() {
  if (has_topics_ && !has_topics_()) co_return Problems();
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const BrokerSession::LetterSummaries summaries = co_await session->letter_summaries(survey);
  const std::map<std::string, bool> paused = co_await paused_groups(*session, survey);
  std::map<std::string, std::string> queues;
  for (const std::string& name : survey->work_queues()) queues[queue::internal::worker_group(name)] = name;
  BrokerSurvey consumers;
  for (const SurveyedGroup& group : survey->groups) {
    if (group.lag() == 0 || paused.contains(group.name())) continue;
    const auto served = queues.find(group.name());
    consumers.groups.push_back(served == queues.end() ? group : with_waiting_tasks(group, served->second));
  }
  const std::map<std::string, LateGroup> late = co_await session->lag_watch().late_groups(&consumers);
  Problems found;
  add_skipped_problems(*survey, found);
  BrokerSession::Pauses pauses = co_await session->pauses(survey);
  for (const auto& [name, confirmed] : paused) {
    const SurveyedGroup& group = *survey->group(name);
    found.push_back(group_problem(group, "paused", confirmed ? "is paused" : "has not confirmed its pause"));
    found.back().cause = fmt::format("{} waiting; continue with `skerry ctl group resume {}`",
                                     counted(group.lag(), "event"), one_line(name));
    found.back().since = time_text(pauses[name].since);
  }
  for (const SurveyedGroup& group : consumers.groups) {
    const auto overdue = late.find(group.name());
    if (queues.contains(group.name())) {
      // QueueRoutes reports a queue without workers.
      if (overdue != late.end() && (!group.description.members.empty() || scaled_to_zero_.contains(group.name())))
        found.push_back(late_queue_problem(queues[group.name()], group, overdue->second));
      continue;
    }
    if (group.description.members.empty() && !scaled_to_zero_.contains(group.name())) {
      found.push_back(group_problem(group, "no-member", "has no member"));
    } else if (overdue != late.end()) {
      found.push_back(
          group_problem(group, "lag", overdue->second.is_gaining ? "is catching up" : "is not catching up"));
    } else {
      continue;
    }
    dashboard::Problem& problem = found.back();
    if (overdue == late.end() || !overdue->second.is_gaining) problem.role = dashboard::Role::kEffect;
    if (overdue == late.end()) continue;
    if (!overdue->second.is_gaining) problem.severity = dashboard::Severity::kError;
    problem.since = time_text(overdue->second.oldest);
    problem.cause += wait_text(overdue->second);
  }
  for (const LetterSummary& summary : *summaries) found.push_back(letters_problem(summary));
  co_return found;
}

Task<SearchHits> EventRoutes::search(std::string text) {
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const BrokerSession::LetterSummaries summaries = co_await session->letter_summaries(survey);
  SearchHits hits;
  for (const LetterSummary& summary : *summaries) {
    const auto found = summary.letter_ids.find(text);
    if (found == summary.letter_ids.end()) continue;
    hits.push_back({.kind = "dead letter",
                    .title = text,
                    .detail = fmt::format("{} for {}", summary.queue.topic, one_line(summary.queue.group)),
                    .link = letters_link(summary.queue) + "?letter=" + http::percent_encode(found->second)});
  }
  find_topics(*survey, text, hits);
  co_return hits;
}

}  // namespace skerry::platform
