// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/services.h"
#include "platform/etcd/api/until_stopped.h"
#include "platform/etcd/engine/watch_session.h"
#include "skerry/async/scope.h"

namespace skerry::platform::etcd {
namespace {

using WatchRequests = grpc::Receiver<etcdserverpb::WatchRequest>;
using WatchResponses = grpc::Sender<etcdserverpb::WatchResponse>;

Task<> send_outputs(Engine& engine, WatchSession& session, WatchResponses& responses) {
  // The IDs are constant; each output carries its own revision.
  const etcdserverpb::ResponseHeader ids = engine.header();
  while (true) {
    const WatchOutput output = co_await session.next();
    for (WatchMessage& message : to_messages(output, kMaxWatchResponseBytes)) {
      *message.response.mutable_header() = ids;
      message.response.mutable_header()->set_revision(output.header_revision);
      co_await responses.send_merged(std::move(message.response), message.events);
    }
  }
}

Task<> take_requests(WatchSession& session, WatchRequests& requests) {
  while (true) {
    co_await session.room();
    std::optional<etcdserverpb::WatchRequest> request = co_await requests.receive();
    if (!request) co_return;
    switch (request->request_union_case()) {
      case etcdserverpb::WatchRequest::kCreateRequest:
        session.create(request->create_request());
        break;
      case etcdserverpb::WatchRequest::kCancelRequest:
        session.cancel(request->cancel_request().watch_id());
        break;
      case etcdserverpb::WatchRequest::kProgressRequest:
        session.request_progress();
        break;
      case etcdserverpb::WatchRequest::REQUEST_UNION_NOT_SET:
        break;  // a kind of request from a newer API: ignored, as etcd does
    }
  }
}

class WatchService final : public etcdserverpb::Watch {
 public:
  explicit WatchService(Engine& engine) : engine_(engine) {}

  Task<> Watch_(WatchRequests requests, WatchResponses responses) override {
    co_await until_stopped(engine_, serve(requests, responses));
  }

 private:
  Task<> serve(WatchRequests& requests, WatchResponses& responses) {
    auto session = engine_.watch();
    co_await with_scope([&](Scope& scope) -> Task<> {
      // As in etcd, a client that half-closes keeps watching until it ends the call.
      scope.go([&] { return take_requests(*session, requests); });
      co_await send_outputs(engine_, *session, responses);
    });
  }

  Engine& engine_;
};

}  // namespace

std::shared_ptr<etcdserverpb::Watch> make_watch_service(Engine& engine) {
  return std::make_shared<WatchService>(engine);
}

}  // namespace skerry::platform::etcd
