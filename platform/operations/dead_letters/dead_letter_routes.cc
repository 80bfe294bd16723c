// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/dead_letters/dead_letter_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"
#include "platform/operations/selection.h"

namespace skerry::platform {
namespace {

struct LetterSelection : Selection {
  LetterFilter filter = {};
  bool out_of_order = false;
};
BOOST_DESCRIBE_STRUCT(LetterSelection, (Selection), (filter, out_of_order))

struct KeyRelease {
  std::string key;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"key"};
};
BOOST_DESCRIBE_STRUCT(KeyRelease, (), (key))

}  // namespace

void DeadLetterRoutes::add_routes(http::Routes& routes) {
  http::RouteGroup api = routes.group("/api/events");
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

Task<http::Response> DeadLetterRoutes::letter_queues(http::Request request) {
  const std::optional<std::string> topic = co_await request.query_param("topic");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const BrokerSession::LetterSummaries summaries = co_await session->letter_summaries(co_await session->survey());
  std::vector<events::DeadLetterQueue> queues;
  for (const LetterSummary& summary : *summaries) {
    if (!topic || *topic == summary.queue.topic) queues.push_back(summary.queue);
  }
  co_return json_reply(queues_json(queues));
}

Task<http::Response> DeadLetterRoutes::letters(http::Request request) {
  const ListQuery query = co_await http::parse_query<ListQuery>(request);
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const std::vector<std::string> ids(1, request.param("id"));
  const bool is_list = ids.front().empty();
  LetterPage page;
  if (is_list) {
    const LetterFilter filter = co_await http::parse_query<LetterFilter>(request);
    page = co_await session->letters().list(request.param("topic"), request.param("group"), query.limit, filter);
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

Task<http::Response> DeadLetterRoutes::settle(Settlement settlement, http::Request request) {
  const LetterSelection selection = co_await read_change<LetterSelection>(request);
  // Ignoring the query of a copied list request would select all letters.
  if (request.target.contains('?')) co_return Error::invalid_argument("put the filter into the body, as \"filter\"");
  const std::string topic = request.param("topic");
  const std::string group = request.param("group");
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  const Mutex::Guard guard = co_await session->settling().lock();
  if (settlement == Settlement::kRedrive && selection.out_of_order) settlement = Settlement::kRedriveOutOfOrder;
  std::size_t settled = 0;
  Result<> ended =
      co_await session->letters().settle(settlement, topic, group, selection.ids, settled, selection.filter).result();
  const std::string done =
      fmt::format("{} {} of {} for {}", settlement == Settlement::kDiscard ? "discarded" : "redrove",
                  counted(static_cast<std::int64_t>(settled), "dead letter"), topic, group);
  if (!ended && settled > 0) co_return std::move(ended).error().annotate(done + ", then failed");
  co_await std::move(ended);
  co_return dashboard::describe_change(json_reply(settlement_json(settlement, settled)), done);
}

Task<http::Response> DeadLetterRoutes::release(http::Request request) {
  const KeyRelease body = co_await read_change<KeyRelease>(request);
  const std::shared_ptr<BrokerSession> session = co_await broker_->get();
  co_await session->letters().release_key(request.param("topic"), request.param("group"), body.key);
  const std::string key = escaped_bytes(body.key);
  co_return dashboard::describe_change(
      json_reply(boost::json::object{{"released", key}}),
      fmt::format("released the key {} of {} for {}", key, request.param("topic"), request.param("group")));
}

}  // namespace skerry::platform
