// SPDX-License-Identifier: Apache-2.0
//
// End-to-end authentication tests over loopback, with tokens and certificates.
#include <gtest/gtest.h>

#include <string>

#include "platform/etcd/api/services.h"
#include "platform/etcd/testing/server_fixture.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/pipe.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::etcd {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

class EtcdAuthService : public ::testing::Test {
 protected:
  /// Runs body(server) with clients that are connected to it.
  template <class Body>
  void run(Body body) {
    ServerOptions options = options_in(directory_.path());
    options.engine.bcrypt_cost = kMinBcryptCost;
    options.tls = server_tls_;
    auto outcome = run_server(std::move(options), [&](Server& server) -> Task<> {
      channel_ = grpc::Channel::create(server.address().to_string(), {.tls = client_tls_});
      Result<> ended = co_await body(server).result();
      channel_.reset();
      co_await std::move(ended);
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
  template <class S>
  std::unique_ptr<S> client() {
    return grpc::make_client<S>(channel_);
  }

  /// root with the password "r", and alice with "a", who may do everything below "a/".
  Task<> enable() {
    auto auth = client<etcdserverpb::Auth>();
    co_await auth->UserAdd(from_text<etcdserverpb::AuthUserAddRequest>("name: 'root' password: 'r'"));
    co_await auth->UserGrantRole(from_text<etcdserverpb::AuthUserGrantRoleRequest>("user: 'root' role: 'root'"));
    co_await auth->UserAdd(from_text<etcdserverpb::AuthUserAddRequest>("name: 'alice' password: 'a'"));
    co_await auth->RoleAdd(from_text<etcdserverpb::AuthRoleAddRequest>("name: 'some'"));
    co_await auth->RoleGrantPermission(from_text<etcdserverpb::AuthRoleGrantPermissionRequest>(
        "name: 'some' perm { permType: READWRITE key: 'a/' range_end: 'a0' }"));
    co_await auth->UserGrantRole(from_text<etcdserverpb::AuthUserGrantRoleRequest>("user: 'alice' role: 'some'"));
    co_await auth->AuthEnable({});
  }
  Task<grpc::Metadata> log_in(std::string user, std::string password) {
    etcdserverpb::AuthenticateRequest request;
    request.set_name(user);
    request.set_password(password);
    auto response = co_await client<etcdserverpb::Auth>()->Authenticate(request);
    co_return grpc::Metadata{{"token", response.token()}};
  }
  /// The error's text, or "" for success.
  template <class T>
  static Task<std::string> refusal(Task<T> task) {
    auto result = co_await std::move(task).result();
    co_return result ? "" : result.error().message();
  }

  disk::TemporaryDirectory directory_;
  std::shared_ptr<grpc::Channel> channel_;
  std::shared_ptr<net::TlsServer> server_tls_;
  std::shared_ptr<net::TlsClient> client_tls_;
};

TEST_F(EtcdAuthService, authenticated_user_gets_role_permissions) {
  run([&](Server&) -> Task<> {
    co_await enable();
    auto kv = client<etcdserverpb::KV>();
    EXPECT_EQ(co_await refusal(kv->Put(put_request("a/1", "x"))), "etcdserver: user name is empty");
    const grpc::Metadata alice = co_await log_in("alice", "a");
    EXPECT_EQ(co_await refusal(with_metadata(alice, kv->Put(put_request("a/1", "x")))), "");
    EXPECT_EQ(co_await refusal(with_metadata(alice, kv->Range(range_request("a/1")))), "");
    EXPECT_EQ(co_await refusal(with_metadata(alice, kv->Put(put_request("b/1", "x")))),
              "etcdserver: permission denied");
    const grpc::Metadata root = co_await log_in("root", "r");
    EXPECT_EQ(co_await refusal(with_metadata(root, kv->Put(put_request("b/1", "x")))), "");
    EXPECT_EQ(co_await refusal(with_metadata(grpc::Metadata{{"token", "made up"}}, kv->Put(put_request("a/1", "x")))),
              "etcdserver: invalid auth token");
  });
}

TEST_F(EtcdAuthService, a_refused_write_is_not_logged) {
  run([&](Server& server) -> Task<> {
    co_await enable();
    const std::uint64_t entries = server.engine().counts().entries;
    (void)co_await refusal(client<etcdserverpb::KV>()->Put(put_request("a/1", "x")));
    EXPECT_EQ(server.engine().counts().entries, entries);
  });
}

TEST_F(EtcdAuthService, wrong_name_fails_like_wrong_password) {
  run([&](Server&) -> Task<> {
    EXPECT_EQ(co_await refusal(log_in("root", "r")), "etcdserver: authentication is not enabled");
    co_await enable();
    const std::string failed = "etcdserver: authentication failed, invalid user ID or password";
    EXPECT_EQ(co_await refusal(log_in("root", "x")), failed);
    EXPECT_EQ(co_await refusal(log_in("nobody", "x")), failed);
  });
}

TEST_F(EtcdAuthService, password_change_invalidates_old_logins) {
  run([&](Server&) -> Task<> {
    co_await enable();
    const grpc::Metadata alice = co_await log_in("alice", "a");
    const grpc::Metadata root = co_await log_in("root", "r");
    auto auth = client<etcdserverpb::Auth>();
    const auto change = from_text<etcdserverpb::AuthUserChangePasswordRequest>("name: 'alice' password: 'new'");
    EXPECT_EQ(co_await refusal(with_metadata(alice, auth->UserChangePassword(change))),
              "etcdserver: permission denied");
    co_await with_metadata(root, auth->UserChangePassword(change));
    auto kv = client<etcdserverpb::KV>();
    EXPECT_EQ(co_await refusal(with_metadata(alice, kv->Range(range_request("a/1")))),
              "etcdserver: invalid auth token");
    EXPECT_NE(co_await refusal(log_in("alice", "a")), "");
    EXPECT_EQ(co_await refusal(log_in("alice", "new")), "");
  });
}

TEST_F(EtcdAuthService, users_and_passwords_survive_restart) {
  run([&](Server&) -> Task<> { co_await enable(); });
  run([&](Server&) -> Task<> {
    auto kv = client<etcdserverpb::KV>();
    EXPECT_EQ(co_await refusal(kv->Range(range_request("a/1"))), "etcdserver: user name is empty");
    const grpc::Metadata root = co_await log_in("root", "r");
    auto auth = client<etcdserverpb::Auth>();
    auto status = co_await with_metadata(root, auth->AuthStatus({}));
    EXPECT_TRUE(status.enabled());
    // Initial revision 1 plus six changes; enabling does not count.
    EXPECT_EQ(status.authrevision(), 7u);
    co_await with_metadata(root, auth->AuthDisable({}));
    EXPECT_EQ(co_await refusal(kv->Range(range_request("a/1"))), "");
  });
}

TEST_F(EtcdAuthService, lock_uses_caller_identity) {
  run([&](Server&) -> Task<> {
    co_await enable();
    auto lock = client<v3lockpb::Lock>();
    const grpc::Metadata alice = co_await log_in("alice", "a");
    EXPECT_EQ(co_await refusal(with_metadata(alice, lock->Lock_(from_text<v3lockpb::LockRequest>("name: 'a/lock'")))),
              "");
    EXPECT_EQ(co_await refusal(with_metadata(alice, lock->Lock_(from_text<v3lockpb::LockRequest>("name: 'b/lock'")))),
              "etcdserver: permission denied");
  });
}

TEST_F(EtcdAuthService, unauthorized_watch_is_created_and_canceled) {
  run([&](Server&) -> Task<> {
    co_await enable();
    const grpc::Metadata alice = co_await log_in("alice", "a");
    auto watch = client<etcdserverpb::Watch>();
    auto requests = grpc::make_pipe<WatchRequest>();
    auto responses = grpc::make_pipe<WatchResponse>();
    bool done = false;
    const Result<> ended =
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go([&] {
            return with_metadata(alice, watch->Watch_(std::move(requests.receiver), std::move(responses.sender)));
          });
          co_await requests.sender.send(from_text<WatchRequest>("create_request { key: 'b' }"));
          auto refused = co_await responses.receiver.receive();
          EXPECT_TRUE(refused->created() && refused->canceled());
          EXPECT_EQ(refused->watch_id(), -1);
          EXPECT_EQ(refused->cancel_reason(),
                    "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
          co_await requests.sender.send(from_text<WatchRequest>("create_request { key: 'a/1' }"));
          auto created = co_await responses.receiver.receive();
          EXPECT_TRUE(created->created() && !created->canceled());
          done = true;
          scope.cancel();
        }).result();
    EXPECT_TRUE(done) << ended.error().to_string();
  });
}

TEST_F(EtcdAuthService, users_can_read_own_record_and_root_can_read_all) {
  run([&](Server&) -> Task<> {
    co_await enable();
    const grpc::Metadata alice = co_await log_in("alice", "a");
    auto auth = client<etcdserverpb::Auth>();
    const auto user = [&](const char* name) {
      return auth->UserGet(from_text<etcdserverpb::AuthUserGetRequest>(fmt::format("name: '{}'", name)));
    };
    const auto role = [&](const char* name) {
      return auth->RoleGet(from_text<etcdserverpb::AuthRoleGetRequest>(fmt::format("role: '{}'", name)));
    };
    EXPECT_EQ((co_await with_metadata(alice, user("alice"))).roles(0), "some");
    EXPECT_EQ((co_await with_metadata(alice, role("some"))).perm(0).key(), "a/");
    const std::string denied = "etcdserver: permission denied";
    EXPECT_EQ(co_await refusal(with_metadata(alice, user("root"))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(alice, role("root"))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(alice, auth->UserList({}))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(alice, auth->RoleList({}))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(alice, auth->AuthStatus({}))), denied);
    const grpc::Metadata root = co_await log_in("root", "r");
    EXPECT_EQ((co_await with_metadata(root, auth->UserList({}))).users_size(), 2);
    EXPECT_EQ((co_await with_metadata(root, auth->RoleList({}))).roles(0), "some");
  });
}

TEST_F(EtcdAuthService, leases_require_access_to_attached_keys) {
  run([&](Server&) -> Task<> {
    co_await enable();
    const grpc::Metadata alice = co_await log_in("alice", "a");
    const grpc::Metadata root = co_await log_in("root", "r");
    auto lease = client<etcdserverpb::Lease>();
    auto kv = client<etcdserverpb::KV>();
    const auto grant = from_text<etcdserverpb::LeaseGrantRequest>("TTL: 60 ID: 5");
    EXPECT_EQ(co_await refusal(lease->LeaseGrant(grant)), "etcdserver: user name is empty");
    co_await with_metadata(alice, lease->LeaseGrant(grant));
    co_await with_metadata(alice, kv->Put(put_request("a/1", "x", 5)));
    const auto look = from_text<etcdserverpb::LeaseTimeToLiveRequest>("ID: 5 keys: true");
    EXPECT_EQ((co_await with_metadata(alice, lease->LeaseTimeToLive(look))).keys(0), "a/1");
    EXPECT_EQ((co_await with_metadata(alice, lease->LeaseLeases({}))).leases_size(), 1);
    co_await with_metadata(root, kv->Put(put_request("secret", "x", 5)));
    const std::string denied = "etcdserver: permission denied";
    EXPECT_EQ(co_await refusal(with_metadata(alice, lease->LeaseTimeToLive(look))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(alice, lease->LeaseLeases({}))), denied);
    const auto revocation = from_text<etcdserverpb::LeaseRevokeRequest>("ID: 5");
    EXPECT_EQ(co_await refusal(with_metadata(alice, lease->LeaseRevoke(revocation))), denied);
    EXPECT_EQ(co_await refusal(with_metadata(root, lease->LeaseRevoke(revocation))), "");
  });
}

TEST_F(EtcdAuthService, a_certificates_common_name_is_a_user) {
  const skerry::testing::CertificateAuthority authority;
  server_tls_ =
      net::TlsServer::make({.certificates = {authority.issue({})}, .client_ca = authority.certificate()}).value();
  client_tls_ =
      net::TlsClient::make({.ca = authority.certificate(), .certificate = authority.issue({.common_name = "alice"})})
          .value();
  run([&](Server&) -> Task<> {
    co_await enable();
    auto kv = client<etcdserverpb::KV>();
    EXPECT_EQ(co_await refusal(kv->Put(put_request("a/1", "x"))), "");
    EXPECT_EQ(co_await refusal(kv->Put(put_request("b/1", "x"))), "etcdserver: permission denied");
    // A token takes precedence over a certificate.
    const grpc::Metadata root = co_await log_in("root", "r");
    EXPECT_EQ(co_await refusal(with_metadata(root, kv->Put(put_request("b/1", "x")))), "");
  });
}

}  // namespace
}  // namespace skerry::platform::etcd
