// SPDX-License-Identifier: Apache-2.0
//
// The expected strings are the responses of etcd 3.4 and 3.5 to the same requests.
#include "platform/etcd/api/json_gateway.h"

#include <gtest/gtest.h>

#include <string>

#include "platform/etcd/testing/server_fixture.h"
#include "skerry/http/client.h"

namespace skerry::platform::etcd {
namespace {

struct Answer {
  int status = 0;
  std::string body;
};

class EtcdJson : public ::testing::Test {
 protected:
  template <class Body>
  void run(Body body) {
    const auto outcome = run_server(options_in(directory_.path()), std::move(body));
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
  disk::TemporaryDirectory directory_;
};

Task<http::Response> send(http::Client& client, Server& server, std::string path, std::string body,
                          std::string origin = "") {
  http::Request request;
  request.method = "POST";
  request.target = std::move(path);
  request.authority = server.address().to_string();
  request.body = http::Body(std::move(body));
  if (!origin.empty()) co_await request.headers.set("origin", origin);
  co_return co_await client.send(std::move(request));
}

// Ids are of no interest here.
std::string without_header(std::string body) {
  const std::size_t begin = body.find("\"header\":{\"cluster_id\"");
  if (begin == std::string::npos) return body;
  const std::size_t end = body.find('}', begin) + 1;
  return body.erase(begin, end - begin + (body[end] == ',' ? 1 : 0));
}

Task<Answer> post(Server& server, std::string path, std::string body, std::string origin = "") {
  http::Client client;
  http::Response response = co_await send(client, server, std::move(path), std::move(body), std::move(origin));
  const std::string text = co_await response.body.read_all(std::size_t{1} << 20);
  co_return Answer{response.status, without_header(text)};
}

TEST_F(EtcdJson, keys_and_values_are_base64_and_numbers_are_strings) {
  run([](Server& server) -> Task<> {
    const Answer put = co_await post(server, "/v3/kv/put", R"({"key":"Zm9v","value":"YmFy"})");
    EXPECT_EQ(put.body, "{}");
    const Answer got = co_await post(server, "/v3/kv/range", R"({"key":"Zm9v","unknown":1})");
    EXPECT_EQ(got.status, 200);
    EXPECT_EQ(got.body,
              R"({"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],)"
              R"("count":"1"})");
    const Answer txn = co_await post(server, "/v3/kv/txn",
                                     R"({"compare":[{"target":"CREATE","key":"Zm9v","createRevision":"2"}],)"
                                     R"("success":[{"requestPut":{"key":"Zm9v","value":"YmFy"}}]})");
    EXPECT_EQ(txn.body, R"({"succeeded":true,"responses":[{"response_put":{"header":{"revision":"3"}}}]})");
  });
}

TEST_F(EtcdJson, errors_have_their_text_code_and_status) {
  run([](Server& server) -> Task<> {
    const Answer future = co_await post(server, "/v3/kv/range", R"({"key":"Zm9v","revision":"99"})");
    EXPECT_EQ(future.status, 400);
    EXPECT_EQ(future.body, R"({"error":"etcdserver: mvcc: required revision is a future revision","code":11,)"
                           R"("message":"etcdserver: mvcc: required revision is a future revision"})");
    const Answer lease = co_await post(server, "/v3/lease/revoke", R"({"ID":99})");
    EXPECT_EQ(lease.status, 404);
    const Answer empty = co_await post(server, "/v3/kv/range", "");
    EXPECT_TRUE(empty.body.starts_with(R"({"error":"etcdserver: key is not provided","code":3)")) << empty.body;
    const Answer malformed = co_await post(server, "/v3/kv/range", R"({"key":)");
    EXPECT_EQ(malformed.status, 400);
    const Answer unknown = co_await post(server, "/v3/kv/nothing", "{}");
    EXPECT_EQ(unknown.status, 404);
    const Answer leader = co_await post(server, "/v3/maintenance/transfer-leadership", "{}");
    EXPECT_EQ(leader.status, 400);
  });
}

TEST_F(EtcdJson, stream_messages_are_concatenated) {
  run([](Server& server) -> Task<> {
    co_await post(server, "/v3/lease/grant", R"({"TTL":100,"ID":7})");
    const Answer kept = co_await post(server, "/v3/lease/keepalive", R"({"ID":7} {"ID":"8"})");
    EXPECT_EQ(kept.status, 200);
    EXPECT_TRUE(kept.body.starts_with(R"({"result":{"ID":"7","TTL":"100"}})")) << kept.body;
    EXPECT_TRUE(kept.body.ends_with("\"ID\":\"8\"}}\n")) << kept.body;
  });
}

TEST_F(EtcdJson, watch_streams_json_lines) {
  run([](Server& server) -> Task<> {
    http::Client client;
    http::Response watch = co_await send(client, server, "/v3/watch", R"({"create_request":{"key":"Zm9v"}})");
    const std::optional<std::string> created = co_await watch.body.read();
    EXPECT_TRUE(created && created->ends_with("\"created\":true}}\n")) << created.value_or("the end");
    co_await server.engine().put(put_request("foo", "1"));
    const std::optional<std::string> event = co_await watch.body.read();
    EXPECT_TRUE(event && event->find(R"("events":[{"kv":{"key":"Zm9v")") != std::string::npos)
        << event.value_or("the end");
  });
}

TEST_F(EtcdJson, snapshot_streams_in_chunks) {
  run([](Server& server) -> Task<> {
    const Answer snapshot = co_await post(server, "/v3/maintenance/snapshot", "{}");
    EXPECT_EQ(snapshot.status, 200);
    EXPECT_GT(std::ranges::count(snapshot.body, '\n'), 1);
  });
}

TEST_F(EtcdJson, rejects_cross_site_requests) {
  run([](Server& server) -> Task<> {
    const Answer foreign = co_await post(server, "/v3/kv/range", R"({"key":"Zm9v"})", "http://example.com");
    EXPECT_EQ(foreign.status, 403);
    const Answer own = co_await post(server, "/v3/kv/range", R"({"key":"Zm9v"})", server.url());
    EXPECT_EQ(own.status, 200);
  });
}

}  // namespace
}  // namespace skerry::platform::etcd
