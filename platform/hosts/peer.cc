// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/peer.h"

#include <utility>

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/response_error.h"

namespace skerry::platform::hosts {
namespace {

// Within the time that the dashboard gives a group.
constexpr std::chrono::seconds kReportTimeout{3};
constexpr std::chrono::seconds kCopyTimeout{10};
constexpr std::chrono::minutes kMissedMemory{10};
constexpr std::chrono::seconds kLastingFailure{15};
constexpr std::size_t kBytesPerCopy = 256;

std::size_t size_of(const collector::ExportCopy& copy) { return copy.body.size() + kBytesPerCopy; }

}  // namespace

void Peer::add(std::shared_ptr<const collector::ExportCopy> copy) {
  const std::lock_guard lock(mutex_);
  waiting_bytes_ += size_of(*copy);
  waiting_.push_back(std::move(copy));
  while (waiting_bytes_ > kMaxWaitingCopyBytes) {
    waiting_bytes_ -= size_of(*waiting_.front());
    waiting_.pop_front();
    count_missed();
  }
}

void Peer::count_missed() {
  ++missed_;
  missed_at_ = steady_now();
}

std::uint64_t Peer::missed() {
  const std::lock_guard lock(mutex_);
  if (steady_now() - missed_at_ > kMissedMemory) missed_ = 0;
  return missed_;
}

Task<std::string> Peer::call(std::string url, std::string method, std::string body, bool is_json) {
  http::Request request = co_await http::request_to(std::move(method), url, http::Body(std::move(body)));
  co_await request.headers.set("authorization", "Bearer " + token_);
  co_await request.headers.set("content-type", is_json ? "application/json" : "application/x-protobuf");
  http::Response response = co_await client_.send(std::move(request));
  if (response.status == 401)
    co_await Error::unauthenticated("it has another SKERRY_SERVICE_TOKEN; give all hosts the same");
  response = co_await http::error_for_status(std::move(response));
  co_return co_await response.body.read_all(kMaxPeerBodyBytes);
}

Task<> Peer::send(KnownHost host, const collector::Collector* collector) {
  const Mutex::Guard guard = co_await sending_.lock();
  Result<> sent = co_await send_states(host, collector).result();
  Result<> copied = co_await send_copies(host.record.url + kPeerPrefix).result();
  const bool is_back = std::exchange(lease_, host.lease) != host.lease;
  if (last_send_ || is_back) failing_since_ = steady_now();
  last_send_ = sent ? std::move(copied) : std::move(sent);
}

std::string Peer::lasting_failure() const {
  return last_send_ || steady_now() - failing_since_ < kLastingFailure ? "" : last_send_.error().message();
}

Task<> Peer::send_states(KnownHost host, const collector::Collector* collector) {
  const std::string base = host.record.url + kPeerPrefix;
  if (const std::pair now(host.lease, collector->silences_revision()); now != told_silences_) {
    (void)co_await with_timeout(kCopyTimeout, call(base + "/silences", "POST", collector->silences()));
    told_silences_ = now;
  }
  if (const std::pair now(host.lease, collector->notified_revision()); now != told_notified_) {
    (void)co_await with_timeout(kCopyTimeout, call(base + "/notified/" + own_name_, "POST", collector->notified()));
    told_notified_ = now;
  }
}

Task<> Peer::send_copies(std::string base) {
  // Only what waits now, so that a steady stream does not hold up the silences.
  std::deque<std::shared_ptr<const collector::ExportCopy>> due;
  {
    const std::lock_guard lock(mutex_);
    due = waiting_;
  }
  for (const auto& copy : due) {
    Result<std::string> sent =
        co_await with_timeout(kCopyTimeout, call(base + copy->path, "POST", copy->body, copy->is_json)).result();
    const bool is_refused =
        !sent && (sent.error().code() == Code::kInvalidArgument || sent.error().code() == Code::kResourceExhausted);
    if (!sent && !is_refused) co_await std::move(sent).error();
    const std::lock_guard lock(mutex_);
    if (is_refused) count_missed();
    if (waiting_.empty() || waiting_.front() != copy) continue;
    waiting_bytes_ -= size_of(*copy);
    waiting_.pop_front();
  }
}

Task<HostReport> Peer::report(std::string url) {
  const std::string text = co_await with_timeout(kReportTimeout, call(url + kPeerPrefix + "/report", "GET"));
  co_return co_await parse_json<HostReport>(text, {.bytes_max = kMaxPeerBodyBytes});
}

Task<> Peer::ping(std::string url) { (void)co_await with_timeout(kReportTimeout, call(url + "/health", "GET")); }

}  // namespace skerry::platform::hosts
