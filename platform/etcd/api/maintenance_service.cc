// SPDX-License-Identifier: Apache-2.0
#include <cctype>

#include "platform/etcd/api/services.h"
#include "platform/etcd/api/until_stopped.h"
#include "platform/etcd/internal/sha256.h"
#include "platform/etcd/protocol/errors.h"
#include "platform/etcd/protocol/version.h"
#include "skerry/async/blocking.h"

namespace skerry::platform::etcd {
namespace {

// Snapshot bytes per message (as in etcd) and bytes generated per step.
constexpr std::size_t kSnapshotBlobBytes = std::size_t{32} << 10;
constexpr std::size_t kSnapshotStepBytes = std::size_t{1} << 20;

// "3.4" or "3.4.1".
bool is_version(std::string_view text) {
  int numbers = 0;
  char last = '.';
  for (const char c : text) {
    const bool is_digit = std::isdigit(static_cast<unsigned char>(c)) != 0;
    if (!is_digit && (c != '.' || last == '.')) return false;
    if (is_digit && last == '.') ++numbers;
    last = c;
  }
  return last != '.' && (numbers == 2 || numbers == 3);
}

class MaintenanceService final : public etcdserverpb::Maintenance {
 public:
  explicit MaintenanceService(Engine& engine) : engine_(engine) {}

  Task<etcdserverpb::AlarmResponse> Alarm(etcdserverpb::AlarmRequest request) override {
    return engine_.alarm(std::move(request));
  }
  Task<etcdserverpb::StatusResponse> Status(etcdserverpb::StatusRequest) override { co_return engine_.status(); }
  Task<etcdserverpb::DefragmentResponse> Defragment(etcdserverpb::DefragmentRequest) override {
    co_await engine_.require_root();
    // No-op: compaction reclaims memory and snapshots reclaim log space.
    co_return etcdserverpb::DefragmentResponse();
  }
  Task<etcdserverpb::HashResponse> Hash(etcdserverpb::HashRequest) override {
    co_await engine_.require_root();
    auto hashed = co_await engine_.hash({});
    etcdserverpb::HashResponse response;
    *response.mutable_header() = hashed.header();
    response.set_hash(hashed.hash());
    co_return std::move(response);
  }
  Task<etcdserverpb::HashKVResponse> HashKV(etcdserverpb::HashKVRequest request) override {
    co_await engine_.require_root();
    co_return co_await engine_.hash(std::move(request));
  }
  Task<etcdserverpb::MoveLeaderResponse> MoveLeader(etcdserverpb::MoveLeaderRequest request) override {
    co_await engine_.require_root();
    etcdserverpb::MoveLeaderResponse response;
    *response.mutable_header() = engine_.header();
    if (request.targetid() != response.header().member_id()) co_await errors::bad_leader_transferee();
    co_return std::move(response);
  }
  Task<etcdserverpb::DowngradeResponse> Downgrade(etcdserverpb::DowngradeRequest request) override {
    co_await engine_.require_root();
    if (request.action() == etcdserverpb::DowngradeRequest::CANCEL) {
      // There is never a downgrade to cancel; etcd does not report that either.
      etcdserverpb::DowngradeResponse response;
      *response.mutable_header() = engine_.header();
      response.set_version(std::string(kEtcdClusterVersion));
      co_return std::move(response);
    }
    if (!is_version(request.version())) co_await errors::wrong_downgrade_version_format();
    // There is no older data format to downgrade to.
    co_return errors::invalid_downgrade_version();
  }
  Task<> Snapshot(etcdserverpb::SnapshotRequest, grpc::Sender<etcdserverpb::SnapshotResponse> responses) override {
    co_await engine_.require_root();
    co_await until_stopped(engine_, send_snapshot(responses));
  }

 private:
  // The file, and its checksum as the last response.
  Task<> send_snapshot(grpc::Sender<etcdserverpb::SnapshotResponse>& responses) {
    const std::unique_ptr<BoltWriter> file = co_await engine_.export_database();
    etcdserverpb::SnapshotResponse response;
    *response.mutable_header() = engine_.header();
    response.set_version(std::string(kEtcdVersion));
    std::uint64_t remaining = file->size_bytes();
    Sha256 sum;
    std::string pages;
    while (remaining > 0) {
      pages.clear();
      co_await blocking([&] {
        while (pages.size() < kSnapshotStepBytes && file->next(pages)) {
        }
        sum.add(pages);
      });
      for (std::size_t at = 0; at < pages.size(); at += kSnapshotBlobBytes) {
        response.set_blob(pages.substr(at, kSnapshotBlobBytes));
        remaining -= response.blob().size();
        response.set_remaining_bytes(remaining);
        co_await responses.send(response);
      }
    }
    response.set_blob(sum.finish());
    co_await responses.send(std::move(response));
  }

  Engine& engine_;
};

}  // namespace

std::shared_ptr<etcdserverpb::Maintenance> make_maintenance_service(Engine& engine) {
  return std::make_shared<MaintenanceService>(engine);
}

}  // namespace skerry::platform::etcd
