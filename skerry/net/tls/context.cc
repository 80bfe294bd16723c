// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/tls/context.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <ranges>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/net/internal/system_trust.h"
#include "skerry/net/tls/error.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net {
namespace {

/// Ciphers with forward secrecy and authenticated encryption; all TLS 1.3 ciphers have both.
constexpr const char* kTls12Ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr const char* kGroups = "X25519:P-256:P-384";
constexpr std::string_view kPemBegin = "-----BEGIN ";
/// Resumed sessions belong to the server that made them.
constexpr unsigned char kSessionContext[] = "skerry";
constexpr std::size_t kMaxProtocolBytes = 255;

struct FreePem {
  void operator()(BIO* text) const { BIO_free(text); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_CRL* list) const { X509_CRL_free(list); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
};
using Certificate = std::unique_ptr<X509, FreePem>;
using RevocationList = std::unique_ptr<X509_CRL, FreePem>;
using Key = std::unique_ptr<EVP_PKEY, FreePem>;
using PemText = std::unique_ptr<BIO, FreePem>;

struct Pem {
  std::string text;
  /// For error messages.
  std::string name;
};

/// Undoes what editors, web pages and `cat` do to PEM: OpenSSL silently skips a block whose first line is indented or
/// follows a byte order mark, and stops at a blank line.
Result<std::string> normalize_pem(std::string_view bytes) {
  Result<std::string> text = decode_saved_text(bytes);
  if (!text) return text;
  std::string pem;
  for (std::string_view rest = *text; !rest.empty();) {
    const bool at_line_start = pem.empty() || pem.back() == '\n';
    if (rest.starts_with(kPemBegin) && pem.ends_with("-----")) pem.push_back('\n');
    const auto lookalike = leading_lookalike(rest);
    const std::string_view character = lookalike ? lookalike->ascii : rest.substr(0, 1);
    if (!at_line_start || character.find_first_of(" \t\n") != 0) pem.append(character);
    rest.remove_prefix(lookalike ? lookalike->bytes.size() : 1);
  }
  return pem;
}

std::string_view format_hint(std::string_view content) {
  return is_pem(content) ? "" : ": it is not PEM; convert DER or PKCS #12 with openssl";
}

/// `source` is a path or PEM text.
Result<Pem> read_pem(const std::string& source) {
  const bool is_text = is_pem(source);
  constexpr std::size_t kMaxPemFileBytes = std::size_t{64} << 20;
  const Result<std::string> content = is_text ? Result<std::string>(source) : read_file(source, kMaxPemFileBytes);
  if (!content) {
    return fail(Error::make(content.error().code(), "cannot read {}", content.error().message()).as_server_fault());
  }
  const std::string name = is_text ? "the PEM text" : source;
  Result<std::string> text = normalize_pem(*content);
  if (!text && !is_pem(*content)) return fail(Error::invalid_argument("{}{}", name, format_hint(*content)));
  if (!text) return fail(std::move(text).error().annotate(name));
  return Pem{*std::move(text), name};
}

PemText open_pem(const std::string& text) {
  return PemText(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

/// Reads all certificates from a PEM source; requires at least one.
Result<std::vector<Certificate>> read_certificates(const Pem& pem) {
  const PemText input = open_pem(pem.text);
  std::vector<Certificate> certificates;
  while (X509* certificate = PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(certificate);
  }
  // OpenSSL also reports end of input as an error.
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (certificates.empty()) {
    return fail(Error::invalid_argument("there is no certificate in {}{}", pem.name, format_hint(pem.text)));
  }
  if (!at_end) {
    return fail(Error::invalid_argument("certificate {} in {} is damaged or truncated; replace or remove it",
                                        certificates.size() + 1, pem.name));
  }
  return certificates;
}

/// Password callback for encrypted keys: always fails.
int no_password(char*, int, int, void*) { return -1; }

Result<std::vector<RevocationList>> read_revocation_lists(const Pem& pem) {
  const PemText input = open_pem(pem.text);
  std::vector<RevocationList> lists;
  while (X509_CRL* list = PEM_read_bio_X509_CRL(input.get(), nullptr, &no_password, nullptr)) lists.emplace_back(list);
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (at_end) return lists;
  return fail(
      Error::invalid_argument("revocation list {} in {} is damaged; replace or remove it", lists.size() + 1, pem.name));
}

/// OpenSSL's own check would shut out everybody whose CA has no list, or an outdated one. A list needs no valid
/// signature, because it comes from the file that says whom to trust.
int check_revocation(X509_STORE_CTX* verification) {
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verification);
  for (int depth = 0; depth < sk_X509_num(chain); ++depth) {
    X509* certificate = sk_X509_value(chain, depth);
    STACK_OF(X509_CRL)* lists = X509_STORE_CTX_get1_crls(verification, X509_get_issuer_name(certificate));
    bool is_revoked = false;
    for (int i = 0; i < sk_X509_CRL_num(lists) && !is_revoked; ++i)
      is_revoked = X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), nullptr, certificate) == 1;
    sk_X509_CRL_pop_free(lists, X509_CRL_free);
    if (!is_revoked) continue;
    X509_STORE_CTX_set_error_depth(verification, depth);
    X509_STORE_CTX_set_current_cert(verification, certificate);
    X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
    return X509_STORE_CTX_get_verify_cb(verification)(0, verification);
  }
  return 1;
}

Result<Key> read_key(const Pem& pem) {
  const PemText input = open_pem(pem.text);
  Key key(PEM_read_bio_PrivateKey(input.get(), nullptr, &no_password, nullptr));
  ERR_clear_error();
  if (!key) {
    return fail(
        Error::invalid_argument("there is no unencrypted private key in {}{}", pem.name, format_hint(pem.text)));
  }
  return key;
}

std::chrono::sys_seconds time_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

std::chrono::sys_seconds start_of(const Certificate& certificate) {
  return time_of(X509_get0_notBefore(certificate.get()));
}

std::chrono::sys_seconds expiry_of(const Certificate& certificate) {
  return time_of(X509_get0_notAfter(certificate.get()));
}

bool has_expired(const X509* certificate) {
  return time_of(X509_get0_notAfter(certificate)) <= std::chrono::floor<std::chrono::seconds>(system_now());
}

bool is_valid_now(const X509* certificate) {
  return time_of(X509_get0_notBefore(certificate)) <= std::chrono::floor<std::chrono::seconds>(system_now()) &&
         !has_expired(certificate);
}

/// Whether each certificate is followed by its issuer. A root and its renewal are no chain.
bool is_one_chain(const std::vector<Certificate>& certificates) {
  const auto breaks_chain = [](const Certificate& certificate, const Certificate& next) {
    return X509_subject_name_cmp(certificate.get(), next.get()) == 0 ||
           X509_check_issued(next.get(), certificate.get()) != X509_V_OK;
  };
  return std::ranges::adjacent_find(certificates, breaks_chain) == certificates.end();
}

bool links_to_issuer(const X509* certificate) {
  const std::unique_ptr<AUTHORITY_INFO_ACCESS, decltype(&AUTHORITY_INFO_ACCESS_free)> links(
      static_cast<AUTHORITY_INFO_ACCESS*>(X509_get_ext_d2i(certificate, NID_info_access, nullptr, nullptr)),
      &AUTHORITY_INFO_ACCESS_free);
  for (int i = 0; i < sk_ACCESS_DESCRIPTION_num(links.get()); ++i) {
    if (OBJ_obj2nid(sk_ACCESS_DESCRIPTION_value(links.get(), i)->method) == NID_ad_ca_issuers) return true;
  }
  return false;
}

Result<LoadedCertificate> use_certificate(SSL_CTX* context, const TlsCertificate& pair) {
  Result<Pem> chain_pem = read_pem(pair.chain);
  if (!chain_pem) return fail(std::move(chain_pem));
  Result<std::vector<Certificate>> chain = read_certificates(*chain_pem);
  if (!chain) return fail(std::move(chain));
  std::size_t chain_bytes = 0;
  for (const Certificate& certificate : *chain)
    chain_bytes += static_cast<std::size_t>(i2d_X509(certificate.get(), nullptr));
  if (chain_bytes > kMaxTlsChainBytes) {
    return fail(Error::invalid_argument(
        "the {} certificates in {} exceed {} bytes; keep only the leaf certificate and its issuers", chain->size(),
        chain_pem->name, kMaxTlsChainBytes));
  }
  Result<Pem> key_pem = read_pem(pair.key);
  if (!key_pem) return fail(std::move(key_pem));
  const Result<Key> key = read_key(*key_pem);
  if (!key) return fail(Error(key.error()));
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return fail(
        Error::invalid_argument("the key in {} does not match the certificate in {}", key_pem->name, chain_pem->name));
  }
  if (SSL_CTX_use_certificate(context, chain->front().get()) != 1 || SSL_CTX_use_PrivateKey(context, key->get()) != 1) {
    return fail(take_tls_error(Code::kInvalidArgument, "cannot use the certificate in " + chain_pem->name));
  }
  for (std::size_t i = 1; i < chain->size(); ++i) SSL_CTX_add1_chain_cert(context, (*chain)[i].get());
  return LoadedCertificate{.pem = {.chain = std::move(chain_pem->text), .key = std::move(key_pem->text)},
                           .subject = subject_of(chain->front().get()),
                           .begins = std::ranges::max(*chain | std::views::transform(start_of)),
                           .expires = std::ranges::min(*chain | std::views::transform(expiry_of)),
                           .lacks_issuer = chain->size() == 1 && links_to_issuer(chain->front().get())};
}

/// Returns the CAs.
Result<std::vector<Certificate>> trust(SSL_CTX* context, const std::string& authorities) {
  Result<Pem> pem = read_pem(authorities);
  if (!pem) return fail(std::move(pem));
  Result<std::vector<Certificate>> certificates = read_certificates(*pem);
  if (!certificates) return certificates;
  for (const Certificate& certificate : *certificates) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
  }
  Result<std::vector<RevocationList>> lists = read_revocation_lists(*pem);
  if (!lists) return fail(std::move(lists));
  for (const RevocationList& list : *lists) X509_STORE_add_crl(SSL_CTX_get_cert_store(context), list.get());
  if (!lists->empty()) X509_STORE_set_check_revocation(SSL_CTX_get_cert_store(context), &check_revocation);
  // An intermediate CA is trusted without its root, which would bring in all its other intermediates.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  return certificates;
}

Result<ContextPtr> new_context(const SSL_METHOD* method, TlsVersion min_version) {
  ContextPtr context(SSL_CTX_new(method));
  if (!context) {
    return fail(take_tls_error(Code::kFailedPrecondition,
                               "OpenSSL cannot start; correct openssl.cnf or the file that OPENSSL_CONF names"));
  }
  SSL_CTX_set_min_proto_version(context.get(), min_version == TlsVersion::kTls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                         SSL_OP_PRIORITIZE_CHACHA);
  // Idle connections hold no buffers. The chain sent with a certificate is the rest of its file; otherwise
  // OpenSSL would build one from the trusted CAs on every handshake. Read-ahead avoids a separate read for each
  // record header.
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(context.get(), 1);
  if (SSL_CTX_set_cipher_list(context.get(), kTls12Ciphers) != 1 ||
      SSL_CTX_set1_groups_list(context.get(), kGroups) != 1) {
    return fail(take_tls_error(Code::kInternal, "this OpenSSL build does not support the required ciphers"));
  }
  return context;
}

int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
                    unsigned offered_size, void* context) {
  const std::string& ours = static_cast<const ServerContext*>(context)->protocols;
  unsigned char* found = nullptr;
  const int outcome = SSL_select_next_proto(&found, chosen_size, reinterpret_cast<const unsigned char*>(ours.data()),
                                            static_cast<unsigned>(ours.size()), offered, offered_size);
  *chosen = found;
  return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

/// How well the certificate suits the name; 0 if it does not cover it. Being valid counts for more than being exact.
int fitness_of(X509* certificate, const char* name) {
  if (X509_check_host(certificate, name, 0, 0, nullptr) != 1) return 0;
  const bool is_exact = X509_check_host(certificate, name, 0, X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
  return 1 + (is_exact ? 1 : 0) + (is_valid_now(certificate) ? 2 : 0);
}

/// The first of the fittest certificates for each type of key.
std::vector<SSL_CTX*> fittest_certificates(const ServerContext& context, const char* name) {
  const auto key_type = [](SSL_CTX* of) { return EVP_PKEY_get_base_id(SSL_CTX_get0_privatekey(of)); };
  std::vector<SSL_CTX*> fittest;
  int best = 1;
  for (const ContextPtr& candidate : context.by_certificate) {
    const int fitness = fitness_of(SSL_CTX_get0_certificate(candidate.get()), name);
    if (fitness < best) continue;
    if (std::exchange(best, fitness) < fitness) fittest.clear();
    if (std::ranges::count(fittest, key_type(candidate.get()), key_type) == 0) fittest.push_back(candidate.get());
  }
  return fittest;
}

int choose_certificate(SSL* connection, int*, void* context) {
  const char* name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr) return SSL_TLSEXT_ERR_NOACK;
  const std::vector<SSL_CTX*> fittest = fittest_certificates(*static_cast<const ServerContext*>(context), name);
  if (fittest.empty()) return SSL_TLSEXT_ERR_OK;
  SSL_set_SSL_CTX(connection, fittest.front());
  // A connection holds one certificate per type of key, and OpenSSL picks one that the client can verify.
  for (SSL_CTX* other : fittest | std::views::drop(1)) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(other, static_cast<void*>(&chain));
    if (SSL_use_cert_and_key(connection, SSL_CTX_get0_certificate(other), SSL_CTX_get0_privatekey(other), chain, 1) !=
        1)
      return SSL_TLSEXT_ERR_ALERT_FATAL;
  }
  return SSL_TLSEXT_ERR_OK;
}

/// A ticket that is ignored leads to a full handshake, which verifies the client's certificate.
SSL_TICKET_RETURN judge_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t, SSL_TICKET_STATUS status,
                               void*) {
  const bool is_readable = status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
  if (!is_readable || has_expired_peer(session)) return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

/// Connection info callback: detects rejected renegotiation attempts.
void note_refusal(const SSL*, int event, int alert) {
  constexpr int kDescription = 0xff;
  if (event != SSL_CB_WRITE_ALERT || (alert & kDescription) != SSL_AD_NO_RENEGOTIATION) return;
  count_tls_limit("renegotiation");
}

Result<> ask_for_certificates(SSL_CTX* context, const TlsServerOptions& options) {
  if (options.client_ca.empty()) return {};
  const Result<std::vector<Certificate>> authorities = trust(context, options.client_ca);
  if (!authorities) return fail(Error(authorities.error()));
  for (const Certificate& authority : *authorities) SSL_CTX_add_client_CA(context, authority.get());
  const int strict = options.client_certificate_optional ? 0 : SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | strict, nullptr);
  return {};
}

}  // namespace

void count_tls_limit(std::string_view limit) {
  telemetry::current()
      .metrics()
      .counters("tls_limits_total", "Number of times a TLS limit was exceeded", {"limit"})
      .with({limit})
      .increment();
}

void FreeTls::operator()(ssl_ctx_st* context) const { SSL_CTX_free(context); }
void FreeTls::operator()(ssl_st* connection) const { SSL_free(connection); }

Result<std::string> alpn_list(const std::vector<std::string>& protocols) {
  std::string list;
  for (const std::string& protocol : protocols) {
    if (protocol.empty() || protocol.size() > kMaxProtocolBytes) {
      return fail(Error::invalid_argument("\"{}\" is not a valid ALPN protocol name", protocol));
    }
    list.push_back(static_cast<char>(protocol.size()));
    list.append(protocol);
  }
  return list;
}

Result<std::shared_ptr<ServerContext>> make_context(const TlsServerOptions& options) {
  if (options.certificates.empty()) return fail(Error::invalid_argument("a TLS server needs a certificate"));
  if (options.certificates.size() > kMaxTlsCertificates) {
    return fail(Error::invalid_argument("a TLS server cannot have more than {} certificates", kMaxTlsCertificates));
  }
  Result<std::string> protocols = alpn_list(options.protocols);
  if (!protocols) return fail(std::move(protocols));
  auto made = std::make_shared<ServerContext>();
  made->protocols = *std::move(protocols);
  for (const TlsCertificate& certificate : options.certificates) {
    Result<ContextPtr> context = new_context(TLS_server_method(), options.min_version);
    if (!context) return fail(std::move(context));
    if (auto used = use_certificate(context->get(), certificate); !used) return fail(std::move(used));
    made->by_certificate.push_back(*std::move(context));
  }
  // Session settings come from a connection's initial context; CAs and ALPN come from the one that SNI selects.
  SSL_CTX* first = made->by_certificate.front().get();
  SSL_CTX_set_session_cache_mode(first, SSL_SESS_CACHE_OFF);
  for (const ContextPtr& context : made->by_certificate) {
    SSL_CTX_set_session_id_context(context.get(), kSessionContext, sizeof kSessionContext - 1);
    SSL_CTX_set_info_callback(context.get(), &note_refusal);
    if (Result<> asked = ask_for_certificates(context.get(), options); !asked) return fail(std::move(asked));
    if (!made->protocols.empty()) SSL_CTX_set_alpn_select_cb(context.get(), &choose_protocol, made.get());
  }
  SSL_CTX_set_num_tickets(first, 1);
  SSL_CTX_set_session_ticket_cb(first, nullptr, &judge_ticket, nullptr);
  if (made->by_certificate.size() > 1) {
    SSL_CTX_set_tlsext_servername_callback(first, &choose_certificate);
    SSL_CTX_set_tlsext_servername_arg(first, made.get());
  }
  return made;
}

Result<ContextPtr> make_client_context(const TlsClientOptions& options) {
  Result<ContextPtr> made = new_context(TLS_client_method(), options.min_version);
  if (!made) return made;
  SSL_CTX* context = made->get();
  const bool has_named_bundle = ::secure_getenv(X509_get_default_cert_file_env()) != nullptr;
  if (options.ca.empty() && options.accept_any_server && options.certificate.chain.empty() && !has_named_bundle) {
    // Parsing the system's bundle stalls a worker. Its folder is read on demand, and is enough to fill TlsInfo::peer.
    // A client certificate may need the bundle to complete its chain.
    SSL_CTX_set_default_verify_dir(context);
  } else if (options.ca.empty()) {
    SSL_CTX_set_default_verify_paths(context);
    // As with the default paths, a file that cannot be read shows when a peer is not trusted.
    const std::string file = net::internal::fallback_ca_file();
    if (!file.empty() && SSL_CTX_load_verify_file(context, file.c_str()) != 1) ERR_clear_error();
  } else if (auto trusted = trust(context, options.ca); !trusted) {
    return fail(std::move(trusted));
  }
  if (!options.certificate.chain.empty()) {
    if (auto used = use_certificate(context, options.certificate); !used) return fail(std::move(used));
  }
  return made;
}

bool is_pem(std::string_view text) { return text.contains(kPemBegin); }

std::vector<CertificateSlot> slots_of(TlsServerOptions& options) {
  std::vector<CertificateSlot> slots;
  for (TlsCertificate& pair : options.certificates) slots.push_back({&pair.chain, &pair.key});
  if (!options.client_ca.empty()) slots.push_back({&options.client_ca, nullptr});
  return slots;
}

std::vector<CertificateSlot> slots_of(TlsClientOptions& options) {
  std::vector<CertificateSlot> slots;
  if (!options.ca.empty()) slots.push_back({&options.ca, nullptr});
  if (!options.certificate.chain.empty()) slots.push_back({&options.certificate.chain, &options.certificate.key});
  return slots;
}

Result<LoadedCertificate> load_certificate(const TlsCertificate& pair) {
  Result<ContextPtr> trial = new_context(TLS_method(), TlsVersion::kTls12);
  if (!trial) return fail(std::move(trial));
  return use_certificate(trial->get(), pair);
}

Result<LoadedCertificate> load_authorities(const std::string& authorities) {
  Result<Pem> pem = read_pem(authorities);
  if (!pem) return fail(std::move(pem));
  Result<std::vector<Certificate>> certificates = read_certificates(*pem);
  if (!certificates) return fail(std::move(certificates));
  if (auto lists = read_revocation_lists(*pem); !lists) return fail(std::move(lists));
  // While a CA is being replaced, the list has the old one too, whose end is no concern. An intermediate CA needs all
  // of its chain.
  const bool needs_all = is_one_chain(*certificates);
  const auto starts = std::ranges::minmax(*certificates | std::views::transform(start_of));
  const auto ends = std::ranges::minmax(*certificates | std::views::transform(expiry_of));
  return LoadedCertificate{.pem = {.chain = std::move(pem->text)},
                           .subject = subject_of(certificates->front().get()),
                           .begins = needs_all ? starts.max : starts.min,
                           .expires = needs_all ? ends.min : ends.max};
}

bool has_expired_peer(SSL_SESSION* session) {
  const X509* certificate = SSL_SESSION_get0_peer(session);
  return certificate != nullptr && has_expired(certificate);
}

}  // namespace skerry::net
