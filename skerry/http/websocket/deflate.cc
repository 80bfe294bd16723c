// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket/deflate.h"

#include <zlib.h>

#include <algorithm>
#include <charconv>

#include "skerry/base/check.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kExtension = "permessage-deflate";
constexpr std::string_view kServerKeepsNone = "server_no_context_takeover";
constexpr std::string_view kClientKeepsNone = "client_no_context_takeover";
constexpr std::string_view kServerWindow = "server_max_window_bits";
constexpr std::string_view kClientWindow = "client_max_window_bits";

/// The largest window. Negating it selects raw deflate, without zlib's header and checksum.
constexpr int kWindowBits = 15;
constexpr int kMemoryLevel = 8;
constexpr int kLevel = 4;
constexpr std::size_t kStepBytes = 16 * 1024;
/// The flush marker, which is not sent (RFC 7692 section 7.2.1).
constexpr std::string_view kFlushEnd("\x00\x00\xff\xff", 4);

/// Takes the next member off the front of a list.
std::string_view take_member(std::string_view& list, char separator) {
  const std::size_t end = std::min(list.find(separator), list.size());
  const std::string_view member = trim(list.substr(0, end));
  list.remove_prefix(std::min(end + 1, list.size()));
  return member;
}

std::optional<int> window_bits(std::string_view text) {
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"') text = text.substr(1, text.size() - 2);
  int bits = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), bits);
  if (problem != std::errc() || end != text.data() + text.size() || bits < 8 || bits > kWindowBits) return std::nullopt;
  return bits;
}

enum class From : std::uint8_t { kServer, kClient };

/// Returns nullopt for other extensions, and for unknown, invalid, duplicate or unsupported parameters.
std::optional<DeflateTerms> read_terms(std::string_view extension, From from) {
  if (take_member(extension, ';') != kExtension) return std::nullopt;
  DeflateTerms terms;
  std::vector<std::string_view> seen;
  while (!extension.empty()) {
    std::string_view value = take_member(extension, ';');
    const bool has_value = value.find('=') != std::string_view::npos;
    const std::string_view name = take_member(value, '=');
    if (std::ranges::find(seen, name) != seen.end()) return std::nullopt;
    seen.push_back(name);
    const std::optional<int> bits = window_bits(value);
    if (name == kServerKeepsNone && !has_value) {
      terms.server_keeps_context = false;
    } else if (name == kClientKeepsNone && !has_value) {
      terms.client_keeps_context = false;
    } else if (name == kServerWindow && from == From::kServer && bits) {
      // Decline a client's request to limit our window: all of the worker's connections use the largest one. Any window
      // that a server announces fits within it.
    } else if (name != kClientWindow || from == From::kServer || (has_value && !bits)) {
      return std::nullopt;
    }
  }
  return terms;
}

Bytef* zlib_bytes(std::string_view data) {
  // zlib takes its input through a pointer to non-const bytes and never writes to it.
  return const_cast<Bytef*>(reinterpret_cast<const Bytef*>(data.data()));
}

}  // namespace

std::string deflate_offer(WebSocketCompression compression) {
  if (compression == WebSocketCompression::kAcrossMessages) return std::string(kExtension);
  return deflate_answer({.server_keeps_context = false, .client_keeps_context = false});
}

std::string deflate_answer(const DeflateTerms& terms) {
  std::string answer(kExtension);
  if (!terms.server_keeps_context) answer.append("; ").append(kServerKeepsNone);
  if (!terms.client_keeps_context) answer.append("; ").append(kClientKeepsNone);
  return answer;
}

std::optional<DeflateTerms> choose_deflate(std::string_view offers, WebSocketCompression compression) {
  if (compression == WebSocketCompression::kOff) return std::nullopt;
  while (!offers.empty()) {
    const std::optional<DeflateTerms> terms = read_terms(take_member(offers, ','), From::kClient);
    if (!terms) continue;
    if (compression == WebSocketCompression::kAcrossMessages) return terms;
    return DeflateTerms{.server_keeps_context = false, .client_keeps_context = false};
  }
  return std::nullopt;
}

Result<DeflateTerms> read_deflate_answer(std::string_view answer) {
  if (const std::optional<DeflateTerms> terms = read_terms(answer, From::kServer)) return *terms;
  return fail(Error::invalid_argument("the server chose extensions that were not offered: {}", answer));
}

struct ZlibStream {
  enum class Direction : std::uint8_t { kDeflate, kInflate };
  explicit ZlibStream(Direction towards) : direction(towards) {
    const int made = direction == Direction::kDeflate
                         ? deflateInit2(&stream, kLevel, Z_DEFLATED, -kWindowBits, kMemoryLevel, Z_DEFAULT_STRATEGY)
                         : inflateInit2(&stream, -kWindowBits);
    SKERRY_CHECK(made == Z_OK, "zlib is out of memory");
  }
  ~ZlibStream() {
    if (direction == Direction::kDeflate) {
      deflateEnd(&stream);
    } else {
      inflateEnd(&stream);
    }
  }
  ZlibStream(const ZlibStream&) = delete;
  ZlibStream& operator=(const ZlibStream&) = delete;

  void give(std::string_view input) {
    stream.next_in = zlib_bytes(input);
    stream.avail_in = static_cast<uInt>(input.size());
  }
  /// Calls zlib once, appending up to `size` bytes to the output.
  int append(std::string& output, std::size_t size) {
    int status = Z_OK;
    const std::size_t before = output.size();
    output.resize_and_overwrite(before + size, [&](char* to, std::size_t) {
      stream.next_out = reinterpret_cast<Bytef*>(to + before);
      stream.avail_out = static_cast<uInt>(size);
      status = direction == Direction::kDeflate ? ::deflate(&stream, Z_SYNC_FLUSH) : ::inflate(&stream, Z_SYNC_FLUSH);
      return before + size - stream.avail_out;
    });
    return status;
  }

  const Direction direction;
  z_stream stream{};
};

MessageDeflater::MessageDeflater(bool keeps_context)
    : own_(keeps_context ? std::make_unique<ZlibStream>(ZlibStream::Direction::kDeflate) : nullptr) {}
MessageDeflater::~MessageDeflater() = default;

void MessageDeflater::deflate(std::string_view message, std::string& output) {
  ZlibStream* zlib = own_.get();
  if (zlib == nullptr) {
    thread_local const auto shared = std::make_unique<ZlibStream>(ZlibStream::Direction::kDeflate);
    zlib = shared.get();
    deflateReset(&zlib->stream);
  }
  zlib->give(message);
  do {
    zlib->append(output, kStepBytes);
  } while (zlib->stream.avail_out == 0);
  SKERRY_CHECK(output.ends_with(kFlushEnd), "flushed deflate data must end in 00 00 ff ff (RFC 7692)");
  output.resize(output.size() - kFlushEnd.size());
}

MessageInflater::MessageInflater(bool keeps_context)
    : own_(keeps_context ? std::make_unique<ZlibStream>(ZlibStream::Direction::kInflate) : nullptr) {}
MessageInflater::~MessageInflater() = default;

MessageInflater::Outcome MessageInflater::inflate(std::string_view payload, std::string& output,
                                                  std::size_t max_bytes) {
  ZlibStream* zlib = own_.get();
  if (zlib == nullptr) {
    thread_local const auto shared = std::make_unique<ZlibStream>(ZlibStream::Direction::kInflate);
    zlib = shared.get();
    inflateReset(&zlib->stream);
  }
  for (const std::string_view part : {payload, kFlushEnd}) {
    zlib->give(part);
    do {
      const int status = zlib->append(output, kStepBytes);
      if (output.size() > max_bytes) return Outcome::kTooLarge;
      // The sender may use a final block instead of a flush, and then adds a byte (RFC 7692 section 7.2.3.4).
      if (status == Z_STREAM_END && zlib->stream.avail_in <= 1) {
        inflateReset(&zlib->stream);
      } else if (status != Z_OK && status != Z_BUF_ERROR) {
        return Outcome::kMalformed;
      }
    } while (zlib->stream.avail_in > 0 || zlib->stream.avail_out == 0);
  }
  return Outcome::kDone;
}

}  // namespace skerry::http::internal
