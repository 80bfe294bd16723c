// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/certificates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/net/address.h"
#include "skerry/net/tls/error.h"

namespace skerry::net::internal {
namespace {

// RFC 5280 allows 20 bytes, and the number must be positive.
constexpr int kSerialBits = 127;

struct FreeIssued {
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(BIO* text) const { BIO_free(text); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
};
template <class T>
using Owned = std::unique_ptr<T, FreeIssued>;

using Extensions = std::vector<std::pair<int, std::string>>;

template <class Write>
std::string pem_of(Write write) {
  const Owned<BIO> output(BIO_new(BIO_s_mem()));
  SKERRY_CHECK(write(output.get()) == 1, "OpenSSL cannot write PEM");
  char* text = nullptr;
  const long size = BIO_get_mem_data(output.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

template <class T, class Read>
Owned<T> from_pem(const std::string& text, Read read) {
  const Owned<BIO> input(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  // The callback keeps OpenSSL from asking for a password on the terminal.
  Owned<T> object(read(input.get(), nullptr, [](char*, int, int, void*) { return -1; }, nullptr));
  ERR_clear_error();
  return object;
}

std::string alternative_names(const std::vector<std::string>& names) {
  std::vector<std::string> entries;
  for (const std::string& name : names) {
    const char* kind = name.contains("://") ? "URI" : Address::from_ip(name, 0) ? "IP" : "DNS";
    entries.push_back(fmt::format("{}:{}", kind, name));
  }
  return fmt::format("{}", fmt::join(entries, ","));
}

/// Without an issuer, the certificate is self-signed.
Result<TlsCertificate> sign(const CertificateRequest& request, Extensions extensions, X509* issuer,
                            EVP_PKEY* issuer_key) {
  const Owned<EVP_PKEY> key(EVP_EC_gen("P-256"));
  const Owned<X509> certificate(X509_new());
  const Owned<BIGNUM> serial(BN_new());
  SKERRY_CHECK(key && certificate && serial && BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, 0) == 1,
               "OpenSSL cannot generate a key");
  if (issuer == nullptr) {
    issuer = certificate.get();
    issuer_key = key.get();
  }
  X509_set_version(certificate.get(), X509_VERSION_3);
  BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate.get()));
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), request.valid_from.count());
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), request.valid_until.count());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(request.common_name.c_str()), -1, -1, 0);
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer));
  X509_set_pubkey(certificate.get(), key.get());
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (!request.names.empty()) extensions.emplace_back(NID_subject_alt_name, alternative_names(request.names));
  for (const auto& [kind, value] : extensions) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate.get(), nullptr, nullptr, 0);
    const Owned<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    if (extension && X509_add_ext(certificate.get(), extension.get(), -1) == 1) continue;
    return fail(take_tls_error(Code::kInvalidArgument, "cannot put " + value + " into a certificate"));
  }
  if (X509_sign(certificate.get(), issuer_key, EVP_sha256()) == 0) {
    return fail(take_tls_error(Code::kInvalidArgument, "cannot sign with the CA's key; use an RSA or ECDSA key"));
  }
  return TlsCertificate{.chain = pem_of([&](BIO* output) { return PEM_write_bio_X509(output, certificate.get()); }),
                        .key = pem_of([&](BIO* output) {
                          return PEM_write_bio_PrivateKey(output, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
                        })};
}

}  // namespace

Result<TlsCertificate> make_authority(const CertificateRequest& request) {
  return sign(request, {{NID_basic_constraints, "critical,CA:TRUE"}, {NID_key_usage, "critical,keyCertSign,cRLSign"}},
              nullptr, nullptr);
}

Result<TlsCertificate> issue_certificate(const CertificateRequest& request, const TlsCertificate& authority) {
  const Owned<X509> issuer = from_pem<X509>(authority.chain, &PEM_read_bio_X509);
  const Owned<EVP_PKEY> key = from_pem<EVP_PKEY>(authority.key, &PEM_read_bio_PrivateKey);
  const char* problem = nullptr;
  if (!issuer) {
    problem = "the CA's certificate is not PEM";
  } else if (!key) {
    problem = "the CA's key is not an unencrypted PEM key";
  } else if (X509_check_private_key(issuer.get(), key.get()) != 1) {
    problem = "the CA's key does not match its certificate";
  } else if (X509_check_ca(issuer.get()) == 0) {
    problem = "the CA's certificate may not sign others; it needs basicConstraints CA:TRUE";
  } else if (X509_cmp_current_time(X509_get0_notAfter(issuer.get())) < 0) {
    problem = "the CA's certificate has expired";
  } else if (X509_cmp_current_time(X509_get0_notBefore(issuer.get())) > 0) {
    problem = "the CA's certificate is not valid yet; check the system clock";
  }
  ERR_clear_error();
  if (problem != nullptr) return fail(Error::invalid_argument("{}", problem));
  return sign(request,
              {{NID_basic_constraints, "critical,CA:FALSE"},
               {NID_key_usage, "critical,digitalSignature"},
               {NID_ext_key_usage, "serverAuth,clientAuth"},
               {NID_authority_key_identifier, "keyid,issuer"}},
              issuer.get(), key.get());
}

}  // namespace skerry::net::internal
