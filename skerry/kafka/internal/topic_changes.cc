// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/topic_changes.h"

#include <librdkafka/rdkafka.h>

#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "skerry/base/defer.h"
#include "skerry/kafka/admin/core.h"
#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka::internal {
namespace {

Result<> check_resources(const rd_kafka_ConfigResource_t** resources, std::size_t count, std::string_view what) {
  if (count == 0) return fail(Error::internal("{}: the broker's response is empty", what));
  const auto code = rd_kafka_ConfigResource_error(resources[0]);
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  const char* reason = rd_kafka_ConfigResource_error_string(resources[0]);
  return fail(to_error(code, what, reason == nullptr ? "" : reason));
}

TopicSettings settings_in(const rd_kafka_ConfigResource_t* resource) {
  TopicSettings settings;
  std::size_t count = 0;
  const rd_kafka_ConfigEntry_t** entries = rd_kafka_ConfigResource_configs(resource, &count);
  for (const rd_kafka_ConfigEntry_t* entry : std::span(entries, count)) {
    const char* name = rd_kafka_ConfigEntry_name(entry);
    const char* value = rd_kafka_ConfigEntry_value(entry);
    if (value == nullptr) continue;
    settings.effective[name] = value;
    const auto source = rd_kafka_ConfigEntry_source(entry);
    if (source == RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG || source == RD_KAFKA_CONFIG_SOURCE_UNKNOWN_CONFIG) {
      settings.own[name] = value;
    }
  }
  return settings;
}

}  // namespace

Task<TopicSettings> read_topic_settings(AdminOptions options, std::string topic) {
  const auto core = std::make_shared<AdminCore>(std::move(options));
  co_await AdminCore::start(core);
  const Defer close([&core] { core->begin_close(); });
  const std::string what = fmt::format("read the settings of the topic {}", topic);
  const EventPtr event =
      co_await AdminCore::ask(core, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS, what, [&](const AdminCore::Request& request) {
        rd_kafka_ConfigResource_t* resource = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str());
        rd_kafka_DescribeConfigs(request.client, &resource, 1, request.options, request.queue);
        rd_kafka_ConfigResource_destroy(resource);
      });
  std::size_t count = 0;
  const rd_kafka_ConfigResource_t** found =
      rd_kafka_DescribeConfigs_result_resources(rd_kafka_event_DescribeConfigs_result(event.get()), &count);
  co_await check_resources(found, count, what);
  co_return settings_in(found[0]);
}

Task<> replace_topic_settings(AdminOptions options, std::string topic, std::map<std::string, std::string> own) {
  const auto core = std::make_shared<AdminCore>(std::move(options));
  co_await AdminCore::start(core);
  const Defer close([&core] { core->begin_close(); });
  const std::string what = fmt::format("change the settings of the topic {}", topic);
  const EventPtr event =
      co_await AdminCore::ask(core, RD_KAFKA_ADMIN_OP_ALTERCONFIGS, what, [&](const AdminCore::Request& request) {
        rd_kafka_ConfigResource_t* resource = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str());
        for (const auto& [name, value] : own) rd_kafka_ConfigResource_set_config(resource, name.c_str(), value.c_str());
        rd_kafka_AlterConfigs(request.client, &resource, 1, request.options, request.queue);
        rd_kafka_ConfigResource_destroy(resource);
      });
  std::size_t count = 0;
  const rd_kafka_ConfigResource_t** found =
      rd_kafka_AlterConfigs_result_resources(rd_kafka_event_AlterConfigs_result(event.get()), &count);
  co_await check_resources(found, count, what);
}

Task<> delete_records_before(AdminOptions options, TopicPartition partition, std::int64_t offset) {
  const auto core = std::make_shared<AdminCore>(std::move(options));
  co_await AdminCore::start(core);
  const Defer close([&core] { core->begin_close(); });
  const std::string what = fmt::format("delete the records of {} before offset {}", to_string(partition), offset);
  const EventPtr event =
      co_await AdminCore::ask(core, RD_KAFKA_ADMIN_OP_DELETERECORDS, what, [&](const AdminCore::Request& request) {
        rd_kafka_topic_partition_list_t* list = rd_kafka_topic_partition_list_new(1);
        rd_kafka_topic_partition_list_add(list, partition.topic.c_str(), partition.partition)->offset = offset;
        rd_kafka_DeleteRecords_t* deletion = rd_kafka_DeleteRecords_new(list);
        rd_kafka_DeleteRecords(request.client, &deletion, 1, request.options, request.queue);
        rd_kafka_DeleteRecords_destroy(deletion);
        rd_kafka_topic_partition_list_destroy(list);
      });
  const rd_kafka_topic_partition_list_t* results =
      rd_kafka_DeleteRecords_result_offsets(rd_kafka_event_DeleteRecords_result(event.get()));
  if (results == nullptr || results->cnt == 0) co_await Error::internal("{}: the broker's response is empty", what);
  if (results->elems->err != RD_KAFKA_RESP_ERR_NO_ERROR) co_await to_error(results->elems->err, what, "");
}

}  // namespace skerry::kafka::internal
