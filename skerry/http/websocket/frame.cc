// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket/frame.h"

#include <openssl/rand.h>

#include <bit>
#include <cstring>
#include <vector>

#include "skerry/base/check.h"

namespace skerry::http::internal {
namespace {

/// Lengths up to 125 fit in the second byte; these values signal a 2- or 8-byte extended length.
constexpr unsigned kSizeInTwoBytes = 126;
constexpr unsigned kSizeInEightBytes = 127;

void append_big_endian(std::string& output, std::uint64_t value, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) output.push_back(static_cast<char>(value >> shift & 0xff));
}

/// The bytes that may follow a lead byte: how many, and the bounds of the first (RFC 3629 section 4).
struct Sequence {
  int more = 0;
  unsigned char least = 0x80;
  unsigned char most = 0xbf;
};

Sequence sequence_of(unsigned char lead) {
  if (lead >= 0xc2 && lead <= 0xdf) return {.more = 1};
  if (lead == 0xe0) return {.more = 2, .least = 0xa0};
  if (lead == 0xed) return {.more = 2, .most = 0x9f};
  if (lead > 0xe0 && lead <= 0xef) return {.more = 2};
  if (lead == 0xf0) return {.more = 3, .least = 0x90};
  if (lead > 0xf0 && lead <= 0xf3) return {.more = 3};
  if (lead == 0xf4) return {.more = 3, .most = 0x8f};
  return {};
}

}  // namespace

void apply_mask(std::span<char> bytes, const MaskingKey& key, std::size_t position) {
  std::array<char, sizeof(std::uint64_t)> repeated{};
  for (std::size_t i = 0; i < repeated.size(); ++i) repeated[i] = key[(position + i) % key.size()];
  const auto mask = std::bit_cast<std::uint64_t>(repeated);
  std::size_t at = 0;
  for (; at + sizeof(mask) <= bytes.size(); at += sizeof(mask)) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data() + at, sizeof(word));
    word ^= mask;
    std::memcpy(bytes.data() + at, &word, sizeof(word));
  }
  for (std::size_t i = 0; at < bytes.size(); ++at, ++i) bytes[at] = static_cast<char>(bytes[at] ^ repeated[i]);
}

MaskingKey random_masking_key() {
  // Keys are generated in batches.
  constexpr std::size_t kKeys = 256;
  thread_local std::vector<MaskingKey> keys(kKeys);
  thread_local std::size_t left = 0;
  if (left == 0) {
    SKERRY_CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(keys.data()), kKeys * sizeof(MaskingKey)) == 1,
                 "the random number generator failed");
    left = kKeys;
  }
  return keys[--left];
}

void write_frame(std::string& output, const WebSocketFrame& frame, const std::optional<MaskingKey>& key) {
  const unsigned first =
      static_cast<unsigned>(frame.opcode) | (frame.is_last ? kLastBit : 0) | (frame.is_compressed ? kCompressedBit : 0);
  output.push_back(static_cast<char>(first));
  const unsigned mask_bit = key ? kMaskBit : 0;
  const std::size_t size = frame.payload.size();
  if (size <= kMaxControlBytes) {
    output.push_back(static_cast<char>(mask_bit | size));
  } else if (size <= 0xffff) {
    output.push_back(static_cast<char>(mask_bit | kSizeInTwoBytes));
    append_big_endian(output, size, 2);
  } else {
    output.push_back(static_cast<char>(mask_bit | kSizeInEightBytes));
    append_big_endian(output, size, 8);
  }
  if (key) output.append(key->data(), key->size());
  const std::size_t begin = output.size();
  output.append(frame.payload);
  if (key) apply_mask(std::span(output).subspan(begin), *key);
}

bool is_utf8(std::string_view text) {
  constexpr std::uint64_t kHighBits = 0x8080'8080'8080'8080;
  std::size_t at = 0;
  while (at < text.size()) {
    if (text.size() - at >= sizeof(std::uint64_t)) {
      std::uint64_t word = 0;
      std::memcpy(&word, text.data() + at, sizeof(word));
      if ((word & kHighBits) == 0) {
        at += sizeof(word);
        continue;
      }
    }
    const auto lead = static_cast<unsigned char>(text[at++]);
    if (lead < 0x80) continue;
    Sequence sequence = sequence_of(lead);
    if (sequence.more == 0 || text.size() - at < static_cast<std::size_t>(sequence.more)) return false;
    for (; sequence.more > 0; --sequence.more) {
      const auto next = static_cast<unsigned char>(text[at++]);
      if (next < sequence.least || next > sequence.most) return false;
      sequence.least = 0x80;
      sequence.most = 0xbf;
    }
  }
  return true;
}

}  // namespace skerry::http::internal
