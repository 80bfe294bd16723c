// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/tls/error.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace skerry::net {
namespace {

std::string text_of(const ASN1_STRING* value) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
          static_cast<std::size_t>(ASN1_STRING_length(value))};
}

/// What `print` writes to a BIO.
template <class Print>
std::string printed(Print print) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> output(BIO_new(BIO_s_mem()), &BIO_free);
  print(output.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(output.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string text_of(const X509_NAME* name) {
  return printed([&](BIO* output) { X509_NAME_print_ex(output, name, 0, XN_FLAG_RFC2253); });
}

std::string date_of(const ASN1_TIME* time) {
  return printed([&](BIO* output) { ASN1_TIME_print(output, time); });
}

TlsIdentity identity_of(X509* certificate) {
  TlsIdentity identity;
  const X509_NAME* subject = X509_get_subject_name(certificate);
  identity.subject = text_of(subject);
  const int place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (place >= 0) identity.common_name = text_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place)));
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) identity.dns_names.push_back(text_of(name->d.dNSName));
    if (name->type == GEN_URI) identity.uris.push_back(text_of(name->d.uniformResourceIdentifier));
  }
  return identity;
}

std::string names_in(X509* certificate) {
  const TlsIdentity identity = identity_of(certificate);
  if (identity.dns_names.empty()) return identity.subject;
  return fmt::format("{}", fmt::join(identity.dns_names, ", "));
}

}  // namespace

std::string refusal_of(X509_STORE_CTX* verification, const std::string& host) {
  X509* certificate = X509_STORE_CTX_get_current_cert(verification);
  const int reason = X509_STORE_CTX_get_error(verification);
  switch (reason) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return fmt::format("the certificate is for {}, not for {}", names_in(certificate), host);
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("the certificate of {} expired on {}", host, date_of(X509_get0_notAfter(certificate)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("the certificate of {} is not valid before {}", host,
                         date_of(X509_get0_notBefore(certificate)));
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return fmt::format("the certificate of {} is from an unknown authority, \"{}\"; add it to the trusted CAs", host,
                         text_of(X509_get_issuer_name(certificate)));
    default:
      return fmt::format("the certificate of {} was refused: {}", host, X509_verify_cert_error_string(reason));
  }
}

Error take_tls_error(Code code, std::string_view what) {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return Error::make(code, "{}: {}", what, reason == nullptr ? "no reason given" : reason);
}

Error handshake_error(const std::string& host) {
  if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER) {
    ERR_clear_error();
    return Error::unavailable("{} does not speak TLS on this port", host);
  }
  return take_tls_error(Code::kUnavailable, "TLS with " + host);
}

std::string subject_of(const X509* certificate) { return text_of(X509_get_subject_name(certificate)); }

TlsInfo describe_connection(const SSL* connection) {
  TlsInfo info;
  info.version = SSL_get_version(connection);
  info.cipher = SSL_get_cipher_name(connection);
  const unsigned char* protocol = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(connection, &protocol, &size);
  info.protocol.assign(reinterpret_cast<const char*>(protocol), size);
  if (const char* name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name)) info.server_name = name;
  info.resumed = SSL_session_reused(connection) == 1;
  // Failed certificate verification aborts the handshake, except for clients that accept any server.
  if (X509* certificate = SSL_get0_peer_certificate(connection);
      certificate != nullptr && SSL_get_verify_result(connection) == X509_V_OK) {
    info.peer = identity_of(certificate);
  }
  return info;
}

}  // namespace skerry::net
