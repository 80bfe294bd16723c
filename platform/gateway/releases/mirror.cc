// SPDX-License-Identifier: Apache-2.0
//
// Sends copies of requests to a second upstream and discards its responses. The client never waits for a copy: a
// streamed body is recorded as it passes, and a copy that would exceed a limit is skipped.
#include "platform/gateway/forwarding/effective_status.h"
#include "platform/gateway/releases/branch.h"
#include "platform/gateway/releases/release_switch.h"
#include "platform/gateway/releases/share.h"
#include "platform/gateway/stage/background_tasks.h"
#include "platform/gateway/transcoding/transcoding.h"
#include "platform/settings/failed_checks.h"
#include "skerry/async/timeout.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {
namespace {

struct MirrorSettings {
  Route upstream;
  double percent = 100;
  std::chrono::milliseconds timeout{5000};
  ByteSize max_body{1 << 20};
  std::uint32_t max_in_flight = 100;

  void declare(Fields& fields) {
    declare_upstream(fields, upstream);
    fields.add("percent", percent, "The share of requests to copy.");
    fields.add("timeout", timeout, "How long a copy may take, including its response body.");
    fields.add("max_body", max_body, "Requests with a larger body are not copied.");
    fields.add("max_in_flight", max_in_flight, "Requests are not copied while this many copies are unfinished.");
  }
  Result<> validate() const {
    FailedChecks failed;
    if (timeout.count() == 0) failed.refuse("timeout", "expected at least 1ms");
    if (max_in_flight == 0) failed.refuse("max_in_flight", "expected at least 1");
    failed.check(check_percent("percent", percent));
    return failed.result();
  }
};

struct MirrorKeys {
  std::optional<MirrorSettings> mirror;

  void declare(Fields& fields) {
    fields.add("mirror", mirror,
               "Copies requests to another upstream and ignores its responses. Copies include credentials and writes. "
               "WebSockets are not copied.");
  }
};

/// One route's unfinished copies. They are cancelled when the mirror is removed or the gateway stops.
struct MirrorTasks final : BackgroundTasks {
  std::atomic<std::uint32_t> in_flight = 0;
};

struct MirrorTarget {
  const MirrorSettings* settings = nullptr;
  std::unique_ptr<const Branch> branch;
  std::shared_ptr<MirrorTasks> tasks;
  telemetry::Counter succeeded;
  telemetry::Counter failed;
  telemetry::Counter skipped;
};

/// Holds one of the `max_in_flight` places, and counts its outcome when it ends.
struct MirrorCopy {
  explicit MirrorCopy(const MirrorTarget& to)
      : target(to), outcome(to.skipped), has_place(to.tasks->in_flight++ < to.settings->max_in_flight) {}
  ~MirrorCopy() {
    --target.tasks->in_flight;
    outcome.increment();
  }
  MirrorCopy(const MirrorCopy&) = delete;
  MirrorCopy& operator=(const MirrorCopy&) = delete;

  const MirrorTarget& target;
  telemetry::Counter outcome;
  const bool has_place;
  /// Keeps `target` alive.
  std::shared_ptr<RequestContext> context;
};

Task<> exchange_copy(std::unique_ptr<MirrorCopy> copy) {
  copy->outcome = copy->target.failed;
  http::Response response = co_await copy->target.branch->send(copy->context.get());
  // Reading to the end keeps the connection reusable.
  std::optional<std::string> chunk = co_await response.body.read();
  while (chunk) chunk = co_await response.body.read();
  if (effective_status(response, copy->context->is_grpc) < 500) copy->outcome = copy->target.succeeded;
}

void start_copy(std::unique_ptr<MirrorCopy> copy, std::string body, const http::Headers& trailers) {
  copy->context->request.body = http::Body(std::move(body), trailers);
  const MirrorTarget& target = copy->target;
  const std::shared_ptr<MirrorTasks> tasks = target.tasks;
  tasks->start("gateway mirror", with_timeout(target.settings->timeout, exchange_copy(std::move(copy))));
}

class MirroredBody final : public http::BodyReader {
 public:
  MirroredBody(http::Body source, std::unique_ptr<MirrorCopy> copy)
      : source_(std::move(source)), copy_(std::move(copy)) {}

  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await source_.read();
    if (!copy_) co_return std::move(chunk);
    if (chunk) recorded_.append(*chunk);
    if (recorded_.size() > copy_->target.settings->max_body.value) {
      copy_.reset();
      std::string().swap(recorded_);
    } else if (!chunk) {
      start_copy(std::move(copy_), std::move(recorded_), source_.trailers());
    }
    co_return std::move(chunk);
  }
  http::Headers& trailers() override { return trailers_ = source_.trailers(); }
  void lift_limits() override { source_.lift_limits(); }
  void set_kept_bytes(std::size_t bytes) override { source_.set_kept_bytes(bytes); }

 private:
  http::Body source_;
  std::unique_ptr<MirrorCopy> copy_;
  std::string recorded_;
  http::Headers trailers_;
};

class MirrorStage final : public Stage {
 public:
  MirrorStage(MirrorTarget target, std::shared_ptr<ReleaseSwitch> release)
      : target_(std::move(target)), switch_(std::move(release)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (switch_->is_on() && draws(target_.settings->percent)) copy_request(*context);
    return next(context);
  }

 private:
  void copy_request(RequestContext& context) const {
    http::Body& body = context.request.body;
    const std::optional<std::uint64_t> size = body.size();
    auto copy = std::make_unique<MirrorCopy>(target_);
    if (!copy->has_place || size > target_.settings->max_body.value || context.request.headers.contains("upgrade"))
      return;
    copy->context = context.fork();
    if (body.is_complete()) return start_copy(std::move(copy), body.bytes(), body.trailers());
    body = http::Body(std::make_unique<MirroredBody>(std::move(body), std::move(copy)), size);
  }

  const MirrorTarget target_;
  const std::shared_ptr<ReleaseSwitch> switch_;
};

Result<StagePtr> make_mirror_stage(Setup& setup, const Route& route) {
  const std::optional<MirrorSettings>& settings = route.settings.get<MirrorKeys>().mirror;
  if (!settings) return nullptr;
  // Copies stay out of the route's cache, retries and breakers. A mirror without HTTP/2 gets JSON unconverted.
  Route plain = route;
  plain.settings =
      settings->upstream.protocol == http::Protocol::kHttp1 ? Sections() : transcoding_settings_of(route.settings);
  plain.id += " mirror";
  Result<std::unique_ptr<const Branch>> branch = Branch::make(setup, std::move(plain), settings->upstream);
  if (!branch) return fail(std::move(branch).error().annotate("mirror"));
  const telemetry::CounterFamily copies = setup.metrics().counters(
      "gateway_mirrored_requests_total", "Copies of requests, by outcome", {"route", "outcome"});
  MirrorTarget target{.settings = &*settings,
                      .branch = *std::move(branch),
                      .tasks = setup.component<MirrorTasks>(route.id, [] { return std::make_shared<MirrorTasks>(); }),
                      .succeeded = copies.with({route.name, "ok"}),
                      .failed = copies.with({route.name, "failed"}),
                      .skipped = copies.with({route.name, "skipped"})};
  return std::make_shared<MirrorStage>(std::move(target), ReleaseSwitch::of(setup, "mirror", route));
}

}  // namespace

Feature mirror_feature() { return {.route_settings = section<MirrorKeys>, .route_stage = make_mirror_stage}; }

}  // namespace skerry::platform::gateway
