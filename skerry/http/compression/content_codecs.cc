// SPDX-License-Identifier: Apache-2.0
//
// The three libraries behind one form.
#include <brotli/decode.h>
#include <brotli/encode.h>
#include <zlib.h>
#include <zstd.h>

#include "skerry/base/check.h"
#include "skerry/http/compression/content_coding.h"

namespace skerry::http::internal {
namespace {

// Levels for answers that are made while somebody waits: most of what there is to gain for little time.
constexpr int kGzipLevel = 4;
constexpr int kZstdLevel = 3;
constexpr int kBrotliQuality = 4;

constexpr int kGzipWindow = 15 + 16;  // the largest window, in the gzip format
constexpr int kGzipMemoryLevel = 8;
constexpr int kMaxZstdWindowLog = 23;  // 8 MB: RFC 9659

constexpr std::size_t kOutputStepBytes = 16 * 1024;

Error malformed(ContentCoding coding) {
  return Error::invalid_argument("the body is not valid {} data", coding_name(coding));
}

/// Calls `produce(begin, size)`, which gives how much it wrote and whether there is more, until there is none.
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
  GzipEncoder() {
    const int opened =
        deflateInit2(&stream_, kGzipLevel, Z_DEFLATED, kGzipWindow, kGzipMemoryLevel, Z_DEFAULT_STRATEGY);
    SKERRY_CHECK(opened == Z_OK, "zlib has no memory");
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
  GzipDecoder() { SKERRY_CHECK(inflateInit2(&stream_, kGzipWindow) == Z_OK, "zlib has no memory"); }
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
    SKERRY_CHECK(context_ != nullptr, "zstd has no memory");
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kZstdLevel);
  }

  void write(std::string_view data, Then then, std::string& out) override {
    const ZSTD_EndDirective end = then == Then::kFinish  ? ZSTD_e_end
                                  : then == Then::kFlush ? ZSTD_e_flush
                                                         : ZSTD_e_continue;
    ZSTD_inBuffer input{data.data(), data.size(), 0};
    append_all(out, [&](char* to, std::size_t size, bool& more) {
      ZSTD_outBuffer output{to, size, 0};
      const std::size_t left = ZSTD_compressStream2(context_.get(), &output, &input, end);
      SKERRY_CHECK(ZSTD_isError(left) == 0, "zstd refuses to compress");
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
    SKERRY_CHECK(context_ != nullptr, "zstd has no memory");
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
    SKERRY_CHECK(state_ != nullptr, "brotli has no memory");
    BrotliEncoderSetParameter(state_.get(), BROTLI_PARAM_QUALITY, kBrotliQuality);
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
      SKERRY_CHECK(fine, "brotli refuses to compress");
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
  BrotliDecoder() { SKERRY_CHECK(state_ != nullptr, "brotli has no memory"); }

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

}  // namespace

std::unique_ptr<Encoder> make_encoder(ContentCoding coding) {
  switch (coding) {
    case ContentCoding::kBrotli:
      return std::make_unique<BrotliEncoder>();
    case ContentCoding::kZstd:
      return std::make_unique<ZstdEncoder>();
    case ContentCoding::kGzip:
      break;
  }
  return std::make_unique<GzipEncoder>();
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

}  // namespace skerry::http::internal
