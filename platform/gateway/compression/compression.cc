// SPDX-License-Identifier: Apache-2.0
//
// Compresses responses with http::compress.
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/stage/run_middleware.h"
#include "skerry/http/compress.h"

namespace skerry::platform::gateway {
namespace {

struct CompressionSettings {
  ByteSize min_size{http::kMinCompressedBytes};
  std::uint32_t max_encoders = http::kDefaultMaxEncoders;

  void declare(Fields& fields) {
    fields.add("min_size", min_size, "Smaller responses are sent as they are.");
    fields.add("max_encoders", max_encoders,
               "While all routes have this many 3 MB encoders, further responses get a small gzip encoder.");
  }
};

struct CompressionKeys {
  std::optional<CompressionSettings> compression;

  void declare(Fields& fields) {
    fields.add("compression", compression, "Compresses text responses with zstd, Brotli or gzip.");
  }
};

class CompressionStage final : public Stage {
 public:
  explicit CompressionStage(const CompressionSettings& settings)
      : compress_(http::compress_with_limit(settings.min_size.value, settings.max_encoders)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    // gRPC and WebSocket compress their own messages.
    if (context->is_grpc || context->request.headers.contains("upgrade")) return next(context);
    return run_middleware(&compress_, context, next.respond(context));
  }

 private:
  const http::Middleware compress_;
};

Result<StagePtr> make_compression_stage(Setup&, const Route& route) {
  const std::optional<CompressionSettings>& compression = route.settings.get<CompressionKeys>().compression;
  if (!compression) return nullptr;
  return std::make_shared<CompressionStage>(*compression);
}

}  // namespace

Feature compression_feature() {
  return {.route_settings = section<CompressionKeys>, .route_stage = make_compression_stage};
}

}  // namespace skerry::platform::gateway
