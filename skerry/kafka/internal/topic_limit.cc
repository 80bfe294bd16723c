// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/topic_limit.h"

#include <librdkafka/rdkafka.h>

#include <charconv>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "skerry/base/defer.h"
#include "skerry/kafka/admin/core.h"
#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka::internal {
namespace {

constexpr const char* kTopicLimitName = "max.message.bytes";

struct ConfigResourceDelete {
  void operator()(rd_kafka_ConfigResource_t* resource) const { rd_kafka_ConfigResource_destroy(resource); }
};

Result<> check_resources(const rd_kafka_ConfigResource_t** resources, std::size_t count, std::string_view what) {
  if (count == 0) return fail(Error::internal("{}: the broker's response is empty", what));
  const auto code = rd_kafka_ConfigResource_error(resources[0]);
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  const char* reason = rd_kafka_ConfigResource_error_string(resources[0]);
  return fail(to_error(code, what, reason == nullptr ? "" : reason));
}

// AlterConfigs resets every setting that it is not given. Returns the topic's present limit.
std::int64_t copy_topic_settings(const rd_kafka_ConfigResource_t* from, rd_kafka_ConfigResource_t* to) {
  std::int64_t limit = 0;
  std::size_t count = 0;
  const rd_kafka_ConfigEntry_t** entries = rd_kafka_ConfigResource_configs(from, &count);
  for (const rd_kafka_ConfigEntry_t* entry : std::span(entries, count)) {
    const char* name = rd_kafka_ConfigEntry_name(entry);
    const char* value = rd_kafka_ConfigEntry_value(entry);
    if (value == nullptr) continue;
    const auto source = rd_kafka_ConfigEntry_source(entry);
    if (std::string_view(name) == kTopicLimitName) {
      const std::string_view text(value);
      std::from_chars(text.data(), text.data() + text.size(), limit);
    } else if (source == RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG ||
               source == RD_KAFKA_CONFIG_SOURCE_UNKNOWN_CONFIG) {
      rd_kafka_ConfigResource_set_config(to, name, value);
    }
  }
  return limit;
}

}  // namespace

Task<> raise_topic_limit(AdminOptions options, std::string topic, std::int64_t bytes) {
  const auto core = std::make_shared<AdminCore>(std::move(options));
  co_await AdminCore::start(core);
  const Defer close([&core] { core->begin_close(); });
  const std::string what = fmt::format("set {}={} for the topic {}", kTopicLimitName, bytes, topic);
  const std::unique_ptr<rd_kafka_ConfigResource_t, ConfigResourceDelete> resource(
      rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str()));
  rd_kafka_ConfigResource_t* raw = resource.get();
  const EventPtr described =
      co_await AdminCore::ask(core, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS, what, [&raw](const AdminCore::Request& request) {
        rd_kafka_DescribeConfigs(request.client, &raw, 1, request.options, request.queue);
      });
  std::size_t count = 0;
  const rd_kafka_ConfigResource_t** found =
      rd_kafka_DescribeConfigs_result_resources(rd_kafka_event_DescribeConfigs_result(described.get()), &count);
  co_await check_resources(found, count, what);
  if (copy_topic_settings(found[0], raw) >= bytes) co_return;
  rd_kafka_ConfigResource_set_config(raw, kTopicLimitName, std::to_string(bytes).c_str());
  const EventPtr altered =
      co_await AdminCore::ask(core, RD_KAFKA_ADMIN_OP_ALTERCONFIGS, what, [&raw](const AdminCore::Request& request) {
        rd_kafka_AlterConfigs(request.client, &raw, 1, request.options, request.queue);
      });
  found = rd_kafka_AlterConfigs_result_resources(rd_kafka_event_AlterConfigs_result(altered.get()), &count);
  co_await check_resources(found, count, what);
}

}  // namespace skerry::kafka::internal
