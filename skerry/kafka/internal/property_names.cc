// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/property_names.h"

#include <librdkafka/rdkafka.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "skerry/base/internal/text.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/internal/partitioner.h"

namespace skerry::kafka::internal {

bool is_own_property(const std::string& name) {
  return name.starts_with(kTopicPropertyPrefix) || name.starts_with(kDeadLetterPropertyPrefix) ||
         name.starts_with(kSchemaPropertyPrefix) || name == kCheckDatabaseProperty || name == kOrderMovedKeysProperty ||
         name == kMaxHttpEventProperty;
}

bool is_known_property(const std::string& name) {
  const std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
  std::array<char, 512> reason{};
  return is_own_property(name) ||
         rd_kafka_conf_set(conf.get(), name.c_str(), "", reason.data(), reason.size()) != RD_KAFKA_CONF_UNKNOWN;
}

std::vector<std::string> documented_properties() {
  char* buffer = nullptr;
  std::size_t size = 0;
  std::FILE* stream = ::open_memstream(&buffer, &size);
  if (stream == nullptr) return {};
  rd_kafka_conf_properties_show(stream);
  (void)std::fclose(stream);
  const std::unique_ptr<char, void (*)(void*)> table(buffer, std::free);
  std::vector<std::string> names;
  for (std::string_view rest(table.get(), size); !rest.empty();) {
    std::string_view row = take_until(rest, '\n');
    if (!row.empty() && row.front() >= 'a') names.emplace_back(take_until(row, ' '));
  }
  return names;
}

}  // namespace skerry::kafka::internal
