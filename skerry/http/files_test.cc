// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <tuple>

#include "skerry/disk/temporary_directory.h"
#include "skerry/http/compress.h"
#include "skerry/http/conditional.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

namespace fs = std::filesystem;
using skerry::testing::header;
using skerry::testing::send_request;
using testing::Served;

/// A served directory, next to data that must stay inaccessible.
class Files : public ::testing::TestWithParam<Protocol> {
 protected:
  Files() {
    write("site/index.html", "<title>home</title>");
    write("site/a b.txt", "0123456789");
    write("site/docs/index.html", "docs");
    write("site/pictures/one.png", "png");
    write("site/.secret", "hidden");
    write("site/.well-known/security.txt", "contact");
    write("outside.txt", "outside");
  }

  void write(const std::string& path, std::string_view bytes) const {
    fs::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path, std::ios::binary) << bytes;
  }
  Routes& serve(FileOptions options = {}) {
    routes_.files("/f", root_ / "site", std::move(options));
    return routes_;
  }

  const disk::TemporaryDirectory directory_;
  const fs::path root_ = directory_.path();
  Routes routes_;
};

TEST_F(Files, serves_content_type_and_validators) {
  const Response response = send_request(serve({.cache_control = "max-age=60"}), "GET", "/f/a%20b.txt");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body.bytes(), "0123456789");
  EXPECT_EQ(header(response, "content-type"), "text/plain; charset=utf-8");
  EXPECT_EQ(header(response, "cache-control"), "max-age=60");
  EXPECT_EQ(header(response, "accept-ranges"), "bytes");
  EXPECT_EQ(header(response, "x-content-type-options"), "nosniff");
  EXPECT_TRUE(parse_http_date(header(response, "last-modified")));
  const std::string tag = header(response, "etag");
  EXPECT_EQ(send_request(routes_, "GET", "/f/a%20b.txt", {{"if-none-match", tag}}).status, 304);
  write("site/a b.txt", "other");
  EXPECT_EQ(send_request(routes_, "GET", "/f/a%20b.txt", {{"if-none-match", tag}}).body.bytes(), "other");
  EXPECT_EQ(send_request(routes_, "POST", "/f/a%20b.txt").status, 405);
}

TEST_F(Files, tells_apart_versions_whose_time_a_build_has_fixed) {
  const auto release = [this](const std::string& name, std::string_view text, time_t time) {
    write("new", text);
    const timespec times[] = {{.tv_sec = time, .tv_nsec = 0}, {.tv_sec = time, .tv_nsec = 0}};
    ASSERT_EQ(::utimensat(AT_FDCWD, (root_ / "new").c_str(), times, 0), 0);
    fs::rename(root_ / "new", root_ / "site" / name);
  };
  serve();
  const std::tuple<std::string, std::size_t, time_t> cases[] = {{"index.html", 2, 1},
                                                                {"index.html", 200'000, 1'700'000'000},
                                                                {"index.html", 300'000, 1'700'000'000},
                                                                {"worker.js", 2, 1'700'000'000},
                                                                {"worker.js", 40'000, 1'700'000'000}};
  for (const auto& [name, size, time] : cases) {
    release(name, std::string(size, '1'), time);
    const std::string tag = header(send_request(routes_, "GET", "/f/" + name), "etag");
    EXPECT_EQ(send_request(routes_, "GET", "/f/" + name, {{"if-none-match", tag}}).status, 304);
    const std::string next = std::string(size - 1, '1') + '2';
    release(name, next, time);
    EXPECT_TRUE(send_request(routes_, "GET", "/f/" + name, {{"if-none-match", tag}}).body.bytes() == next) << size;
  }
  release("empty.html", "", 1'700'000'000);
  EXPECT_EQ(send_request(routes_, "GET", "/f/empty.html").status, 200);
}

TEST_F(Files, a_range_varies_like_the_compressed_whole) {
  routes_.use(compress());
  const Response part = send_request(serve(), "GET", "/f/a%20b.txt", {{"range", "bytes=0-1"}});
  EXPECT_EQ(part.status, 206);
  EXPECT_EQ(header(part, "vary"), "accept-encoding");
}

TEST_F(Files, blocks_path_traversal) {
  fs::create_symlink("../outside.txt", root_ / "site/link.txt");
  fs::create_symlink(root_ / "site/index.html", root_ / "site/absolute.html");
  fs::create_directory_symlink("..", root_ / "site/up");
  serve();
  for (const char* target : {"/f/../outside.txt", "/f/%2e%2e/outside.txt", "/f/..%2foutside.txt", "/f/..%2Foutside.txt",
                             "/f/docs/../../outside.txt", "/f//etc/passwd", "/f/%2fetc/passwd", "/f/docs//index.html",
                             "/f/./index.html", "/f/link.txt", "/f/up/outside.txt", "/f/absolute.html", "/f/.secret",
                             "/f/index.html/", "/f/index.html/x", "/f/missing", "/f/docs%2Findex.html"}) {
    const Response response = send_request(routes_, "GET", target);
    EXPECT_EQ(response.status, 404) << target;
    EXPECT_EQ(response.body.bytes().find("outside\""), std::string::npos) << target;
  }
  EXPECT_EQ(send_request(routes_, "GET", "/f/index.html%00.txt").status, 400);
  EXPECT_EQ(send_request(routes_, "GET", "/f/.well-known/security.txt").status, 200);
}

TEST_F(Files, resolves_chains_of_links_as_the_kernel_does) {
  fs::create_symlink("../pictures/./one.png", root_ / "site/docs/up.png");
  fs::create_directory_symlink("docs//", root_ / "site/current");
  fs::create_directory_symlink("..", root_ / "site/docs/parent");
  fs::create_symlink("docs/parent/../outside.txt", root_ / "site/detour.txt");
  fs::create_symlink("../site/index.html", root_ / "site/out_and_in.html");
  fs::create_symlink("index.html/", root_ / "site/slash.html");
  fs::create_symlink("loop", root_ / "site/loop");
  serve();
  EXPECT_EQ(send_request(routes_, "GET", "/f/current/up.png").body.bytes(), "png");
  EXPECT_EQ(send_request(routes_, "GET", "/f/current/parent/current/").body.bytes(), "docs");
  for (const char* target : {"/f/detour.txt", "/f/out_and_in.html", "/f/slash.html", "/f/loop", "/f/loop/x"}) {
    EXPECT_EQ(send_request(routes_, "GET", target).status, 404) << target;
  }
}

TEST_F(Files, follows_only_permitted_symlinks) {
  fs::create_symlink("../outside.txt", root_ / "site/out.txt");
  fs::create_symlink("index.html", root_ / "site/in.html");
  routes_.files("/inside", root_ / "site");
  routes_.files("/never", root_ / "site", {.links = SymbolicLinks::kNever});
  routes_.files("/anywhere", root_ / "site", {.links = SymbolicLinks::kAnywhere});
  const auto statuses = [&](const std::string& prefix) {
    return std::pair(send_request(routes_, "GET", prefix + "/in.html").status,
                     send_request(routes_, "GET", prefix + "/out.txt").status);
  };
  EXPECT_EQ(statuses("/inside"), std::pair(200, 404));
  EXPECT_EQ(statuses("/never"), std::pair(404, 404));
  EXPECT_EQ(statuses("/anywhere"), std::pair(200, 200));
}

TEST_F(Files, special_files_are_not_found) {
  ASSERT_EQ(::mkfifo((root_ / "site/pipe").c_str(), 0600), 0);
  EXPECT_EQ(send_request(serve(), "GET", "/f/pipe").status, 404);
  EXPECT_EQ(send_request(routes_, "GET", "/f/" + std::string(300, 'x')).status, 404);
}

TEST_F(Files, serves_directory_index) {
  serve();
  EXPECT_EQ(send_request(routes_, "GET", "/f/").body.bytes(), "<title>home</title>");
  EXPECT_EQ(send_request(routes_, "GET", "/f/docs/").body.bytes(), "docs");
  const Response bare = send_request(routes_, "GET", "/f/docs?page=2");
  EXPECT_EQ(bare.status, 308);
  EXPECT_EQ(header(bare, "location"), "./docs/?page=2");
  EXPECT_EQ(send_request(routes_, "GET", "/f/pictures/").status, 404);
}

TEST_F(Files, supports_directory_listing) {
  write("site/pictures/<b>&.png", "x");
  write("site/pictures/old/a.png", "x");
  write("site/pictures/.hidden", "x");
  const Response list = send_request(serve({.listing = true}), "GET", "/f/pictures/");
  EXPECT_EQ(header(list, "content-type"), "text/html; charset=utf-8");
  EXPECT_NE(list.body.bytes().find("<ul>\n<li><a href=\"./%3Cb%3E%26.png\">&lt;b>&amp;.png</a>\n"
                                   "<li><a href=\"./old/\">old/</a>\n<li><a href=\"./one.png\">one.png</a>\n</ul>"),
            std::string::npos)
      << list.body.bytes();
}

TEST_F(Files, serves_single_page_app_fallback) {
  serve({.fallback = "index.html"});
  EXPECT_EQ(send_request(routes_, "GET", "/f/orders/17").body.bytes(), "<title>home</title>");
  EXPECT_EQ(header(send_request(routes_, "GET", "/f/orders/17"), "content-type"), "text/html; charset=utf-8");
  EXPECT_EQ(send_request(routes_, "GET", "/f/docs/").body.bytes(), "docs");
}

TEST_F(Files, serves_single_range) {
  serve();
  const Response part = send_request(routes_, "GET", "/f/a%20b.txt", {{"range", "bytes=2-4"}});
  EXPECT_EQ(part.status, 206);
  EXPECT_EQ(part.body.bytes(), "234");
  EXPECT_EQ(header(part, "content-range"), "bytes 2-4/10");
  const Response none = send_request(routes_, "GET", "/f/a%20b.txt", {{"range", "bytes=10-"}});
  EXPECT_EQ(none.status, 416);
  EXPECT_EQ(header(none, "content-range"), "bytes */10");
  const Response other =
      send_request(routes_, "GET", "/f/a%20b.txt", {{"range", "bytes=2-4"}, {"if-range", "\"old\""}});
  EXPECT_EQ(other.body.bytes(), "0123456789");
  EXPECT_EQ(send_request(routes_, "HEAD", "/f/a%20b.txt", {{"range", "bytes=2-4"}}).status, 200);
}

TEST_F(Files, serves_multiple_ranges_as_multipart) {
  const Response parts = send_request(serve(), "GET", "/f/a%20b.txt", {{"range", "bytes=0-1,-2"}});
  EXPECT_EQ(parts.status, 206);
  const std::string type = header(parts, "content-type");
  const std::string start = "multipart/byteranges; boundary=";
  ASSERT_TRUE(type.starts_with(start)) << type;
  const std::string mark = "--" + type.substr(start.size());
  EXPECT_EQ(parts.body.bytes(),
            mark + "\r\ncontent-type: text/plain; charset=utf-8\r\ncontent-range: bytes 0-1/10\r\n\r\n01\r\n" + mark +
                "\r\ncontent-type: text/plain; charset=utf-8\r\ncontent-range: bytes 8-9/10\r\n\r\n89\r\n" + mark +
                "--\r\n");
}

INSTANTIATE_TEST_SUITE_P(Protocols, Files, ::testing::Values(Protocol::kHttp1, Protocol::kHttp2),
                         [](const auto& info) { return info.param == Protocol::kHttp1 ? "http1" : "http2"; });

TEST_P(Files, serves_large_files_whole_and_in_ranges) {
  std::string bytes;
  while (bytes.size() < 5'000'000) bytes += std::to_string(bytes.size()) + "\n";
  write("site/large.bin", bytes);
  testing::run_served(serve().handler(), [&bytes, protocol = GetParam()](Served served) -> Task<> {
    Client client({.protocol = protocol});
    for (int i = 0; i < 3; ++i) {
      Response whole = co_await client.get(served.url("/f/large.bin"));
      EXPECT_EQ(whole.headers.get("content-length"), std::to_string(bytes.size()));
      const std::string received = co_await whole.body.read_all(bytes.size());
      EXPECT_TRUE(received == bytes);
    }
    Request request = served.request("GET", "/f/large.bin");
    co_await request.headers.set("range", "bytes=100000-2999999,4000000-");
    Response parts = co_await client.send(std::move(request));
    EXPECT_EQ(parts.status, 206);
    const std::string received = co_await parts.body.read_all(bytes.size());
    // Each part has its own headers.
    const std::size_t first = received.find("\r\n\r\n") + 4;
    EXPECT_EQ(received.compare(first, 2'900'000, bytes, 100'000, 2'900'000), 0);
    const std::size_t second = received.find("\r\n\r\n", first + 2'900'000) + 4;
    EXPECT_EQ(received.compare(second, bytes.size() - 4'000'000, bytes, 4'000'000), 0);
    // The connection is still usable.
    Response head = co_await client.send(served.request("HEAD", "/f/large.bin"));
    EXPECT_EQ(head.status, 200);
    EXPECT_EQ(served.server.counters().connections, 1U);
  });
}

}  // namespace
}  // namespace skerry::http
