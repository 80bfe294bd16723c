// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/system_trust.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "skerry/disk/temporary_directory.h"
#include "skerry/net/testing/tls_pair.h"
#include "skerry/net/tls/context.h"

namespace skerry::net::internal {
namespace {

// NOLINTBEGIN(concurrency-mt-unsafe): these tests have one thread
class SystemTrust : public ::testing::Test {
 protected:
  void SetUp() override { TearDown(); }
  void TearDown() override {
    ::unsetenv("SSL_CERT_FILE");
    ::unsetenv("SSL_CERT_DIR");
  }
  std::string write(const std::string& path) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << "certificates";
    return root_ + path;
  }

  const disk::TemporaryDirectory directory_;
  const std::string root_ = directory_.path();
};

TEST_F(SystemTrust, takes_the_file_of_another_distribution_only_if_openssl_has_none) {
  EXPECT_EQ(fallback_ca_file(root_), "");
  const std::string bundle = write("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem");
  std::filesystem::create_directories(root_ + X509_get_default_cert_dir());
  EXPECT_EQ(fallback_ca_file(root_), bundle);
  write(X509_get_default_cert_file());
  EXPECT_EQ(fallback_ca_file(root_), "");
}

TEST_F(SystemTrust, adds_nobody_to_those_whom_the_environment_names) {
  write("/etc/ssl/ca-bundle.pem");
  for (const char* variable : {"SSL_CERT_FILE", "SSL_CERT_DIR"}) {
    EXPECT_NE(fallback_ca_file(root_), "");
    ::setenv(variable, "/missing", 1);
    EXPECT_EQ(fallback_ca_file(root_), "");
    ::unsetenv(variable);
  }
}

TEST_F(SystemTrust, is_not_loaded_for_a_client_that_accepts_any_server) {
  const std::string bundle = directory_.path("bundle.pem");
  std::ofstream(bundle) << skerry::testing::CertificateAuthority().certificate();
  ::setenv("SSL_CERT_FILE", bundle.c_str(), 1);
  for (const bool accepts_any : {false, true}) {
    const Result<ContextPtr> context = make_client_context({.accept_any_server = accepts_any});
    ASSERT_TRUE(context);
    EXPECT_EQ(sk_X509_OBJECT_num(X509_STORE_get0_objects(SSL_CTX_get_cert_store(context->get()))), accepts_any ? 0 : 1);
  }
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace
}  // namespace skerry::net::internal
