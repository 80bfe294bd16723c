// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/system_trust.h"

#include <fmt/core.h>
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

TEST_F(SystemTrust, is_not_parsed_in_advance_for_a_client_that_accepts_any_server) {
  const Result<ContextPtr> context = make_client_context({.accept_any_server = true});
  ASSERT_TRUE(context);
  EXPECT_EQ(sk_X509_OBJECT_num(X509_STORE_get0_objects(SSL_CTX_get_cert_store(context->get()))), 0);
}

TEST_F(SystemTrust, still_identifies_peers_for_a_client_that_accepts_any_server) {
  const std::string pem = skerry::testing::CertificateAuthority().certificate();
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(pem.c_str(), -1), &BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> root(PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr),
                                                         &X509_free);
  const auto is_trusted = [&root] {
    const ContextPtr context = make_client_context({.accept_any_server = true}).value();
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                &X509_STORE_CTX_free);
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.get()), root.get(), nullptr);
    return X509_verify_cert(check.get()) == 1;
  };
  const std::filesystem::path file = directory_.path(fmt::format("{:08x}.0", X509_subject_name_hash(root.get())));
  std::ofstream(file) << pem;
  EXPECT_FALSE(is_trusted());
  ::setenv("SSL_CERT_DIR", file.parent_path().c_str(), 1);
  EXPECT_TRUE(is_trusted());
  ::unsetenv("SSL_CERT_DIR");
  ::setenv("SSL_CERT_FILE", file.c_str(), 1);
  EXPECT_TRUE(is_trusted());
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace
}  // namespace skerry::net::internal
