// SPDX-License-Identifier: Apache-2.0
//
// DeadLetterAdmin is what `skerry ctl dlq` and the dashboard do with dead letters. It uses only the Kafka protocol, so
// it works with the embedded broker and with any other.
#pragma once

#include <boost/json/value.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/operations/letter_filter.h"
#include "skerry/events/dead_letters.h"
#include "skerry/kafka/record.h"

namespace skerry::grpc {
class RemoteType;
}

namespace skerry::platform {

/// Short, because a person is waiting.
inline constexpr std::chrono::seconds kOperatorBrokerTimeout{5};

/// "0:17" is the dead letter at offset 17 of partition 0. INVALID_ARGUMENT for another form.
Result<events::DeadLetterSelection::One> parse_letter_id(std::string_view text);
std::string letter_id(std::int32_t partition, std::int64_t offset);

/// {"topic":"shop.orders","group":"payment","letters":3}
boost::json::value queue_json(const events::DeadLetterQueue& queue);
/// {"queues":[...]}
boost::json::value queues_json(const std::vector<events::DeadLetterQueue>& queues);
/// All fields of the dead letter. "key" and "value" hold textual data; "key_base64" and "value_base64" hold the raw
/// bytes, or null if the record has none. The last fields are those of add_event_fields() in message_view.h.
boost::json::value letter_json(const events::DeadLetter& letter, const grpc::RemoteType* type = nullptr);
/// {"letters":[...],"more":false}, from results of letter_json().
boost::json::value letters_json(boost::json::array letters, std::optional<bool> more);

/// For the last, see events::DeadLetterSelection::out_of_order.
enum class Settlement : std::uint8_t { kRedrive, kDiscard, kRedriveOutOfOrder };
/// "redriven" or "discarded".
std::string_view settlement_verb(Settlement settlement);
/// {"redriven":3}
boost::json::value settlement_json(Settlement settlement, std::size_t count);

struct LetterPage {
  std::vector<events::DeadLetter> letters;
  bool more = false;
};

/// Thread-safe. A topic that the broker does not have is NOT_FOUND, because a typo would otherwise look like an empty
/// queue. Other errors are those of kafka::Admin and events::DeadLetters.
class DeadLetterAdmin {
 public:
  /// Does not wait for the broker.
  static Task<std::shared_ptr<DeadLetterAdmin>> connect(skerry::kafka::ConnectionOptions connection);
  DeadLetterAdmin(std::shared_ptr<skerry::kafka::Admin> admin, std::shared_ptr<skerry::kafka::Producer> producer);

  const std::shared_ptr<skerry::kafka::Admin>& admin() const { return admin_; }
  skerry::kafka::Producer& producer() { return *producer_; }

  /// The queues that hold letters. An empty `topic` selects all.
  Task<std::vector<events::DeadLetterQueue>> queues(std::string topic);
  Task<LetterPage> list(std::string topic, std::string group, std::size_t limit, LetterFilter filter = {});
  Task<std::vector<events::DeadLetter>> show(std::string topic, std::string group, std::vector<std::string> ids);
  /// Settles the letters with these IDs, or else all that match. Adds to `settled` as it goes, so that the caller can
  /// report the work that was done before a failure.
  Task<> settle(Settlement settlement, std::string topic, std::string group, std::vector<std::string> ids,
                std::size_t& settled, LetterFilter filter = {});
  Task<> release_key(std::string topic, std::string group, std::string key);
  Task<> close();

 private:
  Task<> check_topic(std::string topic, std::string group, bool needs_letters);

  const std::shared_ptr<skerry::kafka::Admin> admin_;
  const std::shared_ptr<skerry::kafka::Producer> producer_;
  events::DeadLetters letters_;
};

}  // namespace skerry::platform
