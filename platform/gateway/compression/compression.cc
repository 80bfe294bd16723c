// SPDX-License-Identifier: Apache-2.0
//
// Compresses responses with http::compress.
#include <fmt/ranges.h>

#include <algorithm>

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
    fields.add("compression", compression,
               "Compresses text responses with zstd, Brotli or gzip. The `ETag` gets a mark such as `~sk-gzip`, which "
               "the upstream never sees. Do not compress responses that mix a secret with text from the request.");
  }
};

/// Stands between an upstream's entity tag and the coding, inside the quotes.
constexpr std::string_view kCodingMark = "~sk-";

/// Gives these conditions the tags that the upstream knows.
void remove_coding_marks(http::Headers& request, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (!request.contains(name)) continue;
    std::string tags = fmt::format("{}", fmt::join(request.get_all(name), ", "));
    if (!tags.contains(kCodingMark)) continue;
    for (std::size_t at = tags.find(kCodingMark); at != std::string::npos; at = tags.find(kCodingMark, at))
      tags.erase(at, tags.find('"', at) - at);
    (void)request.set(name, tags);
  }
}

Task<http::Response> respond_and_note_tag(RequestContext* context, Next next, std::string* tag) {
  http::Response response = co_await next.respond(context);
  *tag = response.headers.get("etag").value_or("");
  co_return std::move(response);
}

class CompressionStage final : public Stage {
 public:
  explicit CompressionStage(const CompressionSettings& settings)
      : compress_(http::compress_with_limit(settings.min_size.value, settings.max_encoders)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    // gRPC and WebSocket compress their own messages.
    if (context->is_grpc || context->request.headers.contains("upgrade")) return next(context);
    return compress_and_mark(context, next);
  }

 private:
  Task<http::Response> compress_and_mark(RequestContext* context, Next next) const {
    const std::string cached(context->request.headers.get("if-none-match").value_or(""));
    remove_coding_marks(context->request.headers, {"if-none-match"});
    std::string tag;
    http::Response response = co_await run_middleware(&compress_, context, respond_and_note_tag(context, next, &tag));
    if (tag.size() < 2 || !tag.starts_with('"') || !tag.ends_with('"')) co_return std::move(response);
    const std::string start = tag.substr(0, tag.size() - 1).append(kCodingMark);
    if (response.headers.get("etag") != tag) {
      const std::string_view coding = response.headers.get("content-encoding").value_or("");
      (void)response.headers.set("etag", fmt::format("{}{}\"", start, coding));
    } else if (const std::size_t at = cached.find(start); response.status == 304 && at != std::string::npos) {
      // A 304 names the copy that the client has.
      (void)response.headers.set("etag", cached.substr(at, cached.find('"', at + 1) - at) + '"');
      if (!response.headers.contains("vary")) response.headers.add_validated("vary", "accept-encoding");
    }
    co_return std::move(response);
  }

  const http::Middleware compress_;
};

/// A write may take another route than the read that gave it its tag. `If` is WebDAV's.
class UnmarkingStage final : public Stage {
 public:
  Task<http::Response> handle(RequestContext* context, Next next) const override {
    remove_coding_marks(context->request.headers, {"if-match", "if"});
    return next(context);
  }
};

Result<StagePtr> make_unmarking_stage(Setup& setup) {
  const auto compresses = [](const Route& route) {
    return route.settings.get<CompressionKeys>().compression.has_value();
  };
  if (std::ranges::none_of(setup.options().routes, compresses)) return nullptr;
  return std::make_shared<UnmarkingStage>();
}

Result<StagePtr> make_compression_stage(Setup&, const Route& route) {
  const std::optional<CompressionSettings>& compression = route.settings.get<CompressionKeys>().compression;
  if (!compression) return nullptr;
  return std::make_shared<CompressionStage>(*compression);
}

}  // namespace

Feature compression_feature() {
  return {.route_settings = section<CompressionKeys>,
          .gateway_stage = make_unmarking_stage,
          .route_stage = make_compression_stage};
}

}  // namespace skerry::platform::gateway
