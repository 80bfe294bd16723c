// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/dead_letter_admin.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <algorithm>
#include <charconv>
#include <limits>
#include <tuple>

#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::platform {
namespace {

using LetterPosition = events::DeadLetterSelection::One;

template <class T>
bool read_id_number(std::string_view text, T& number) {
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && stop == text.data() + text.size() && number >= 0;
}

// Deduplicated and in dead-lettering order, regardless of argument order.
Result<std::vector<LetterPosition>> parse_letter_ids(const std::vector<std::string>& ids) {
  std::vector<LetterPosition> positions;
  for (const std::string& text : ids) {
    auto position = parse_letter_id(text);
    if (!position) return fail(std::move(position));
    positions.push_back(*position);
  }
  const auto place = [](const LetterPosition& one) { return std::tuple(one.partition, one.offset); };
  std::ranges::sort(positions, {}, place);
  const auto repeated = std::ranges::unique(positions, {}, place);
  positions.erase(repeated.begin(), repeated.end());
  return positions;
}

boost::json::value text_or_null(const std::optional<std::string>& bytes) {
  if (!bytes || !is_plain_text(*bytes)) return nullptr;
  return boost::json::string(*bytes);
}

boost::json::value base64_or_null(const std::optional<std::string>& bytes) {
  if (!bytes) return nullptr;
  return boost::json::string(base64_encode(*bytes));
}

}  // namespace

Result<LetterPosition> parse_letter_id(std::string_view text) {
  LetterPosition one;
  const std::size_t colon = text.find(':');
  if (colon != std::string_view::npos && read_id_number(text.substr(0, colon), one.partition) &&
      read_id_number(text.substr(colon + 1), one.offset)) {
    return one;
  }
  return fail(Error::invalid_argument("expected PARTITION:OFFSET, such as 0:17, got \"{}\"", text));
}

std::string letter_id(std::int32_t partition, std::int64_t offset) { return fmt::format("{}:{}", partition, offset); }

boost::json::value queue_json(const events::DeadLetterQueue& queue) {
  return boost::json::object{{"topic", queue.topic}, {"group", queue.group}, {"letters", queue.letters}};
}

boost::json::value queues_json(const std::vector<events::DeadLetterQueue>& queues) {
  boost::json::array list;
  for (const events::DeadLetterQueue& queue : queues) list.push_back(queue_json(queue));
  return boost::json::object{{"queues", std::move(list)}};
}

boost::json::value letter_json(const events::DeadLetter& letter, const grpc::RemoteType* type) {
  const events::DeathCertificate& death = letter.death;
  boost::json::object headers;
  for (const skerry::kafka::Header& header : letter.record.headers) headers[header.name] = one_line(header.value);
  boost::json::object json{
      {"id", letter_id(letter.partition, letter.offset)},
      {"reason", events::dead_reason_name(death.reason)},
      {"error", one_line(death.error)},
      {"attempts", death.attempts},
      {"group", death.group},
      {"died_at", time_text(std::chrono::floor<std::chrono::milliseconds>(death.died_at))},
      {"key_held", death.key_held},
      {"topic", death.position.topic},
      {"partition", death.position.partition},
      {"offset", death.position.offset},
      {"timestamp", time_text(death.timestamp)},
      {"key", text_or_null(letter.record.key)},
      {"key_base64", base64_or_null(letter.record.key)},
      {"headers", std::move(headers)},
      {"value", text_or_null(letter.record.value)},
      {"value_base64", base64_or_null(letter.record.value)},
      {"truncated", letter.truncated},
  };
  add_event_fields(json, letter.record, type);
  return json;
}

boost::json::value letters_json(boost::json::array letters, std::optional<bool> more) {
  boost::json::object json{{"letters", std::move(letters)}};
  if (more) json["more"] = *more;
  return json;
}

std::string_view settlement_verb(Settlement settlement) {
  return settlement == Settlement::kDiscard ? "discarded" : "redriven";
}

boost::json::value settlement_json(Settlement settlement, std::size_t count) {
  return boost::json::object{{settlement_verb(settlement), count}};
}

Task<std::shared_ptr<DeadLetterAdmin>> DeadLetterAdmin::connect(skerry::kafka::ConnectionOptions connection) {
  const skerry::kafka::AdminOptions reading{.connection = connection, .timeout = kOperatorBrokerTimeout};
  const skerry::kafka::ProducerOptions writing{.connection = connection,
                                               .delivery_timeout = kOperatorBrokerTimeout,
                                               .max_record_bytes = events::kMaxDeadLetterBytes,
                                               .open_on_first_use = true};
  std::shared_ptr<skerry::kafka::Admin> admin = co_await skerry::kafka::Admin::create(reading);
  std::shared_ptr<skerry::kafka::Producer> producer = co_await skerry::kafka::Producer::create(writing);
  co_return std::make_shared<DeadLetterAdmin>(std::move(admin), std::move(producer));
}

DeadLetterAdmin::DeadLetterAdmin(std::shared_ptr<skerry::kafka::Admin> admin,
                                 std::shared_ptr<skerry::kafka::Producer> producer)
    : admin_(std::move(admin)), producer_(std::move(producer)), letters_(*producer_, *admin_) {}

// A topic without dead letters is an error only if a specific letter is requested.
Task<> DeadLetterAdmin::check_topic(std::string topic, std::string group, bool needs_letters) {
  const std::string queue = events::dead_letter_topic(topic, group);
  const std::vector<skerry::kafka::TopicDescription> topics = co_await admin_->topics();
  for (const skerry::kafka::TopicDescription& existing : topics) {
    if (existing.name == queue || (existing.name == topic && !needs_letters)) co_return;
  }
  co_await Error::not_found("the broker has no topic {}; `skerry ctl dlq list` shows all dead letters",
                            needs_letters ? queue : topic);
}

Task<std::vector<events::DeadLetterQueue>> DeadLetterAdmin::queues(std::string topic) {
  std::vector<events::DeadLetterQueue> found = co_await letters_.queues();
  std::erase_if(found, [&](const events::DeadLetterQueue& queue) { return !topic.empty() && queue.topic != topic; });
  co_return found;
}

Task<LetterPage> DeadLetterAdmin::list(std::string topic, std::string group, std::size_t limit, LetterFilter filter) {
  const LetterPredicate matches = co_await predicate_of(filter, system_now());
  co_await check_topic(topic, group, false);
  LetterPage page;
  page.letters =
      co_await letters_.list(std::move(topic), std::move(group), std::numeric_limits<std::size_t>::max(), matches);
  page.more = page.letters.size() > limit;
  if (page.more) page.letters.resize(limit);
  co_return page;
}

Task<std::vector<events::DeadLetter>> DeadLetterAdmin::show(std::string topic, std::string group,
                                                            std::vector<std::string> ids) {
  const std::vector<LetterPosition> positions = co_await parse_letter_ids(ids);
  co_await check_topic(topic, group, true);
  std::vector<events::DeadLetter> found;
  for (const LetterPosition& one : positions) {
    found.push_back(co_await letters_.show(topic, group, one.partition, one.offset));
  }
  co_return found;
}

Task<> DeadLetterAdmin::settle(Settlement settlement, std::string topic, std::string group,
                               std::vector<std::string> ids, std::size_t& settled, LetterFilter filter) {
  if (!ids.empty() && filter != LetterFilter()) co_await Error::invalid_argument("give either IDs or a filter");
  const LetterPredicate matches = co_await predicate_of(filter, system_now());
  const std::vector<LetterPosition> positions = co_await parse_letter_ids(ids);
  co_await check_topic(topic, group, !ids.empty());
  std::vector<events::DeadLetterSelection> selections;
  if (ids.empty()) selections.push_back({.filter = matches});
  for (const LetterPosition& one : positions) selections.push_back({.one = one});
  for (events::DeadLetterSelection& selection : selections) {
    selection.out_of_order = settlement == Settlement::kRedriveOutOfOrder;
    auto settling = settlement == Settlement::kDiscard ? letters_.discard(topic, group, selection)
                                                       : letters_.redrive(topic, group, selection);
    Result<std::size_t> count = co_await std::move(settling).result();
    if (std::size_t some = 0; !count && read_id_number(count.error().detail("redriven"), some)) settled += some;
    settled += co_await std::move(count);
  }
}

Task<> DeadLetterAdmin::release_key(std::string topic, std::string group, std::string key) {
  co_await check_topic(topic, group, false);
  co_await letters_.release_key(std::move(topic), std::move(group), std::move(key));
}

Task<> DeadLetterAdmin::close() {
  co_await producer_->close();
  co_await admin_->close();
}

}  // namespace skerry::platform
