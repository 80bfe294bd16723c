// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/certificate_authority.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <atomic>

#include "skerry/base/check.h"
#include "skerry/net/address.h"

namespace skerry::testing {
namespace {

struct FreeIssued {
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(BIO* text) const { BIO_free(text); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
};
template <class T>
using Owned = std::unique_ptr<T, FreeIssued>;

template <class Write>
std::string pem_of(Write write) {
  const Owned<BIO> output(BIO_new(BIO_s_mem()));
  SKERRY_CHECK(write(output.get()) == 1, "OpenSSL cannot write PEM");
  char* text = nullptr;
  const long size = BIO_get_mem_data(output.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

void add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const Owned<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  SKERRY_CHECK(extension && X509_add_ext(certificate, extension.get(), -1) == 1,
               "OpenSSL rejected a certificate extension; check Subject::names");
}

/// An unsigned certificate with the fields that CA and leaf certificates share.
Owned<X509> draft(const std::string& common_name, EVP_PKEY* key, std::chrono::seconds from,
                  std::chrono::seconds until) {
  static std::atomic<long> serial{1};
  Owned<X509> certificate(X509_new());
  X509_set_version(certificate.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate.get()), ++serial);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), from.count());
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), until.count());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0);
  X509_set_pubkey(certificate.get(), key);
  return certificate;
}

std::string alternative_names(const std::vector<std::string>& names) {
  std::vector<std::string> entries;
  for (const std::string& name : names) {
    const bool is_uri = name.find("://") != std::string::npos;
    const char* kind = is_uri ? "URI" : net::Address::from_ip(name, 0) ? "IP" : "DNS";
    entries.push_back(fmt::format("{}:{}", kind, name));
  }
  return fmt::format("{}", fmt::join(entries, ","));
}

}  // namespace

struct CertificateAuthority::Keys {
  Owned<EVP_PKEY> key;
  Owned<X509> certificate;
};

CertificateAuthority::CertificateAuthority(const std::string& name) : keys_(std::make_unique<Keys>()) {
  keys_->key.reset(EVP_EC_gen("P-256"));
  keys_->certificate = draft(name, keys_->key.get(), std::chrono::hours(-24 * 365), std::chrono::hours(24));
  X509* certificate = keys_->certificate.get();
  X509_set_issuer_name(certificate, X509_get_subject_name(certificate));
  add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE");
  add_extension(certificate, certificate, NID_subject_key_identifier, "hash");
  X509_sign(certificate, keys_->key.get(), EVP_sha256());
  certificate_ = pem_of([&](BIO* output) { return PEM_write_bio_X509(output, certificate); });
}

CertificateAuthority::~CertificateAuthority() = default;

net::TlsCertificate CertificateAuthority::issue(const Subject& subject) const {
  const Owned<EVP_PKEY> key(EVP_EC_gen("P-256"));
  const Owned<X509> certificate = draft(subject.common_name, key.get(), subject.valid_from, subject.valid_until);
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(keys_->certificate.get()));
  if (!subject.names.empty()) {
    add_extension(certificate.get(), keys_->certificate.get(), NID_subject_alt_name, alternative_names(subject.names));
  }
  X509_sign(certificate.get(), keys_->key.get(), EVP_sha256());
  return {.chain = pem_of([&](BIO* output) { return PEM_write_bio_X509(output, certificate.get()); }),
          .key = pem_of([&](BIO* output) {
            return PEM_write_bio_PrivateKey(output, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

}  // namespace skerry::testing
