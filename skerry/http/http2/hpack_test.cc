// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/hpack.h"

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "skerry/http/http2/hpack_huffman.h"

namespace skerry::http::internal {
namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;
using Indexing = HpackEncoder::Indexing;

std::string bytes_of(std::string_view hex) {
  std::string bytes;
  std::string digits;
  for (const char character : hex) {
    if (character == ' ') continue;
    digits.push_back(character);
    if (digits.size() < 2) continue;
    bytes.push_back(static_cast<char>(std::stoi(digits, nullptr, 16)));
    digits.clear();
  }
  return bytes;
}

/// Returns nullopt if the block is rejected.
std::optional<Fields> decode(HpackDecoder& decoder, std::string_view block) {
  Fields fields;
  HpackField field;
  decoder.begin(block);
  for (;;) {
    switch (decoder.next(field)) {
      case HpackDecoder::Step::kField:
        fields.emplace_back(field.name, field.value);
        break;
      case HpackDecoder::Step::kEnd:
        return fields;
      case HpackDecoder::Step::kError:
        return std::nullopt;
    }
  }
}

std::optional<Fields> decode_alone(std::string_view hex) {
  HpackDecoder decoder;
  return decode(decoder, bytes_of(hex));
}

std::string encode(HpackEncoder& encoder, const Fields& fields, Indexing indexing = Indexing::kIncremental) {
  std::string block;
  encoder.begin(block);
  for (const auto& [name, value] : fields) encoder.add(block, name, value, indexing);
  return block;
}

const Fields kFirstRequest{{":method", "GET"}, {":scheme", "http"}, {":path", "/"}, {":authority", "www.example.com"}};
const Fields kSecondRequest{{":method", "GET"},
                            {":scheme", "http"},
                            {":path", "/"},
                            {":authority", "www.example.com"},
                            {"cache-control", "no-cache"}};
const Fields kThirdRequest{{":method", "GET"},
                           {":scheme", "https"},
                           {":path", "/index.html"},
                           {":authority", "www.example.com"},
                           {"custom-key", "custom-value"}};

TEST(Hpack, decodes_rfc_request_examples) {
  HpackDecoder plain;
  EXPECT_EQ(decode(plain, bytes_of("828684410f7777772e6578616d706c652e636f6d")), kFirstRequest);
  EXPECT_EQ(decode(plain, bytes_of("828684be58086e6f2d6361636865")), kSecondRequest);
  EXPECT_EQ(decode(plain, bytes_of("828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565")), kThirdRequest);
  HpackDecoder huffman;
  EXPECT_EQ(decode(huffman, bytes_of("828684418cf1e3c2e5f23a6ba0ab90f4ff")), kFirstRequest);
  EXPECT_EQ(decode(huffman, bytes_of("828684be5886a8eb10649cbf")), kSecondRequest);
  EXPECT_EQ(decode(huffman, bytes_of("828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf")), kThirdRequest);
}

TEST(Hpack, decodes_rfc_response_examples_with_eviction) {
  HpackDecoder decoder(256);
  const std::string location = "https://www.example.com";
  EXPECT_EQ(decode(decoder, bytes_of("4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6 "
                                     "2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3")),
            (Fields{{":status", "302"},
                    {"cache-control", "private"},
                    {"date", "Mon, 21 Oct 2013 20:13:21 GMT"},
                    {"location", location}}));
  EXPECT_EQ(decode(decoder, bytes_of("4883 640e ffc1 c0bf")), (Fields{{":status", "307"},
                                                                      {"cache-control", "private"},
                                                                      {"date", "Mon, 21 Oct 2013 20:13:21 GMT"},
                                                                      {"location", location}}));
  EXPECT_EQ(decode(decoder, bytes_of("88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a 839b d9ab "
                                     "77ad 94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f "
                                     "9587 3160 65c0 03ed 4ee5 b106 3d50 07")),
            (Fields{{":status", "200"},
                    {"cache-control", "private"},
                    {"date", "Mon, 21 Oct 2013 20:13:22 GMT"},
                    {"location", location},
                    {"content-encoding", "gzip"},
                    {"set-cookie", "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1"}}));
}

TEST(Hpack, encodes_rfc_request_examples) {
  HpackEncoder encoder;
  EXPECT_EQ(encode(encoder, kFirstRequest), bytes_of("828684418cf1e3c2e5f23a6ba0ab90f4ff"));
  EXPECT_EQ(encode(encoder, kSecondRequest), bytes_of("828684be5886a8eb10649cbf"));
  EXPECT_EQ(encode(encoder, kThirdRequest), bytes_of("828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf"));
}

TEST(Hpack, rejects_invalid_blocks) {
  EXPECT_EQ(decode_alone(""), Fields());
  EXPECT_FALSE(decode_alone("80")) << "index 0";
  EXPECT_FALSE(decode_alone("be")) << "an index beyond the table";
  EXPECT_FALSE(decode_alone("ff")) << "a number without its end";
  EXPECT_FALSE(decode_alone("ffffffffff7f")) << "a number that is too large";
  EXPECT_FALSE(decode_alone("ff808080808000")) << "a number with too many bytes";
  EXPECT_FALSE(decode_alone("7e0161")) << "the name of an index beyond the table";
  EXPECT_FALSE(decode_alone("4003616263")) << "a field without its value";
  EXPECT_FALSE(decode_alone("40036162")) << "a name that is shorter than it says";
  EXPECT_FALSE(decode_alone("0001610561")) << "a value that is shorter than it says";
  EXPECT_FALSE(decode_alone("8220")) << "a table size behind a field";
  EXPECT_FALSE(decode_alone("3fe21f")) << "a table size beyond the limit";
  EXPECT_TRUE(decode_alone("3fe11f82")) << "the limit itself";
}

TEST(Hpack, rejects_invalid_huffman_codes) {
  EXPECT_EQ(decode_alone("000161811f"), (Fields{{"a", "a"}})) << "00011 and three bits of padding";
  EXPECT_FALSE(decode_alone("0001618118")) << "padding that is not all ones";
  EXPECT_FALSE(decode_alone("000161821fff")) << "padding of a whole byte";
  EXPECT_FALSE(decode_alone("00016184ffffffff")) << "the end symbol";
  EXPECT_FALSE(decode_alone("00016184fffffffc")) << "the end symbol, and more";
}

TEST(Hpack, huffman_round_trips_every_byte) {
  for (int byte = 0; byte < 256; ++byte) {
    for (const std::size_t count : {1U, 3U, 8U}) {
      const std::string text(count, static_cast<char>(byte));
      std::string code;
      huffman_encode(code, text);
      EXPECT_EQ(code.size(), huffman_size(text));
      std::string back;
      EXPECT_TRUE(huffman_decode(back, code)) << byte;
      EXPECT_EQ(back, text) << byte;
    }
  }
}

TEST(Hpack, field_can_reference_name_of_entry_it_evicts) {
  HpackDecoder decoder(80);
  // 32 + 9 + 20 bytes, and then a field of the same name that leaves no room for it.
  const std::string first = std::string("\x40\x09") + "long-name" + "\x14" + std::string(20, 'a');
  EXPECT_TRUE(decode(decoder, first));
  const std::string second = std::string("\x7e\x15") + std::string(21, 'b');
  EXPECT_EQ(decode(decoder, second), (Fields{{"long-name", std::string(21, 'b')}}));
  EXPECT_EQ(decode(decoder, "\xbe"), (Fields{{"long-name", std::string(21, 'b')}}));
  EXPECT_FALSE(decode(decoder, "\xbf"));
}

TEST(Hpack, a_field_larger_than_the_table_empties_it) {
  HpackDecoder decoder(100);
  EXPECT_TRUE(decode(decoder, std::string("\x40\x01") + "a" + "\x01" + "b"));
  EXPECT_TRUE(decode(decoder, std::string("\x40\x01") + "a" + "\x64" + std::string(100, 'b')));
  EXPECT_FALSE(decode(decoder, "\xbe"));
}

TEST(Hpack, a_note_stays_with_the_entry_of_the_table) {
  HpackDecoder decoder;
  HpackField field;
  const std::string block = std::string("\x40\x01") + "a" + "\x01" + "b" + "\xbe\x82";
  decoder.begin(block);
  ASSERT_EQ(decoder.next(field), HpackDecoder::Step::kField);
  ASSERT_NE(field.note, nullptr);
  EXPECT_EQ(*field.note, 0);
  *field.note = 7;
  ASSERT_EQ(decoder.next(field), HpackDecoder::Step::kField);
  ASSERT_NE(field.note, nullptr);
  EXPECT_EQ(*field.note, 7);
  ASSERT_EQ(decoder.next(field), HpackDecoder::Step::kField);
  EXPECT_EQ(field.note, nullptr);
  EXPECT_TRUE(field.is_static);
  // A new entry in the same slot starts with a cleared note.
  for (int i = 0; i < 300; ++i) ASSERT_TRUE(decode(decoder, std::string("\x40\x01") + "a" + "\x01" + "c"));
  decoder.begin("\xbe");
  ASSERT_EQ(decoder.next(field), HpackDecoder::Step::kField);
  EXPECT_EQ(*field.note, 0);
}

TEST(Hpack, a_field_whose_values_differ_enters_the_table_once) {
  HpackEncoder encoder;
  EXPECT_EQ(encode(encoder, {{"a", "b"}}, Indexing::kNameOnly), std::string("\x40\x01") + "a\x01" + "b");
  EXPECT_EQ(encode(encoder, {{"a", "c"}}, Indexing::kNameOnly), std::string("\x0f\x2f\x01") + "c");
  EXPECT_EQ(encode(encoder, {{"a", "d"}}, Indexing::kNameOnly), std::string("\x0f\x2f\x01") + "d");
  EXPECT_EQ(encode(encoder, {{"a", "b"}}, Indexing::kNameOnly), "\xbe");
}

TEST(Hpack, secrets_are_not_indexed) {
  HpackEncoder encoder;
  EXPECT_EQ(encode(encoder, {{"a", "b"}}, Indexing::kNever), std::string("\x10\x01"
                                                                         "a\x01"
                                                                         "b"));
  // A secret is sent as a literal even if it is in the table.
  encode(encoder, {{"a", "b"}});
  EXPECT_EQ(encode(encoder, {{"a", "b"}}), "\xbe");
  EXPECT_EQ(encode(encoder, {{"a", "b"}}, Indexing::kNever).front(), '\x10');
}

TEST(Hpack, signals_smallest_and_final_table_size) {
  HpackEncoder encoder;
  encode(encoder, {{"a", "b"}});
  encoder.set_max_table_bytes(0);
  encoder.set_max_table_bytes(100);
  EXPECT_EQ(encode(encoder, {{":method", "GET"}}), bytes_of("203f4582"));
  EXPECT_EQ(encode(encoder, {{":method", "GET"}}), bytes_of("82"));
  encoder.set_max_table_bytes(1'000'000);
  EXPECT_EQ(encode(encoder, {{":method", "GET"}}), bytes_of("3fe11f82"));
}

/// nghttp2's side of a connection.
class Reference {
 public:
  explicit Reference(std::size_t table_bytes = kHpackDefaultTableBytes) {
    nghttp2_hd_deflate_new(&deflater_, table_bytes);
    nghttp2_hd_inflate_new(&inflater_);
  }
  Reference(const Reference&) = delete;
  Reference& operator=(const Reference&) = delete;
  ~Reference() {
    nghttp2_hd_deflate_del(deflater_);
    nghttp2_hd_inflate_del(inflater_);
  }

  void set_table_bytes(std::size_t bytes) { nghttp2_hd_inflate_change_table_size(inflater_, bytes); }
  void set_deflate_bytes(std::size_t bytes) { nghttp2_hd_deflate_change_table_size(deflater_, bytes); }

  std::string encode(const Fields& fields) {
    std::vector<nghttp2_nv> list;
    for (const auto& [name, value] : fields) {
      list.push_back({reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                      reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
    }
    std::string block(nghttp2_hd_deflate_bound(deflater_, list.data(), list.size()), '\0');
    const ssize_t size = nghttp2_hd_deflate_hd(deflater_, reinterpret_cast<std::uint8_t*>(block.data()), block.size(),
                                               list.data(), list.size());
    block.resize(static_cast<std::size_t>(size));
    return block;
  }

  std::optional<Fields> decode(std::string_view block) {
    Fields fields;
    const auto* at = reinterpret_cast<const std::uint8_t*>(block.data());
    std::size_t left = block.size();
    for (;;) {
      nghttp2_nv field;
      int flags = 0;
      const ssize_t used = nghttp2_hd_inflate_hd2(inflater_, &field, &flags, at, left, 1);
      if (used < 0) return std::nullopt;
      at += used;
      left -= static_cast<std::size_t>(used);
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
        fields.emplace_back(std::string(reinterpret_cast<char*>(field.name), field.namelen),
                            std::string(reinterpret_cast<char*>(field.value), field.valuelen));
      }
      if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) break;
    }
    nghttp2_hd_inflate_end_headers(inflater_);
    return fields;
  }

 private:
  nghttp2_hd_deflater* deflater_ = nullptr;
  nghttp2_hd_inflater* inflater_ = nullptr;
};

std::string random_text(std::mt19937& random, std::size_t max_size, bool any_byte) {
  std::string text(random() % (max_size + 1), '\0');
  for (char& character : text) character = static_cast<char>(any_byte ? random() % 256 : 'a' + random() % 26);
  return text;
}

/// A mix of unique and repeated names and values, some from the static table.
Fields random_fields(std::mt19937& random) {
  Fields fields;
  for (std::size_t count = random() % 12; count > 0; --count) {
    const HpackEntry& known = hpack_static_entry(1 + random() % kHpackStaticEntries);
    const std::string name = random() % 3 == 0 ? "name-" + std::to_string(random() % 40) : std::string(known.name);
    switch (random() % 4) {
      case 0:
        fields.emplace_back(name, known.value);
        break;
      case 1:
        fields.emplace_back(name, std::to_string(random() % 5));
        break;
      case 2:
        fields.emplace_back(name, random_text(random, 60, false));
        break;
      default:
        fields.emplace_back(name, random_text(random, random() % 20 == 0 ? 5000 : 40, true));
    }
  }
  return fields;
}

TEST(Hpack, interoperates_with_nghttp2) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    HpackEncoder encoder;
    HpackDecoder decoder;
    Reference reference;
    for (int block = 0; block < 50; ++block) {
      const Fields fields = random_fields(random);
      if (random() % 10 == 0) {
        const std::size_t bytes = random() % 6000;
        reference.set_table_bytes(bytes);
        encoder.set_max_table_bytes(bytes);
      }
      if (random() % 10 == 0) reference.set_deflate_bytes(random() % 4097);
      const Indexing indexing = random() % 5 == 0 ? Indexing::kNever : Indexing::kIncremental;
      ASSERT_EQ(reference.decode(encode(encoder, fields, indexing)), fields) << "seed " << seed << " block " << block;
      ASSERT_EQ(decode(decoder, reference.encode(fields)), fields) << "seed " << seed << " block " << block;
    }
  }
}

TEST(Hpack, rejects_same_blocks_as_nghttp2) {
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(1);
  int refused = 0;
  for (int round = 0; round < 20'000; ++round) {
    Reference reference;
    HpackDecoder decoder;
    HpackEncoder encoder;
    std::string block = encode(encoder, random_fields(random));
    // A corrupted or random block.
    if (block.empty() || random() % 4 == 0) block = random_text(random, 20, true);
    for (int i = 0; i < 2 && !block.empty(); ++i) block[random() % block.size()] = static_cast<char>(random() % 256);
    const std::optional<Fields> expected = reference.decode(block);
    ASSERT_EQ(decode(decoder, block), expected) << ::testing::PrintToString(block);
    if (!expected) ++refused;
  }
  EXPECT_GT(refused, 1000);
}

}  // namespace
}  // namespace skerry::http::internal
