// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/server.h"

#include <utility>

#include "platform/kafka/broker/acceptor.h"
#include "platform/kafka/broker/broker.h"
#include "platform/kafka/broker/broker_metrics.h"
#include "platform/kafka/broker/connection.h"
#include "platform/kafka/group/group_coordinator.h"
#include "platform/kafka/group/subscription.h"
#include "platform/kafka/log/log_store.h"
#include "platform/kafka/stored_data.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"

namespace skerry::platform::kafka {
namespace {

constexpr std::string_view kClusterIdFile = "/cluster_id";
constexpr std::size_t kMaxClusterIdBytes = 64;

// Returns the data directory's permanent cluster id, which lets clients detect that the cluster was replaced.
Result<std::string> cluster_id(disk::Disk& disk, const std::string& directory) {
  const std::string path = directory + std::string(kClusterIdFile);
  Result<std::string> known = disk.read(path, 0, kMaxClusterIdBytes);
  if (known && !known->empty()) return known;
  if (!known && known.error().code() != Code::kNotFound) return fail(std::move(known));
  if (known)
    if (Result<> removed = disk.remove(path); !removed) return fail(std::move(removed));
  std::string id = random_id();
  Result<std::unique_ptr<disk::File>> file = disk.create(path);
  if (!file) return fail(std::move(file));
  if (Result<> written = (*file)->append(id); !written) return fail(std::move(written));
  if (Result<> synced = (*file)->sync(); !synced) return fail(std::move(synced));
  if (Result<> named = disk.sync_directory(directory); !named) return fail(std::move(named));
  return id;
}

}  // namespace

void ServerOptions::set_limits(const BrokerLimits& limits) {
  constexpr log::LogLimits kUsual;
  max_connections = limits.max_connections;
  log.limits.max_topics = limits.max_topics;
  log.limits.max_partitions = limits.max_partitions;
  log.limits.max_groups = groups.max_groups = limits.max_groups;
  groups.max_members = limits.max_group_members;
  groups.max_pending_members = std::max(groups.max_pending_members, limits.max_group_members);
  log.limits.max_offsets = limits.max_offsets;
  log.limits.max_offset_bytes =
      kUsual.max_offset_bytes * std::max(limits.max_offsets, kUsual.max_offsets) / kUsual.max_offsets;
  log.limits.max_unread_bytes = limits.max_unread_bytes;
  log.limits.max_producers = limits.max_producers;
  log.defaults.max_message_bytes = static_cast<std::int32_t>(limits.max_message_bytes);
}

Server::Server(disk::DirectoryLock lock, ServerOptions options)
    : lock_(std::move(lock)),
      options_(std::move(options)),
      groups_(std::make_unique<GroupCoordinator>(options_.groups)),
      acceptor_(std::make_unique<Acceptor>(
          [this](std::unique_ptr<net::Stream> stream, Event& draining) -> Task<> {
            broker_->metrics.connection_opened();
            const Defer closed([this] { broker_->metrics.connection_closed(); });
            Connection connection(*broker_, std::move(stream));
            co_await connection.run(draining);
          },
          options_.max_connections, options_.tls)) {}

Server::~Server() = default;

Task<std::unique_ptr<Server>> Server::open(ServerOptions options) {
  auto lock = co_await blocking([directory = options.data_directory]() -> Result<disk::DirectoryLock> {
    disk::PosixDisk disk;
    if (auto made = disk.create_directories(directory); !made) return fail(std::move(made));
    return disk::DirectoryLock::take(directory);
  });
  std::unique_ptr<Server> server(new Server(std::move(lock), std::move(options)));
  co_await server->open_broker();
  server->address_ = co_await server->acceptor_->listen(server->options_.listen);
  co_return std::move(server);
}

Task<> Server::open_broker() {
  const std::string directory = options_.data_directory;
  std::string id = co_await blocking([this, directory] { return cluster_id(disk_, directory); });
  log::LogOptions log_options = options_.log;
  log_options.restored_at = co_await blocking([directory] { return time_of_restore(directory); });
  store_ = co_await log::LogStore::open(disk_, directory + "/log", std::move(log_options));
  telemetry::Metrics& metrics = options_.metrics != nullptr ? *options_.metrics : no_metrics_;
  metrics_ = std::make_unique<BrokerMetrics>(metrics, *store_, *groups_);
  users_ = co_await Users::open(*store_, options_.sasl);
  broker_ = std::make_unique<Broker>(Broker{.store = *store_,
                                            .groups = *groups_,
                                            .options = {.default_partitions = options_.default_partitions,
                                                        .auto_create_topics = options_.auto_create_topics,
                                                        .refuse_topic = options_.refuse_topic,
                                                        .advertise = options_.advertise,
                                                        .topic_defaults = options_.log.defaults},
                                            .cluster_id = std::move(id),
                                            .metrics = *metrics_,
                                            .users = *users_});
}

Task<> Server::set_passwords(std::map<std::string, std::string> passwords) {
  return users_->configure(std::move(passwords));
}

std::string Server::url() const { return address_.to_string(); }

bool Server::has_members(const std::string& group) {
  const GroupState state = groups_->state(group);
  return state != GroupState::kDead && state != GroupState::kEmpty;
}

bool Server::has_topics() const { return store_->counts().topics > 0; }

Task<> Server::run() {
  const auto is_active = [this](const std::string& group) { return has_members(group); };
  const auto has_left = [this](const std::string& group, const std::string& topic) {
    return has_left_topic(groups_->describe(group), topic);
  };
  bool in_order = false;
  Result<> ended = co_await with_scope([&](Scope& scope) -> Task<> {
                     scope.go([&] { return store_->run(is_active, has_left); });
                     scope.go([&] { return groups_->run(); });
                     if (options_.metrics != nullptr) scope.go([&] { return metrics_->follow_groups(store_.get()); });
                     co_await stopped_.wait();
                     in_order = true;
                     scope.cancel();
                   }).result();
  if (!in_order) co_await std::move(ended);
}

Task<> Server::stop(std::chrono::nanoseconds limit) {
  groups_->stop();
  co_await acceptor_->stop(limit);
  stopped_.set();
}

}  // namespace skerry::platform::kafka
