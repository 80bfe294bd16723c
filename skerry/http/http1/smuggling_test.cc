// SPDX-License-Identifier: Apache-2.0
//
// Request smuggling: input that two parsers can read as different requests. Ours parses it unambiguously or rejects it,
// and reads nothing after rejected input.
#include <vector>

#include "skerry/http/testing/attack.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

/// The request that an attacker tries to smuggle past the front end.
const std::string kHidden = "GET /hidden HTTP/1.1\r\nHost: h\r\n\r\n";

struct Smuggling {
  std::string trick;
  std::string bytes;
  int status = 400;
};

std::string with_fields(const std::string& fields, const std::string& body = kHidden) {
  return "POST / HTTP/1.1\r\nHost: h\r\n" + fields + "\r\n" + body;
}
std::string with_coding(const std::string& line) { return with_fields(line + "\r\n", "0\r\n\r\n" + kHidden); }
std::string with_length(const std::string& value) { return with_fields("Content-Length:" + value + "\r\n"); }
std::string with_chunks(const std::string& chunks) {
  return with_fields("Transfer-Encoding: chunked\r\nTrailer: x, Content-Length\r\n", chunks + kHidden);
}

std::vector<Smuggling> two_framings() {
  return {
      {"CL.TE", with_fields("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n" + kHidden)},
      {"TE.CL", with_fields("Transfer-Encoding: chunked\r\nContent-Length: 5\r\n", "0\r\n\r\n" + kHidden)},
      {"CL.0", with_fields("Content-Length: 0\r\nTransfer-Encoding: chunked\r\n")},
      {"two lengths", with_fields("Content-Length: 0\r\nContent-Length: 33\r\n")},
      {"a list of lengths", with_length(" 0, 33")},
      {"a list of the same length", with_length(" 33, 33")},
      {"TE.TE, the second one unknown", with_fields("Transfer-Encoding: chunked\r\nTransfer-Encoding: x\r\n")},
      {"TE.TE, in two fields",
       with_fields("Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n" + kHidden)},
      {"TE.TE, twice chunked", with_coding("Transfer-Encoding: chunked, chunked")},
      {"chunked, and then identity", with_coding("Transfer-Encoding: chunked, identity")},
      {"a coding before chunked", with_coding("Transfer-Encoding: gzip, chunked"), 501},
      {"chunked in HTTP/1.0", "POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" + kHidden},
      {"no coding at all", with_coding("Transfer-Encoding:")},
  };
}

std::vector<Smuggling> disguises() {
  return {
      {"a space before the colon", with_coding("Transfer-Encoding : chunked")},
      {"a tab before the colon", with_coding("Transfer-Encoding\t: chunked")},
      {"a space before the name", with_coding(" Transfer-Encoding: chunked")},
      {"a folded line", with_coding("X: a\r\n Transfer-Encoding: chunked")},
      {"a folded value", with_coding("Transfer-Encoding:\r\n chunked")},
      {"a vertical tab", with_coding("Transfer-Encoding:\x0b"
                                     "chunked")},
      {"a form feed", with_coding("Transfer-Encoding: \x0c"
                                  "chunked")},
      {"a NUL", with_coding(std::string("Transfer-Encoding: chunked\0", 27))},
      {"quotes", with_coding("Transfer-Encoding: \"chunked\"")},
      {"a parameter", with_coding("Transfer-Encoding: chunked;q=1")},
      {"a word that begins so", with_coding("Transfer-Encoding: chunkedfoo")},
      {"a word that ends so", with_coding("Transfer-Encoding: xchunked")},
      {"a comma behind it", with_coding("Transfer-Encoding: chunked,")},
      {"a letter that looks alike", with_coding("Transfer-Encoding: chun\xe2\x84\xaa"
                                                "ed")},
      {"a bare LF before it", with_coding("X: a\nTransfer-Encoding: chunked")},
      {"a bare CR before it", with_coding("X: a\rTransfer-Encoding: chunked")},
      {"a bare CR behind it", with_coding("Transfer-Encoding: chunked\r")},
      {"a line without a colon", with_coding("Transfer-Encoding chunked")},
      {"a name that is no token", with_coding("Transfer-Encoding(x): chunked")},
  };
}

std::vector<Smuggling> lengths() {
  std::vector<Smuggling> all;
  for (const char* value : {"", " ", " +33", " -1", " 3 3", " 0x21", " 33.", " 3e1", " \"33\"", " 33\x0b", " 33;",
                            " 33a", " 18446744073709551617", " 00000000000000000033"}) {
    all.push_back({"a length of '" + std::string(value) + "'", with_length(value)});
  }
  return all;
}

std::vector<Smuggling> chunks() {
  return {
      {"a size with a sign", with_chunks("+0\r\n\r\n")},
      {"a size with 0x", with_chunks("0x0\r\n\r\n")},
      {"a space before the size", with_chunks(" 0\r\n\r\n")},
      {"a space behind the size", with_chunks("0 \r\n\r\n")},
      {"a size that overflows", with_chunks("10000000000000000\r\n\r\n")},
      {"a size that overflows to 1", with_chunks("FFFFFFFFFFFFFFFFF1\r\nx\r\n0\r\n\r\n")},
      {"no size", with_chunks("\r\n\r\n")},
      {"a bare LF behind the size", with_chunks("0\n\r\n")},
      {"a bare CR behind the size", with_chunks("0\r\r\n\r\n")},
      {"a bare LF in an extension (TERM.EXT)", with_chunks("0;a\n\r\n")},
      {"a bare LF behind an extension (EXT.TERM)", with_chunks("0;a=b\n\r\n\r\n")},
      {"a bare CR in an extension", with_chunks("0;a\rb\r\n\r\n")},
      {"a line end in quotes", with_chunks("0;a=\"\r\n\r\n\"\r\n")},
      {"an extension without a name", with_chunks("0;\r\n\r\n")},
      {"a bare LF as the last line", with_chunks("0\r\n\n")},
      {"a length among the trailers", with_chunks("0\r\nContent-Length: 33\r\n\r\n")},
      {"a trailer that was not announced", with_chunks("0\r\nHost: other\r\n\r\n")},
      {"a folded trailer", with_chunks("0\r\nx: a\r\n b\r\n\r\n")},
      {"a chunk that is longer than its size (SPILL)", with_chunks("1\r\nxx\r\n0\r\n\r\n")},
      {"a chunk without a line end", with_chunks("1\r\nx0\r\n\r\n")},
      {"a chunk with two line ends", with_chunks("1\r\nx\r\n\r\n0\r\n\r\n")},
      {"a chunk that ends in LF", with_chunks("1\r\nx\n0\r\n\r\n")},
  };
}

std::vector<Smuggling> heads() {
  const std::string rest = " HTTP/1.1\r\nHost: h\r\n\r\n" + kHidden;
  return {
      {"a bare LF behind the request line", "GET / HTTP/1.1\nHost: h\r\n\r\n" + kHidden},
      {"a bare LF as the end of the head", "GET / HTTP/1.1\r\nHost: h\r\n\n" + kHidden},
      {"two spaces", "GET  /" + rest},
      {"a tab", "GET\t/" + rest},
      {"a space in the target", "GET /a b" + rest},
      {"a control character in the target", "GET /a\x01" + rest},
      {"a fragment", "GET /a#b" + rest},
      {"no target", "GET" + rest},
      {"a space before the method", " GET /" + rest},
      {"a version in small letters", "GET / http/1.1\r\nHost: h\r\n\r\n" + kHidden},
      {"something behind the version", "GET / HTTP/1.1 x\r\nHost: h\r\n\r\n" + kHidden},
      {"HTTP/0.9", "GET /\r\n" + kHidden},
      {"HTTP/2 in text", "GET / HTTP/2.0\r\nHost: h\r\n\r\n" + kHidden, 505},
      {"no host", "GET / HTTP/1.1\r\n\r\n" + kHidden},
      {"two hosts", "GET / HTTP/1.1\r\nHost: h\r\nHost: h\r\n\r\n" + kHidden},
      {"two hosts, one disguised", "GET / HTTP/1.1\r\nHost: h\r\nHost : other\r\n\r\n" + kHidden},
      {"a host with a path", "GET / HTTP/1.1\r\nHost: h/x\r\n\r\n" + kHidden},
      {"a host with a user", "GET / HTTP/1.1\r\nHost: a@h\r\n\r\n" + kHidden},
      {"another host in the target", "GET http://other/ HTTP/1.1\r\nHost: h\r\n\r\n" + kHidden},
      {"a tunnel", "CONNECT h:80 HTTP/1.1\r\nHost: h:80\r\n\r\n" + kHidden, 501},
      {"an expectation that is none", with_fields("Content-Length: 33\r\nExpect: 100-continue, x\r\n"), 417},
  };
}

class Smuggler : public ::testing::TestWithParam<std::vector<Smuggling> (*)()> {};

INSTANTIATE_TEST_SUITE_P(Tricks, Smuggler, ::testing::Values(&two_framings, &disguises, &lengths, &chunks, &heads));

TEST_P(Smuggler, is_rejected_once_and_later_input_is_ignored) {
  std::vector<std::string> seen;
  run_attacked(
      [&](Request request) -> Task<Response> {
        seen.push_back(request.target);
        co_await request.body.read_all(1 << 20);
        co_return text("read");
      },
      [&](Attacked server) -> Task<> {
        std::map<std::string, std::uint64_t> refused;
        for (const Smuggling& smuggling : GetParam()()) {
          ++refused[std::to_string(smuggling.status)];
          auto connection = co_await RawConnection::open(server.address);
          co_await connection->send(smuggling.bytes);
          const auto answer = co_await connection->response();
          EXPECT_EQ(answer.head.status, smuggling.status) << smuggling.trick;
          EXPECT_FALSE(answer.keep_alive) << smuggling.trick;
          const std::string rest = co_await connection->receive_to_end();
          EXPECT_EQ(rest, "") << smuggling.trick;
        }
        EXPECT_EQ(std::ranges::count(seen, "/hidden"), 0);
        co_await eventually([&] { return answers_by_status(server.metrics) == refused; });
      });
}

TEST(AttackSmuggling, read_or_unread_body_is_never_parsed_as_request) {
  std::vector<std::string> seen;
  run_served(
      [&](Request request) -> Task<Response> {
        seen.push_back(request.target);
        if (request.target == "/read") co_await request.body.read_all(1 << 20);
        co_return text("answered");
      },
      [&](Served served) -> Task<> {
        const std::string length = "Content-Length: " + std::to_string(kHidden.size()) + "\r\n";
        auto connection = co_await RawConnection::open(served.address);
        for (const char* target : {"/read", "/unread"}) {
          for (const char* more :
               {"", "Expect: 100-continue\r\n", "Content_Length: 0\r\n", "Connection: content-length\r\n"}) {
            const std::string head = "GET " + std::string(target) + " HTTP/1.1\r\nHost: h\r\n" + length + more + "\r\n";
            co_await connection->send(head + kHidden);
            const auto answer = co_await connection->response();
            EXPECT_EQ(answer.head.status, 200) << target << more;
            if (!answer.keep_alive) connection = co_await RawConnection::open(served.address);
          }
        }
        EXPECT_EQ(seen.size(), 8U);
        EXPECT_EQ(std::ranges::count(seen, "/hidden"), 0);
      });
}

TEST(AttackSmuggling, handler_cannot_cause_response_splitting) {
  run_served(
      [&](Request request) -> Task<Response> {
        Response response = text("ok");
        const std::string value = request.query_param("value").value().value_or("");
        // The header is not sent even if the handler ignores the error.
        (void)response.headers.set("location", value);
        (void)response.headers.add(value, "x");
        (void)response.trailers.add("x-sum", value);
        co_return std::move(response);
      },
      [&](Served served) -> Task<> {
        for (const char* line_end : {"%0D%0A", "%0A", "%0D", "%00"}) {
          const std::string value =
              "a" + std::string(line_end) + "Set-Cookie:%20admin=1" + line_end + line_end + "body";
          auto connection = co_await RawConnection::open(served.address);
          co_await connection->send("GET /?value=" + value + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
          const std::string answer = co_await connection->receive_to_end();
          EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 ")) << answer;
          EXPECT_EQ(answer.find("admin"), std::string::npos) << answer;
        }
      });
}

}  // namespace
}  // namespace skerry::http
