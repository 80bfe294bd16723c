// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/event_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "platform/operations/events/message_browser.h"
#include "platform/operations/events/survey_view.h"
#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"
#include "platform/operations/selection.h"
#include "skerry/events/replays.h"

namespace skerry::platform {
namespace {

struct KeyRelease {
  std::string key;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"key"};
};
BOOST_DESCRIBE_STRUCT(KeyRelease, (), (key))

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
          .link_text = "Show the dead letters"};
}

dashboard::Problem group_problem(const SurveyedGroup& group, std::string_view kind, std::string_view what) {
  return {
      .id = fmt::format("events/{}/{}", kind, group.name()),
      .title = fmt::format("The consumer group {} {}", one_line(group.name()), what),
      .cause = fmt::format("{} waiting in {}", counted(group.lag(), "event"), fmt::join(topics_of(group, true), ", ")),
      .link = page_link({"events", "groups", group.name()}),
      .link_text = "Show the group"};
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
  for (const char* path : {"/groups", "/groups/{group}"}) {
    api.get(path, [this](http::Request request) { return groups(std::move(request)); });
  }
  api.get("/dead-letters", [this](http::Request request) { return letter_queues(std::move(request)); });
  for (const char* path : {"/dead-letters/{topic}/{group}", "/dead-letters/{topic}/{group}/{id}"}) {
    api.get(path, [this](http::Request request) { return letters(std::move(request)); });
  }
  api.post("/dead-letters/{topic}/{group}/redrive",
           [this](http::Request request) { return settle(Settlement::kRedrive, std::move(request)); });
  api.post("/dead-letters/{topic}/{group}/discard",
           [this](http::Request request) { return settle(Settlement::kDiscard, std::move(request)); });
  api.post("/dead-letters/{topic}/{group}/release",
           [this](http::Request request) { return release(std::move(request)); });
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

Task<http::Response> EventRoutes::groups(http::Request request) {
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const SurveyView view(*survey);
  const auto describe = [&](const SurveyedGroup& group, bool details) {
    boost::json::object json = view.group_json(group, details);
    json["scaled_to_zero"] = group.description.members.empty() && scaled_to_zero_.contains(group.name());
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

Task<http::Response> EventRoutes::letter_queues(http::Request request) {
  const std::optional<std::string> topic = co_await request.query_param("topic");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const BrokerSession::LetterSummaries summaries = co_await session->letter_summaries(co_await session->survey());
  std::vector<events::DeadLetterQueue> queues;
  for (const LetterSummary& summary : *summaries) {
    if (!topic || *topic == summary.queue.topic) queues.push_back(summary.queue);
  }
  co_return json_reply(queues_json(queues));
}

Task<http::Response> EventRoutes::letters(http::Request request) {
  const ListQuery query = co_await http::parse_query<ListQuery>(request);
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::vector<std::string> ids(1, request.param("id"));
  const bool is_list = ids.front().empty();
  LetterPage page;
  if (is_list) {
    page = co_await session->letters().list(request.param("topic"), request.param("group"), query.limit);
  } else {
    page.letters = co_await session->letters().show(request.param("topic"), request.param("group"), ids);
  }
  boost::json::array list;
  for (const events::DeadLetter& letter : page.letters) {
    const std::shared_ptr<const grpc::RemoteType> type = co_await session->types().of(&letter.record);
    boost::json::value shown = letter_json(letter, type.get());
    // The page polls the list, so a large letter has only `data` there, which is cut.
    if (is_list && letter.record.value && letter.record.value->size() > kMaxShownBytes) {
      shown.get_object().erase("value");
      shown.get_object().erase("value_base64");
    }
    list.push_back(std::move(shown));
  }
  co_return json_reply(letters_json(std::move(list), is_list ? std::optional(page.more) : std::nullopt));
}

Task<http::Response> EventRoutes::settle(Settlement settlement, http::Request request) {
  const Selection selection = co_await read_change<Selection>(request);
  const std::string topic = request.param("topic");
  const std::string group = request.param("group");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const Mutex::Guard guard = co_await session->settling().lock();
  std::size_t settled = 0;
  Result<> ended = co_await session->letters().settle(settlement, topic, group, selection.ids, settled).result();
  const std::string done =
      fmt::format("{} {} of {} for {}", settlement == Settlement::kRedrive ? "redrove" : "discarded",
                  counted(static_cast<std::int64_t>(settled), "dead letter"), topic, group);
  if (!ended && settled > 0) co_return std::move(ended).error().annotate(done + ", then failed");
  co_await std::move(ended);
  co_return dashboard::describe_change(json_reply(settlement_json(settlement, settled)), done);
}

Task<http::Response> EventRoutes::release(http::Request request) {
  const KeyRelease body = co_await read_change<KeyRelease>(request);
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  co_await session->letters().release_key(request.param("topic"), request.param("group"), body.key);
  const std::string key = escaped_bytes(body.key);
  co_return dashboard::describe_change(
      json_reply(boost::json::object{{"released", key}}),
      fmt::format("released the key {} of {} for {}", key, request.param("topic"), request.param("group")));
}

Task<Problems> EventRoutes::problems() {
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::shared_ptr<const BrokerSurvey> survey = co_await session->survey();
  const BrokerSession::LetterSummaries summaries = co_await session->letter_summaries(survey);
  const SurveyView view(*survey);
  // A queue's workers hold back delayed tasks on purpose.
  BrokerSurvey consumers;
  for (const SurveyedGroup& group : survey->groups) {
    if (!view.serves_queue(group) && group.lag() > 0) consumers.groups.push_back(group);
  }
  const std::map<std::string, skerry::kafka::Timestamp> stalled =
      co_await session->lag_watch().stalled_groups(&consumers);
  Problems found;
  for (const SurveyedGroup& group : consumers.groups) {
    const auto overdue = stalled.find(group.name());
    if (group.description.members.empty() && !scaled_to_zero_.contains(group.name())) {
      found.push_back(group_problem(group, "no-member", "has no member"));
    } else if (overdue != stalled.end()) {
      found.push_back(group_problem(group, "lag", "is not catching up"));
    } else {
      continue;
    }
    if (overdue != stalled.end()) found.back().since = time_text(overdue->second);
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
