// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/credential_watch.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/kafka/internal/properties_file.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/kafka/librdkafka/instance.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

constexpr std::chrono::seconds kCredentialCheckInterval{1};
constexpr std::chrono::seconds kCredentialRetryDelay{3};
// Short, because the request cannot be cancelled and so may delay a stop.
constexpr int kTrialLoginTimeoutMs = 3'000;
constexpr std::size_t kSubjectHashDigits = 8;

bool names_tls_file(const Properties::value_type& property) {
  return property.first.starts_with("ssl.") && property.first.ends_with(".location");
}

// The content of a file, or of the files in a directory of CA certificates. Blocks.
std::size_t read_location_version(const std::filesystem::path& location) {
  const auto hash_file = [](const std::filesystem::path& file) -> std::size_t {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(file, ignored)) return 0;
    return std::hash<std::string>()(read_status_file(file));
  };
  std::size_t sum = hash_file(location);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(location, error), end; !error && entry != end;
       entry.increment(error)) {
    // OpenSSL reads only the files that are named after a subject's hash, such as 5ad8a5d6.0.
    const std::string name = entry->path().filename().string();
    if (name.find_first_not_of("0123456789abcdef") == kSubjectHashDigits) sum += hash_file(entry->path());
  }
  return sum;
}

// Blocks.
std::size_t read_credentials_version(Properties properties) {
  std::string all = update_credentials(properties) ? "" : "unusable";
  all += format_properties(properties);
  for (const auto& property : properties) {
    if (names_tls_file(property)) all += std::to_string(read_location_version(property.second));
  }
  return std::hash<std::string>()(all);
}

// Blocks.
Result<> try_login(const ConnectionOptions& connection) {
  Properties properties = connection.properties;
  if (Result<> read = update_credentials(properties); !read) return read;
  const auto watch = std::make_shared<ConnectionWatch>();
  auto trial = Instance::make(Instance::Kind::kProducer, Settings(connection), 0, std::make_shared<Doorbell>(), watch);
  if (!trial) return fail(std::move(trial));
  const rd_kafka_metadata_t* answer = nullptr;
  const auto code = rd_kafka_metadata((*trial)->get(), 0, nullptr, &answer, kTrialLoginTimeoutMs);
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
    rd_kafka_metadata_destroy(answer);
    return {};
  }
  // The events tell the watch why.
  while ((*trial)->next_event()) continue;
  return fail(watch->explain(to_error(code, "connect")));
}

Task<> follow_credentials(ConnectionOptions connection, std::size_t version, std::shared_ptr<Event> closed,
                          std::function<Task<>()> renew) {
  const auto read_version = [&connection] { return read_credentials_version(connection.properties); };
  bool outdated = false;
  for (;;) {
    const auto delay = outdated ? kCredentialRetryDelay : kCredentialCheckInterval;
    const Result<> ended = co_await with_timeout(delay, closed->wait()).result();
    if (ended) co_return;
    const auto read = co_await blocking(read_version).result();
    if (read && std::exchange(version, *read) != *read) outdated = true;
    if (!outdated) continue;
    Result<> renewed = co_await blocking([&connection] { return try_login(connection); }).result();
    // If the files changed meanwhile, it is unknown which of their versions the login has tried.
    const auto reread = co_await blocking(read_version).result();
    if (reread && *reread != version) continue;
    if (renewed) renewed = co_await renew().result();
    outdated = !renewed;
    if (renewed) {
      log::info("a Kafka client reconnects with changed credentials", {{"client", connection.client_id}});
    } else {
      log::warning("the changed Kafka credentials do not work yet; the previous ones stay in use",
                   {{"client", connection.client_id}, {"error", renewed.error().to_string()}});
    }
  }
}

}  // namespace

Task<std::optional<std::size_t>> credentials_version(ConnectionOptions connection) {
  const Properties& properties = connection.properties;
  if (!has_credentials_from_file(properties) && std::ranges::none_of(properties, names_tls_file))
    co_return std::nullopt;
  co_return co_await blocking([&properties] { return read_credentials_version(properties); });
}

void watch_credentials(ConnectionOptions connection, std::optional<std::size_t> version, std::shared_ptr<Event> closed,
                       std::function<Task<>()> renew) {
  if (!version) return;
  go_named("kafka credentials", follow_credentials, std::move(connection), *version, std::move(closed),
           std::move(renew));
}

}  // namespace skerry::kafka::internal
