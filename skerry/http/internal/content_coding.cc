// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/content_coding.h"

#include <brotli/decode.h>
#include <brotli/encode.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <array>

#include "skerry/async/sleep.h"
#include "skerry/base/check.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/limit.h"

namespace skerry::http::internal {
namespace {

/// The codings in the order in which they are preferred.
constexpr std::array kPreferred{ContentCoding::kZstd, ContentCoding::kBrotli, ContentCoding::kGzip};

constexpr int kFullWeight = 1000;

/// Parses a weight into thousandths (RFC 9110 section 12.4.2). A malformed weight is 0, meaning not acceptable.
int parse_weight(std::string_view text) {
  if (text.empty() || text.size() > 5 || (text[0] != '0' && text[0] != '1')) return 0;
  if (text.size() > 1 && text[1] != '.') return 0;
  int weight = text[0] == '1' ? kFullWeight : 0;
  int place = kFullWeight / 10;
  for (const char digit : text.substr(std::min<std::size_t>(text.size(), 2))) {
    if (!is_digit(digit)) return 0;
    weight += (digit - '0') * place;
    place /= 10;
  }
  return std::min(weight, kFullWeight);
}

/// One element of Accept-Encoding: "gzip;q=0.5".
struct Member {
  std::string_view name;
  int weight = kFullWeight;
};

Member parse_member(std::string_view text) {
  const std::size_t semicolon = text.find(';');
  Member member{.name = trim(text.substr(0, semicolon))};
  if (semicolon == std::string_view::npos) return member;
  const std::string_view parameter = trim(text.substr(semicolon + 1));
  const bool is_weight = parameter.size() >= 2 && to_lower(parameter[0]) == 'q' && parameter[1] == '=';
  member.weight = is_weight ? parse_weight(parameter.substr(2)) : 0;
  return member;
}

/// The weights in Accept-Encoding.
struct AcceptedCodings {
  explicit AcceptedCodings(const Headers& headers) {
    for (const Headers::Field field : headers) {
      if (field.name != "accept-encoding") continue;
      for (std::string_view list = field.value; !list.empty();) {
        const std::size_t comma = std::min(list.find(','), list.size());
        const Member member = parse_member(list.substr(0, comma));
        list.remove_prefix(std::min(comma + 1, list.size()));
        if (member.name == "*") rest = member.weight;
        if (equals_ignoring_case(member.name, "identity")) as_it_is = member.weight;
        if (const auto coding = coding_from_name(member.name))
          weights[static_cast<std::size_t>(*coding)] = member.weight;
      }
    }
  }
  int weight_of(ContentCoding coding) const { return weights[static_cast<std::size_t>(coding)].value_or(rest); }

  std::array<std::optional<int>, kPreferred.size()> weights;
  int rest = 0;
  int as_it_is = 0;
};

// Levels for on-the-fly compression: most of the size reduction for little CPU time.
constexpr int kGzipLevel = 4;
constexpr int kZstdLevel = 3;
constexpr int kBrotliQuality = 4;

constexpr int kGzipWindow = 15 + 16;  // the largest window, in the gzip format
constexpr int kGzipMemoryLevel = 8;
constexpr int kSmallGzipWindow = 12 + 16;
constexpr int kSmallGzipMemoryLevel = 4;
/// 1 MB. An encoder keeps one or two windows for as long as its response is open.
constexpr int kEncoderWindowLog = 20;
constexpr int kMaxZstdWindowLog = 23;  // 8 MB: RFC 9659

constexpr std::size_t kOutputStepBytes = 16 * 1024;

Error malformed(ContentCoding coding) {
  return Error::invalid_argument("the body is not valid {} data", coding_name(coding));
}

/// Calls `produce(begin, size)`, which returns the bytes written and whether there is more, until it is done.
template <class F>
void append_all(std::string& out, F produce) {
  for (bool more = true; more;) {
    const std::size_t before = out.size();
    out.resize(before + kOutputStepBytes);
    const std::size_t written = produce(out.data() + before, kOutputStepBytes, more);
    out.resize(before + written);
  }
}

Bytef* zlib_input(std::string_view data) {
  // zlib takes its input through a pointer to non-const bytes and never writes to it.
  return const_cast<Bytef*>(reinterpret_cast<const Bytef*>(data.data()));
}

class GzipEncoder final : public Encoder {
 public:
  GzipEncoder(int window, int memory_level) {
    const int opened = deflateInit2(&stream_, kGzipLevel, Z_DEFLATED, window, memory_level, Z_DEFAULT_STRATEGY);
    SKERRY_CHECK(opened == Z_OK, "zlib is out of memory");
  }
  ~GzipEncoder() override { deflateEnd(&stream_); }

  void write(std::string_view data, Then then, std::string& out) override {
    const int flush = then == Then::kFinish ? Z_FINISH : then == Then::kFlush ? Z_SYNC_FLUSH : Z_NO_FLUSH;
    stream_.next_in = zlib_input(data);
    stream_.avail_in = static_cast<uInt>(data.size());
    append_all(out, [&](char* to, std::size_t size, bool& more) {
      stream_.next_out = reinterpret_cast<Bytef*>(to);
      stream_.avail_out = static_cast<uInt>(size);
      deflate(&stream_, flush);
      more = stream_.avail_out == 0;
      return size - stream_.avail_out;
    });
  }

 private:
  z_stream stream_{};
};

class GzipDecoder final : public Decoder {
 public:
  GzipDecoder() { SKERRY_CHECK(inflateInit2(&stream_, kGzipWindow) == Z_OK, "zlib is out of memory"); }
  ~GzipDecoder() override { inflateEnd(&stream_); }

  Result<> step(std::string_view& input, std::string& out) override {
    if (complete_) {
      if (input.empty()) return {};
      // There may be several members in a row (RFC 1952 section 2.2).
      inflateReset(&stream_);
      complete_ = false;
    }
    const std::size_t before = out.size();
    out.resize(before + kStepBytes);
    stream_.next_in = zlib_input(input);
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(out.data() + before);
    stream_.avail_out = kStepBytes;
    const int status = inflate(&stream_, Z_NO_FLUSH);
    out.resize(out.size() - stream_.avail_out);
    input.remove_prefix(input.size() - stream_.avail_in);
    complete_ = status == Z_STREAM_END;
    if (status == Z_OK || status == Z_STREAM_END || status == Z_BUF_ERROR) return {};
    return fail(malformed(ContentCoding::kGzip));
  }
  bool is_complete() const override { return complete_; }

 private:
  z_stream stream_{};
  bool complete_ = false;
};

class ZstdEncoder final : public Encoder {
 public:
  ZstdEncoder() {
    SKERRY_CHECK(context_ != nullptr, "zstd is out of memory");
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kZstdLevel);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_windowLog, kEncoderWindowLog);
  }

  void write(std::string_view data, Then then, std::string& out) override {
    const ZSTD_EndDirective end = then == Then::kFinish  ? ZSTD_e_end
                                  : then == Then::kFlush ? ZSTD_e_flush
                                                         : ZSTD_e_continue;
    ZSTD_inBuffer input{data.data(), data.size(), 0};
    append_all(out, [&](char* to, std::size_t size, bool& more) {
      ZSTD_outBuffer output{to, size, 0};
      const std::size_t left = ZSTD_compressStream2(context_.get(), &output, &input, end);
      SKERRY_CHECK(ZSTD_isError(left) == 0, "zstd compression failed");
      more = end == ZSTD_e_continue ? input.pos < input.size : left != 0;
      return output.pos;
    });
  }

 private:
  struct Free {
    void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  };
  std::unique_ptr<ZSTD_CCtx, Free> context_{ZSTD_createCCtx()};
};

class ZstdDecoder final : public Decoder {
 public:
  ZstdDecoder() {
    SKERRY_CHECK(context_ != nullptr, "zstd is out of memory");
    ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kMaxZstdWindowLog);
  }

  Result<> step(std::string_view& input, std::string& out) override {
    const std::size_t before = out.size();
    out.resize(before + kStepBytes);
    ZSTD_inBuffer from{input.data(), input.size(), 0};
    ZSTD_outBuffer to{out.data() + before, kStepBytes, 0};
    const std::size_t left = ZSTD_decompressStream(context_.get(), &to, &from);
    out.resize(before + to.pos);
    if (ZSTD_isError(left) != 0) return fail(malformed(ContentCoding::kZstd));
    if (from.pos > 0 || to.pos > 0) complete_ = left == 0;
    input.remove_prefix(from.pos);
    return {};
  }
  bool is_complete() const override { return complete_; }

 private:
  struct Free {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };
  std::unique_ptr<ZSTD_DCtx, Free> context_{ZSTD_createDCtx()};
  bool complete_ = false;
};

class BrotliEncoder final : public Encoder {
 public:
  BrotliEncoder() {
    SKERRY_CHECK(state_ != nullptr, "brotli is out of memory");
    BrotliEncoderSetParameter(state_.get(), BROTLI_PARAM_QUALITY, kBrotliQuality);
    BrotliEncoderSetParameter(state_.get(), BROTLI_PARAM_LGWIN, kEncoderWindowLog);
  }

  void write(std::string_view data, Then then, std::string& out) override {
    const BrotliEncoderOperation operation = then == Then::kFinish  ? BROTLI_OPERATION_FINISH
                                             : then == Then::kFlush ? BROTLI_OPERATION_FLUSH
                                                                    : BROTLI_OPERATION_PROCESS;
    std::size_t in_size = data.size();
    const auto* in = reinterpret_cast<const std::uint8_t*>(data.data());
    append_all(out, [&](char* to, std::size_t size, bool& more) {
      std::size_t room = size;
      auto* next = reinterpret_cast<std::uint8_t*>(to);
      const bool fine =
          BrotliEncoderCompressStream(state_.get(), operation, &in_size, &in, &room, &next, nullptr) == BROTLI_TRUE;
      SKERRY_CHECK(fine, "brotli compression failed");
      more = in_size > 0 || BrotliEncoderHasMoreOutput(state_.get()) == BROTLI_TRUE;
      return size - room;
    });
  }

 private:
  struct Free {
    void operator()(BrotliEncoderState* state) const { BrotliEncoderDestroyInstance(state); }
  };
  std::unique_ptr<BrotliEncoderState, Free> state_{BrotliEncoderCreateInstance(nullptr, nullptr, nullptr)};
};

class BrotliDecoder final : public Decoder {
 public:
  BrotliDecoder() { SKERRY_CHECK(state_ != nullptr, "brotli is out of memory"); }

  Result<> step(std::string_view& input, std::string& out) override {
    if (is_complete()) {
      if (input.empty()) return {};
      return fail(malformed(ContentCoding::kBrotli));
    }
    const std::size_t before = out.size();
    out.resize(before + kStepBytes);
    std::size_t in_size = input.size();
    const auto* in = reinterpret_cast<const std::uint8_t*>(input.data());
    std::size_t room = kStepBytes;
    auto* next = reinterpret_cast<std::uint8_t*>(out.data() + before);
    const BrotliDecoderResult result =
        BrotliDecoderDecompressStream(state_.get(), &in_size, &in, &room, &next, nullptr);
    out.resize(out.size() - room);
    input.remove_prefix(input.size() - in_size);
    if (result == BROTLI_DECODER_RESULT_ERROR) return fail(malformed(ContentCoding::kBrotli));
    return {};
  }
  bool is_complete() const override { return BrotliDecoderIsFinished(state_.get()) == BROTLI_TRUE; }

 private:
  struct Free {
    void operator()(BrotliDecoderState* state) const { BrotliDecoderDestroyInstance(state); }
  };
  std::unique_ptr<BrotliDecoderState, Free> state_{BrotliDecoderCreateInstance(nullptr, nullptr, nullptr)};
};

/// Decompresses a body as it is read.
class DecodingReader final : public BodyReader {
 public:
  DecodingReader(Body body, ContentCoding coding, std::uint64_t max_bytes)
      : body_(std::move(body)), decoder_(make_decoder(coding)), max_bytes_(max_bytes) {}

  Task<std::optional<std::string>> read() override {
    if (at_ < chunk_.size()) co_await yield();
    while (true) {
      std::string out;
      std::string_view rest = std::string_view(chunk_).substr(at_);
      const std::size_t before = rest.size();
      co_await decoder_->step(rest, out);
      at_ = chunk_.size() - rest.size();
      if (out.size() > max_bytes_ - given_) {
        co_return limit_error("decompress", 413, "the decompressed body is larger than {} bytes", max_bytes_);
      }
      given_ += out.size();
      if (!out.empty()) co_return std::move(out);
      if (!rest.empty() && rest.size() < before) continue;
      std::optional<std::string> next = co_await body_.read();
      if (!next) {
        trailers_ = body_.take_trailers();
        if (!decoder_->is_complete()) co_return Error::invalid_argument("the compressed body is truncated");
        co_return std::nullopt;
      }
      chunk_.erase(0, at_);
      chunk_.append(*next);
      at_ = 0;
    }
  }
  Headers& trailers() override { return trailers_; }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Body body_;
  std::unique_ptr<Decoder> decoder_;
  const std::uint64_t max_bytes_;
  std::uint64_t given_ = 0;
  std::string chunk_;
  std::size_t at_ = 0;
  Headers trailers_;
};

}  // namespace

std::string_view coding_name(ContentCoding coding) {
  switch (coding) {
    case ContentCoding::kBrotli:
      return "br";
    case ContentCoding::kZstd:
      return "zstd";
    case ContentCoding::kGzip:
      break;
  }
  return "gzip";
}

std::optional<ContentCoding> coding_from_name(std::string_view name) {
  if (equals_ignoring_case(name, "x-gzip")) return ContentCoding::kGzip;
  for (const ContentCoding coding : kPreferred) {
    if (equals_ignoring_case(name, coding_name(coding))) return coding;
  }
  return std::nullopt;
}

std::optional<ContentCoding> choose_coding(const Headers& headers) {
  const AcceptedCodings accepted(headers);
  std::optional<ContentCoding> best;
  int best_weight = 0;
  for (const ContentCoding coding : kPreferred) {
    if (accepted.weight_of(coding) <= best_weight) continue;
    best = coding;
    best_weight = accepted.weight_of(coding);
  }
  return best_weight >= accepted.as_it_is ? best : std::nullopt;
}

bool accepts_coding(const Headers& headers, ContentCoding coding) {
  return AcceptedCodings(headers).weight_of(coding) > 0;
}

std::unique_ptr<Encoder> make_encoder(ContentCoding coding) {
  switch (coding) {
    case ContentCoding::kBrotli:
      return std::make_unique<BrotliEncoder>();
    case ContentCoding::kZstd:
      return std::make_unique<ZstdEncoder>();
    case ContentCoding::kGzip:
      break;
  }
  return std::make_unique<GzipEncoder>(kGzipWindow, kGzipMemoryLevel);
}

std::unique_ptr<Encoder> make_small_gzip_encoder() {
  return std::make_unique<GzipEncoder>(kSmallGzipWindow, kSmallGzipMemoryLevel);
}

std::unique_ptr<Decoder> make_decoder(ContentCoding coding) {
  switch (coding) {
    case ContentCoding::kBrotli:
      return std::make_unique<BrotliDecoder>();
    case ContentCoding::kZstd:
      return std::make_unique<ZstdDecoder>();
    case ContentCoding::kGzip:
      break;
  }
  return std::make_unique<GzipDecoder>();
}

Body decoded(Body body, ContentCoding coding, std::uint64_t max_bytes) {
  return Body(std::make_unique<DecodingReader>(std::move(body), coding, max_bytes));
}

}  // namespace skerry::http::internal
