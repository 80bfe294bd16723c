// SPDX-License-Identifier: Apache-2.0
//
// The client with a user and a password, and over TLS.
#include <filesystem>
#include <fstream>

#include "proto/etcd/auth.skerry.h"
#include "tests/conformance/registry/registry_fixture.h"

#include "skerry/disk/temporary_directory.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/lock.h"
#include "skerry/grpc/client.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::conformance {
namespace {

using namespace std::chrono_literals;
using ClientPtr = std::shared_ptr<etcd::Client>;

etcd::ClientOptions as(std::string user, std::string password) {
  return {.user = std::move(user), .password = std::move(password)};
}

/// root with the password "r", and alice with "a", who may do everything below "a/".
Task<> enable_authentication(std::shared_ptr<grpc::Channel> channel) {
  etcdserverpb::AuthClient auth(channel);
  for (const auto& [name, password] : {std::pair("root", "r"), std::pair("alice", "a")}) {
    etcdserverpb::AuthUserAddRequest user;
    user.set_name(name);
    user.set_password(password);
    co_await auth.UserAdd(user);
  }
  for (const char* name : {"root", "some"}) {
    etcdserverpb::AuthRoleAddRequest role;
    role.set_name(name);
    co_await auth.RoleAdd(role);
  }
  etcdserverpb::AuthRoleGrantPermissionRequest permission;
  permission.set_name("some");
  permission.mutable_perm()->set_permtype(authpb::Permission::READWRITE);
  permission.mutable_perm()->set_key("a/");
  permission.mutable_perm()->set_range_end("a0");
  co_await auth.RoleGrantPermission(permission);
  for (const auto& [user, role] : {std::pair("root", "root"), std::pair("alice", "some")}) {
    etcdserverpb::AuthUserGrantRoleRequest grant;
    grant.set_user(user);
    grant.set_role(role);
    co_await auth.UserGrantRole(grant);
  }
  co_await auth.AuthEnable({});
}

SKERRY_REGISTRY_SUITE(RegistryAuth);

TEST_P(RegistryAuth, enforces_user_permissions) {
  run([this](ClientPtr anybody) -> Task<> {
    // Credentials are harmless while authentication is disabled.
    ClientPtr alice = connect({}, as("alice", "a"));
    co_await alice->put("a/1", "before");
    co_await enable_authentication(grpc::Channel::create(server->endpoint()));
    co_await alice->put("a/1", "after");
    const auto denied = co_await alice->put("b/1", "x").result();
    EXPECT_EQ(denied.error().code(), Code::kPermissionDenied) << denied.error().to_string();
    const auto nameless = co_await anybody->get("a/1").result();
    EXPECT_EQ(nameless.error().code(), Code::kInvalidArgument) << nameless.error().to_string();
    const auto wrong = co_await connect({}, as("alice", "x"))->get("a/1").result();
    EXPECT_EQ(wrong.error().code(), Code::kInvalidArgument) << wrong.error().to_string();
    co_await connect({}, as("root", "r"))->put("b/1", "x");
  });
}

TEST_P(RegistryAuth, calls_watches_and_leases_outlive_the_token) {
  run([this](ClientPtr) -> Task<> {
    co_await enable_authentication(grpc::Channel::create(server->endpoint()));
    ClientPtr alice = connect({}, as("alice", "a"));
    std::vector<std::string> seen;
    bool established = false;
    co_await beside(
        [&] {
          return alice->watch({.keys = etcd::KeyRange::prefix("a/"),
                               .on_connection = [&](const Result<>& state) { established = state.has_value(); }},
                              [&](etcd::WatchBatch batch) -> Task<> {
                                for (const etcd::Event& event : batch.events) seen.push_back(event.key_value.value);
                                co_return;
                              });
        },
        [&]() -> Task<> {
          co_await eventually([&] { return established; });
          co_await etcd::with_session(alice, {.ttl = 10s}, [&](etcd::Session& session) -> Task<> {
            co_await alice->put("a/1", "first", {.lease = session.lease()});
            // A restart invalidates tokens.
            server->kill();
            server->start();
            // A write is not repeated when the connection breaks; a read is.
            const auto still = co_await alice->get("a/1");
            EXPECT_TRUE(still.has_value());
            co_await alice->put("a/2", "second");
            co_await eventually([&] { return seen.size() >= 2; });
            EXPECT_EQ(seen, (std::vector<std::string>{"first", "second"}));
          });
        });
  });
}

TEST_P(RegistryAuth, lock_outside_permitted_keys_is_denied) {
  run([this](ClientPtr) -> Task<> {
    co_await enable_authentication(grpc::Channel::create(server->endpoint()));
    ClientPtr alice = connect({}, as("alice", "a"));
    co_await etcd::with_lock(alice, {.name = "a/lock"}, [](etcd::LockHeld) -> Task<> { co_return; });
    const auto denied =
        co_await etcd::with_lock(alice, {.name = "b/lock"}, [](etcd::LockHeld) -> Task<> { co_return; }).result();
    EXPECT_EQ(denied.error().code(), Code::kPermissionDenied) << denied.error().to_string();
    const auto unseen =
        co_await alice->watch({.keys = etcd::KeyRange::prefix("b/")}, [](etcd::WatchBatch) -> Task<> { co_return; })
            .result();
    EXPECT_EQ(unseen.error().code(), Code::kPermissionDenied) << unseen.error().to_string();
  });
}

TEST_P(RegistryAuth, tls_certificate_identifies_client) {
  const skerry::testing::CertificateAuthority authority;
  const disk::TemporaryDirectory directory;
  const net::TlsCertificate own = authority.issue({.common_name = "registry"});
  const auto file = [&](const char* name, const std::string& text) {
    std::ofstream(directory.path(name)) << text;
    return directory.path(name);
  };
  server = std::make_unique<ServerProcess>(GetParam(),
                                           ServerTls{.certificate = file("own.crt", own.chain),
                                                     .key = file("own.key", own.key),
                                                     .client_authority = file("ca.crt", authority.certificate())});
  server->start();
  run([&](ClientPtr) -> Task<> {
    const auto client_with = [&](const char* name) {
      return net::TlsClient::make(
                 {.ca = authority.certificate(), .certificate = authority.issue({.common_name = name})})
          .value();
    };
    co_await enable_authentication(grpc::Channel::create(server->endpoint(), {.tls = client_with("anybody")}));
    const std::string url = "https://" + server->endpoint();
    ClientPtr alice = co_await etcd::connect({.endpoints = {url}, .tls = client_with("alice")});
    co_await alice->put("a/1", "x");
    const auto denied = co_await alice->put("b/1", "x").result();
    EXPECT_EQ(denied.error().code(), Code::kPermissionDenied) << denied.error().to_string();
    // A password takes precedence over a certificate.
    ClientPtr root = co_await etcd::connect({.endpoints = {url}, .tls = client_with("alice"), .user = "root:r"});
    co_await root->put("b/1", "x");
  });
}

}  // namespace
}  // namespace skerry::conformance
