// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/response_reader.h"
#include "skerry/http/client/send.h"
#include "skerry/http/internal/content_coding.h"

namespace skerry::http::internal {
namespace {

/// A decompressed response body. Invalid compressed data is the server's fault, not the caller's.
class RestoringReader final : public ResponseReader {
 public:
  explicit RestoringReader(Body decoded) : body_(std::move(decoded)) {}

  Task<std::optional<std::string>> read() override {
    Result<std::optional<std::string>> chunk = co_await body_.read().result();
    if (!chunk && chunk.error().code() == Code::kInvalidArgument) {
      co_return Error::unavailable("the server's response is malformed").caused_by(std::move(chunk).error());
    }
    if (!chunk && chunk.error().code() == Code::kResourceExhausted)
      co_return std::move(chunk).error().as_server_fault();
    if (chunk && !*chunk) trailers_ = body_.take_trailers();
    co_return co_await std::move(chunk);
  }
  Headers& trailers() override { return trailers_; }

 private:
  Body body_;
  Headers trailers_;
};

}  // namespace

bool ask_for_compression(RequestHead& request) {
  // A range of a compressed body cannot be decompressed, and HEAD describes the body that GET would return.
  if (request.method == "HEAD" || request.headers.contains("range")) return false;
  if (request.headers.contains("accept-encoding")) return false;
  request.headers.add_validated("accept-encoding", kAllCodings);
  return true;
}

void restore_compressed(Response& response, std::uint64_t bytes_max) {
  const std::optional<std::string_view> name = response.headers.get("content-encoding");
  const std::optional<ContentCoding> coding = name ? coding_from_name(*name) : std::nullopt;
  if (!coding || response.body.size() == 0) return;
  response.headers.remove("content-encoding");
  response.headers.remove("content-length");
  response.body = Body(std::make_unique<RestoringReader>(decoded(std::move(response.body), *coding, bytes_max)));
}

}  // namespace skerry::http::internal
