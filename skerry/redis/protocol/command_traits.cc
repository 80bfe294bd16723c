// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/protocol/command_traits.h"

#include <boost/crc.hpp>

#include <ranges>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::redis::internal {
namespace {

constexpr std::string_view kReadOnlyCommands =
    "BITCOUNT BITFIELD_RO BITPOS DBSIZE DUMP ECHO EVALSHA_RO EVAL_RO EXISTS EXPIRETIME FCALL_RO GEODIST GEOHASH GEOPOS "
    "GEOSEARCH GET GETBIT GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HRANDFIELD HSCAN HSTRLEN HVALS INFO KEYS LCS "
    "LINDEX LLEN LPOS LRANGE MGET OBJECT PEXPIRETIME PFCOUNT PING PTTL RANDOMKEY SCAN SCARD SDIFF SINTER SINTERCARD "
    "SISMEMBER SMEMBERS SMISMEMBER SORT_RO SRANDMEMBER SSCAN STRLEN SUNION TIME TTL TYPE XINFO XLEN XPENDING XRANGE "
    "XREVRANGE ZCARD ZCOUNT ZDIFF ZINTER ZINTERCARD ZLEXCOUNT ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE "
    "ZRANK ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION";
constexpr std::string_view kStatefulCommands =
    "ASKING AUTH DISCARD EXEC HELLO MONITOR MULTI PSUBSCRIBE PSYNC PUNSUBSCRIBE QUIT READONLY READWRITE REPLCONF RESET "
    "SELECT SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE SYNC UNSUBSCRIBE UNWATCH WATCH";
constexpr std::string_view kKeylessCommands =
    "ACL CLIENT CLUSTER COMMAND CONFIG ECHO FLUSHALL FLUSHDB FUNCTION INFO KEYS PING PUBLISH PUBSUB SCAN SCRIPT "
    "SLOWLOG WAIT";
constexpr std::string_view kSecondArgumentIsKey =
    "BITOP LMPOP MEMORY OBJECT SINTERCARD XGROUP XINFO ZDIFF ZINTER ZINTERCARD ZMPOP ZUNION";
constexpr std::string_view kThirdArgumentIsKey = "BLMPOP BZMPOP EVAL EVALSHA EVALSHA_RO EVAL_RO FCALL FCALL_RO";

bool is_listed(std::string_view word, std::string_view list) {
  return (" " + std::string(list) + " ").contains(" " + upper_case(word) + " ");
}

// The word after an option of XREAD or XREADGROUP. STREAMS is the last option.
std::optional<std::string_view> stream_option(const Command& command, std::string_view option) {
  for (std::size_t i = 1; i < command.size(); ++i) {
    const std::string word = upper_case(command[i]);
    if (word == option) return command[i + 1];
    if (word == "STREAMS") break;
    if (word == "GROUP") i += 2;
  }
  return std::nullopt;
}

std::chrono::milliseconds parse_block_time(std::string_view text, double milliseconds_per_unit) {
  const double time = parse_number<double>(text).value_or(0) * milliseconds_per_unit;
  const bool is_limited = time > 0 && time < static_cast<double>(kBlocksForever.count());
  return is_limited ? std::chrono::milliseconds(static_cast<std::int64_t>(time)) : kBlocksForever;
}

}  // namespace

std::uint16_t slot_of(std::string_view key) {
  const std::size_t open = key.find('{');
  const std::size_t close = key.find('}', open);
  if (close != std::string_view::npos && close > open + 1) key = key.substr(open + 1, close - open - 1);
  boost::crc_optimal<16, 0x1021> xmodem;
  xmodem.process_bytes(key.data(), key.size());
  return static_cast<std::uint16_t>(xmodem.checksum() % kSlotCount);
}

std::optional<Command> undo_pop(const Command& command, const Reply& reply) {
  if (reply.elements().empty()) return std::nullopt;
  const std::string name = upper_case(command[0]);
  const std::string& key = reply[0].text();
  if (name == "BLPOP") return Command("LPUSH", key, reply[1].text());
  if (name == "BRPOP") return Command("RPUSH", key, reply[1].text());
  // NX keeps the score of a member that has been added again since.
  if (name == "BZPOPMIN" || name == "BZPOPMAX") return Command("ZADD", key, "NX", reply[2].text(), reply[1].text());
  if (name == "BZMPOP") {
    Command add("ZADD", key, "NX");
    for (const Reply& member : reply[1].elements()) add.add(member[1].text()).add(member[0].text());
    return add;
  }
  if (name != "BLMPOP") return std::nullopt;
  const std::size_t keys = parse_number<std::size_t>(command[2]).value_or(0);
  Command push(is_listed(command[3 + keys], "LEFT") ? "LPUSH" : "RPUSH", key);
  for (const Reply& element : reply[1].elements() | std::views::reverse) push.add(element.text());
  return push;
}

CommandTraits::CommandTraits(std::string_view name)
    : read_only_(is_listed(name, kReadOnlyCommands)),
      pops_(is_listed(name, "BLMPOP BLPOP BRPOP BZMPOP BZPOPMAX BZPOPMIN")) {
  if (is_listed(name, kKeylessCommands)) key_index_ = 0;
  if (is_listed(name, kSecondArgumentIsKey)) key_index_ = 2;
  if (is_listed(name, kThirdArgumentIsKey)) key_index_ = 3;
  if (is_listed(name, kStatefulCommands)) kind_ = Kind::kStateful;
  if (is_listed(name, "CLIENT")) kind_ = Kind::kClient;
  if (is_listed(name, "SCRIPT")) kind_ = Kind::kScript;
  if (is_listed(name, "BLMOVE BLPOP BRPOP BRPOPLPUSH BZPOPMAX BZPOPMIN")) kind_ = Kind::kSecondsLast;
  if (is_listed(name, "BLMPOP BZMPOP")) kind_ = Kind::kSecondsFirst;
  if (is_listed(name, "WAIT WAITAOF")) kind_ = Kind::kMillisLast;
  if (is_listed(name, "XREAD XREADGROUP")) kind_ = Kind::kStreamRead;
}

bool CommandTraits::changes_connection(const Command& command) const {
  if (kind_ == Kind::kScript) return is_listed(command[1], "DEBUG");
  return kind_ == Kind::kStateful || (kind_ == Kind::kClient && is_listed(command[1], "CACHING REPLY TRACKING"));
}

std::uint16_t CommandTraits::slot(const Command& command) const {
  if (kind_ == Kind::kStreamRead) return slot_of(stream_option(command, "STREAMS").value_or(""));
  if (key_index_ == 3 && command[2] == "0") return 0;  // a script without keys
  return key_index_ == 0 ? 0 : slot_of(command[key_index_]);
}

std::optional<std::chrono::milliseconds> CommandTraits::block_time(const Command& command) const {
  switch (kind_) {
    case Kind::kSecondsLast:
      return parse_block_time(command[command.size() - 1], 1000);
    case Kind::kSecondsFirst:
      return parse_block_time(command[1], 1000);
    case Kind::kMillisLast:
      return parse_block_time(command[command.size() - 1], 1);
    case Kind::kStreamRead:
      if (const auto time = stream_option(command, "BLOCK")) return parse_block_time(*time, 1);
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

}  // namespace skerry::redis::internal
