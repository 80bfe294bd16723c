// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/call.h"

#include "skerry/async/panic.h"

namespace skerry::grpc {

namespace internal {
namespace {

class CallWithOptions final : public TaskCall {
 public:
  CallWithOptions(CallOptions options, std::shared_ptr<const void> outer)
      : options_(std::move(options)), outer_(std::move(outer)) {}
  ServerCall* server() const override {
    const auto* outer = static_cast<const TaskCall*>(outer_.get());
    return outer != nullptr ? outer->server() : nullptr;
  }
  const CallOptions* client() const override { return &options_; }

 private:
  CallOptions options_;
  std::shared_ptr<const void> outer_;
};

CallOptions merged(const CallOptions& outer, const CallOptions& inner) {
  CallOptions options = outer;
  options.metadata.append(inner.metadata);
  if (inner.wait_for_ready) options.wait_for_ready = inner.wait_for_ready;
  if (inner.compression != Compression::kIdentity) options.compression = inner.compression;
  if (inner.received != nullptr) options.received = inner.received;
  return options;
}

}  // namespace

const TaskCall* current_call() {
  return static_cast<const TaskCall*>(skerry::internal::current_values().find(skerry::internal::ValueKind::kCall));
}

std::shared_ptr<const TaskCall> call_with_options(CallOptions options) {
  const TaskCall* call = current_call();
  if (call != nullptr && call->client() != nullptr) options = merged(*call->client(), options);
  return std::make_shared<CallWithOptions>(
      std::move(options), skerry::internal::current_values().share(skerry::internal::ValueKind::kCall));
}

}  // namespace internal

const Metadata& ServerCall::metadata() const {
  if (!metadata_) metadata_.emplace(received_metadata());
  return *metadata_;
}

Result<> ServerCall::add_header(std::string_view key, std::string value) {
  if (headers_sent_)
    return fail(
        Error::failed_precondition("the response headers were already sent; add headers before the first message"));
  Metadata added;
  added.add(key, std::move(value));
  if (auto checked = check_metadata(added); !checked) return checked;
  headers_.append(added);
  return {};
}

Result<> ServerCall::add_trailer(std::string_view key, std::string value) {
  Metadata added;
  added.add(key, std::move(value));
  if (auto checked = check_metadata(added); !checked) return checked;
  trailers_.append(added);
  return {};
}

ServerCall* find_call() {
  const internal::TaskCall* call = internal::current_call();
  return call != nullptr ? call->server() : nullptr;
}

ServerCall& call() {
  ServerCall* found = find_call();
  if (found == nullptr) panic("grpc::call() used outside of a call; use grpc::find_call() if there may be none");
  return *found;
}

}  // namespace skerry::grpc
