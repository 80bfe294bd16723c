// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/x509.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <ctime>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/openssl.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

using auth::internal::Owned;

constexpr const char* kAcmeIdentifierOid = "1.3.6.1.5.5.7.1.31";
/// Long enough for no warning about its expiry.
constexpr std::chrono::seconds kChallengeLifetime = std::chrono::days(1);

Error openssl_failure(std::string_view what) {
  ERR_clear_error();
  return Error::internal("OpenSSL cannot make {}", what);
}

/// Empty if `write` fails.
template <class Write>
std::string written_by(Write write) {
  const Owned<BIO> output(BIO_new(BIO_s_mem()), BIO_free_all);
  if (write(output.get()) != 1) return {};
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(output.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

std::string private_pem_of(EVP_PKEY* key) {
  return written_by(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr); });
}

Owned<X509_EXTENSION> extension_of(const char* name, const std::string& value) {
  return {X509V3_EXT_nconf(nullptr, nullptr, name, value.c_str()), X509_EXTENSION_free};
}

/// A name of more than 64 bytes does not fit, and stays only in the alternative names.
void set_common_name(X509_NAME* subject, const std::string& host) {
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, auth::internal::input(host), auth::internal::length(host),
                             -1, 0);
  ERR_clear_error();
}

/// Keeps OpenSSL from asking for a password on the terminal.
int no_password(char*, int, int, void*) { return -1; }

std::chrono::sys_seconds seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

}  // namespace

Result<SigningRequest> make_signing_request(const std::string& host) {
  const Owned<EVP_PKEY> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const Owned<X509_REQ> request(X509_REQ_new(), X509_REQ_free);
  const Owned<X509_EXTENSION> names = extension_of("subjectAltName", "DNS:" + host);
  STACK_OF(X509_EXTENSION)* extensions = sk_X509_EXTENSION_new_null();
  const Defer release([&] { sk_X509_EXTENSION_free(extensions); });
  if (!key || !request || !names) return fail(openssl_failure("a key"));
  set_common_name(X509_REQ_get_subject_name(request.get()), host);
  if (sk_X509_EXTENSION_push(extensions, names.get()) <= 0 || X509_REQ_add_extensions(request.get(), extensions) != 1 ||
      X509_REQ_set_pubkey(request.get(), key.get()) != 1 ||
      X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0) {
    return fail(openssl_failure("a signing request"));
  }
  return SigningRequest{written_by([&](BIO* out) { return i2d_X509_REQ_bio(out, request.get()); }),
                        private_pem_of(key.get())};
}

Result<net::TlsCertificate> make_challenge_certificate(const std::string& host, std::string_view key_authorization) {
  // An OCTET STRING of 32 bytes.
  std::string digest = "critical,DER:0420";
  for (const unsigned char byte : auth::internal::sha256(key_authorization)) digest += fmt::format("{:02x}", byte);
  const Owned<EVP_PKEY> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const Owned<X509> certificate(X509_new(), X509_free);
  const Owned<X509_EXTENSION> names = extension_of("subjectAltName", "DNS:" + host);
  const Owned<X509_EXTENSION> proof = extension_of(kAcmeIdentifierOid, digest);
  if (!key || !certificate || !names || !proof) return fail(openssl_failure("a key"));
  X509* made = certificate.get();
  X509_set_version(made, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(made), 1);
  X509_gmtime_adj(X509_getm_notBefore(made), -kChallengeLifetime.count());
  X509_gmtime_adj(X509_getm_notAfter(made), kChallengeLifetime.count());
  set_common_name(X509_get_subject_name(made), "ACME challenge");
  X509_set_issuer_name(made, X509_get_subject_name(made));
  if (X509_set_pubkey(made, key.get()) != 1 || X509_add_ext(made, names.get(), -1) != 1 ||
      X509_add_ext(made, proof.get(), -1) != 1 || X509_sign(made, key.get(), EVP_sha256()) <= 0) {
    return fail(openssl_failure("a certificate"));
  }
  return net::TlsCertificate{written_by([&](BIO* out) { return PEM_write_bio_X509(out, made); }),
                             private_pem_of(key.get())};
}

Result<Validity> validity_of(const std::string& pem, const std::string& host) {
  const Defer clear([] { ERR_clear_error(); });
  const Owned<BIO> input(BIO_new_mem_buf(pem.data(), auth::internal::length(pem)), BIO_free_all);
  const Owned<X509> leaf(PEM_read_bio_X509(input.get(), nullptr, no_password, nullptr), X509_free);
  if (!leaf) return fail(Error::invalid_argument("there is no certificate in it"));
  // A chain without its last certificate would load, and then fail at the clients.
  const std::size_t last = pem.rfind("-----BEGIN ");
  if (!trim(pem, " \r\n").ends_with("-----") || pem.find("-----END ", last) == std::string::npos)
    return fail(Error::invalid_argument("the file is cut off"));
  if (X509_check_host(leaf.get(), host.data(), host.size(), 0, nullptr) != 1)
    return fail(Error::invalid_argument("the certificate is not for {}", host));
  return Validity{seconds_of(X509_get0_notBefore(leaf.get())), seconds_of(X509_get0_notAfter(leaf.get()))};
}

std::vector<std::string> names_in_certificate(const std::string& chain) {
  const Defer clear([] { ERR_clear_error(); });
  const Owned<BIO> input(chain.contains("-----BEGIN") ? BIO_new_mem_buf(chain.data(), auth::internal::length(chain))
                                                      : BIO_new_file(chain.c_str(), "r"),
                         BIO_free_all);
  const Owned<X509> leaf(input ? PEM_read_bio_X509(input.get(), nullptr, no_password, nullptr) : nullptr, X509_free);
  if (!leaf || X509_cmp_current_time(X509_get0_notAfter(leaf.get())) <= 0) return {};
  const Owned<GENERAL_NAMES> all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(leaf.get(), NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const auto* name =
        static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type));
    if (type != GEN_DNS) continue;
    names.push_back(lower_case({reinterpret_cast<const char*>(ASN1_STRING_get0_data(name)),
                                static_cast<std::size_t>(ASN1_STRING_length(name))}));
  }
  return names;
}

}  // namespace skerry::platform::gateway
