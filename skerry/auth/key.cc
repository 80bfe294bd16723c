// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <optional>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/openssl.h"
#include "skerry/base/defer.h"
#include "skerry/base/json.h"

namespace skerry::auth {
namespace {

using internal::input;
using internal::length;
using internal::output;
using internal::Owned;

constexpr int kMinRsaBits = 2048;
constexpr int kMaxRsaBits = 8192;

struct Algorithm {
  std::string_view name;
  std::string_view family;
  const char* digest;
  /// The size of a curve's coordinate, or the minimum size of a secret.
  std::size_t bytes;
};

constexpr Algorithm kAlgorithms[] = {
    {"RS256", "RSA", "SHA256", 0},    {"RS384", "RSA", "SHA384", 0},    {"RS512", "RSA", "SHA512", 0},
    {"PS256", "RSA", "SHA256", 0},    {"PS384", "RSA", "SHA384", 0},    {"PS512", "RSA", "SHA512", 0},
    {"ES256", "P-256", "SHA256", 32}, {"ES384", "P-384", "SHA384", 48}, {"ES512", "P-521", "SHA512", 66},
    {"HS256", "oct", "SHA256", 32},   {"HS384", "oct", "SHA384", 48},   {"HS512", "oct", "SHA512", 64},
    {"EdDSA", "Ed25519", nullptr, 32}};

const Algorithm* find_algorithm(std::string_view name) {
  const Algorithm* found = std::ranges::find(kAlgorithms, name, &Algorithm::name);
  return found == std::end(kAlgorithms) ? nullptr : found;
}

struct Jwk {
  std::optional<std::string> kty, kid, use, alg, crv, x, y, n, e;
  std::optional<std::vector<std::string>> key_ops;
};
BOOST_DESCRIBE_STRUCT(Jwk, (), (kty, kid, use, alg, crv, x, y, n, e, key_ops))

struct Jwks {
  std::vector<Jwk> keys;
};
BOOST_DESCRIBE_STRUCT(Jwks, (), (keys))

/// An error left in the thread's queue would be attributed to the next TLS call.
void clear_openssl_errors() { ERR_clear_error(); }

BIGNUM* to_number(std::string_view bytes) { return BN_bin2bn(input(bytes), length(bytes), nullptr); }

std::string to_bytes(const BIGNUM* number, std::size_t min_size) {
  std::string bytes(std::max(min_size, static_cast<std::size_t>(BN_num_bytes(number))), '\0');
  BN_bn2binpad(number, output(bytes), length(bytes));
  return bytes;
}

std::string key_parameter(const EVP_PKEY* pair, const char* name, std::size_t min_size = 0) {
  BIGNUM* number = nullptr;
  if (EVP_PKEY_get_bn_param(pair, name, &number) != 1) return {};
  const Owned<BIGNUM> owned(number, BN_free);
  return internal::base64url_encode(to_bytes(number, min_size));
}

/// Empty for an unsupported or weak key.
std::string_view family_of(const EVP_PKEY* pair) {
  if (EVP_PKEY_is_a(pair, "ED25519") == 1) return "Ed25519";
  if (EVP_PKEY_is_a(pair, "RSA") == 1) {
    const int bits = EVP_PKEY_get_bits(pair);
    return bits >= kMinRsaBits && bits <= kMaxRsaBits ? "RSA" : "";
  }
  std::array<char, 64> group{};
  if (EVP_PKEY_get_group_name(pair, group.data(), group.size(), nullptr) != 1) return {};
  const char* curve = EC_curve_nid2nist(OBJ_sn2nid(group.data()));
  return curve != nullptr ? curve : "";
}

Jwk public_jwk(const EVP_PKEY* pair, const Algorithm& algorithm) {
  if (algorithm.family == "RSA") {
    return {
        .kty = "RSA", .n = key_parameter(pair, OSSL_PKEY_PARAM_RSA_N), .e = key_parameter(pair, OSSL_PKEY_PARAM_RSA_E)};
  }
  if (algorithm.family == "Ed25519") {
    std::size_t size = algorithm.bytes;
    std::string point(size, '\0');
    EVP_PKEY_get_raw_public_key(pair, output(point), &size);
    return {.kty = "OKP", .crv = "Ed25519", .x = internal::base64url_encode(point)};
  }
  return {.kty = "EC",
          .crv = std::string(algorithm.family),
          .x = key_parameter(pair, OSSL_PKEY_PARAM_EC_PUB_X, algorithm.bytes),
          .y = key_parameter(pair, OSSL_PKEY_PARAM_EC_PUB_Y, algorithm.bytes)};
}

/// Some providers pad the encoding, or omit the leading zeros of a coordinate.
std::string jwk_bytes(const std::optional<std::string>& member, std::size_t min_size = 0) {
  if (!member) return {};
  const std::string bytes = internal::base64url_decode(member->substr(0, member->find('='))).value_or("");
  return std::string(min_size - std::min(min_size, bytes.size()), '\0') + bytes;
}

EVP_PKEY* build_public_key(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* pair = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &pair, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  return pair;
}

EVP_PKEY* import_jwk(const Jwk& jwk) {
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (jwk.kty == "RSA") {
    const Owned<BIGNUM> modulus(to_number(jwk_bytes(jwk.n)), BN_free);
    const Owned<BIGNUM> exponent(to_number(jwk_bytes(jwk.e)), BN_free);
    // With an exponent of 1, anyone could sign.
    if (BN_num_bits(exponent.get()) < 2) return nullptr;
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    return build_public_key("RSA", builder.get());
  }
  if (jwk.kty == "OKP" && jwk.crv == "Ed25519") {
    const std::string point = jwk_bytes(jwk.x);
    return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, input(point), point.size());
  }
  if (jwk.kty != "EC" || !jwk.crv) return nullptr;
  const Algorithm* curve = std::ranges::find(kAlgorithms, std::string_view(*jwk.crv), &Algorithm::family);
  if (curve == std::end(kAlgorithms)) return nullptr;
  const std::string point = '\x04' + jwk_bytes(jwk.x, curve->bytes) + jwk_bytes(jwk.y, curve->bytes);
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, jwk.crv->c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return build_public_key("EC", builder.get());
}

// OpenSSL encodes an ECDSA signature as DER, and JWS as two numbers of fixed size (RFC 7518 section 3.4).
std::string ecdsa_from_der(std::string_view der, std::size_t size) {
  const unsigned char* next = input(der);
  const Owned<ECDSA_SIG> signature(d2i_ECDSA_SIG(nullptr, &next, length(der)), ECDSA_SIG_free);
  return to_bytes(ECDSA_SIG_get0_r(signature.get()), size) + to_bytes(ECDSA_SIG_get0_s(signature.get()), size);
}

std::string ecdsa_to_der(std::string_view numbers, std::size_t size) {
  if (numbers.size() != 2 * size) return {};
  const Owned<ECDSA_SIG> signature(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(signature.get(), to_number(numbers.substr(0, size)), to_number(numbers.substr(size)));
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(signature.get(), nullptr)), '\0');
  unsigned char* next = output(der);
  i2d_ECDSA_SIG(signature.get(), &next);
  return der;
}

/// Returns null on failure.
Owned<EVP_MD_CTX> begin_signature(decltype(&EVP_DigestSignInit_ex) begin, EVP_PKEY* pair, const Algorithm& algorithm) {
  Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;
  bool ready = context && begin(context.get(), &options, algorithm.digest, nullptr, nullptr, pair, nullptr) == 1;
  if (ready && algorithm.name.starts_with("PS")) {
    ready = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;
  }
  if (!ready) context.reset();
  return context;
}

EVP_PKEY* read_pem_key(decltype(&PEM_read_bio_PUBKEY) read, std::string_view pem) {
  const Owned<BIO> source(BIO_new_mem_buf(pem.data(), length(pem)), BIO_free_all);
  const auto no_password_prompt = [](char*, int, int, void*) { return -1; };
  return source ? read(source.get(), nullptr, no_password_prompt, nullptr) : nullptr;
}

}  // namespace

bool is_supported_algorithm(std::string_view name) { return find_algorithm(name) != nullptr; }

Result<Key> Key::adopt(EVP_PKEY* pair, std::string_view algorithm, bool is_private) {
  const Defer clear(&clear_openssl_errors);
  if (pair == nullptr) return fail(Error::invalid_argument("expected a PEM public key or an unencrypted private key"));
  Key key;
  key.pair_.reset(pair, EVP_PKEY_free);
  key.family_ = family_of(pair);
  if (key.algorithm().empty()) {
    return fail(Error::invalid_argument("unsupported key; use RSA with {} to {} bits, P-256, P-384, P-521 or Ed25519",
                                        kMinRsaBits, kMaxRsaBits));
  }
  key.only_algorithm_ = algorithm;
  if (key.algorithm().empty())
    return fail(Error::invalid_argument("{} keys do not support {}", key.family_, algorithm));
  key.is_private_ = is_private;
  if (is_private) {
    key.id_ = internal::base64url_encode(internal::sha256(to_json(public_jwk(pair, *find_algorithm(key.algorithm())))));
  }
  return key;
}

Result<Key> Key::generate(std::string_view algorithm) {
  const Algorithm* found = find_algorithm(algorithm);
  if (found == nullptr) return fail(Error::invalid_argument("unknown algorithm \"{}\"; try ES256 or RS256", algorithm));
  const std::string family(found->family);
  if (family == "oct") return from_secret(internal::random_bytes(found->bytes), algorithm);
  if (family == "RSA")
    return adopt(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{kMinRsaBits}), algorithm, true);
  if (family == "Ed25519") return adopt(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), algorithm, true);
  return adopt(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", family.c_str()), algorithm, true);
}

Result<Key> Key::from_pem(std::string_view pem, std::string_view algorithm) {
  const bool is_private = pem.contains("PRIVATE KEY-----");
  return adopt(read_pem_key(is_private ? PEM_read_bio_PrivateKey : PEM_read_bio_PUBKEY, pem), algorithm, is_private);
}

Result<Key> Key::from_secret(std::string secret, std::string_view algorithm) {
  if (secret.contains("-----BEGIN ")) return fail(Error::invalid_argument("a PEM key cannot be an HMAC secret"));
  Key key;
  key.secret_ = std::move(secret);
  key.family_ = "oct";
  key.only_algorithm_ = algorithm;
  if (key.algorithm().empty()) {
    return fail(Error::invalid_argument("a secret needs at least 32 bytes for HS256, 48 for HS384 and 64 for HS512"));
  }
  return key;
}

Result<std::vector<Key>> Key::from_jwks(std::string_view json) {
  Result<Jwks> document = parse_json<Jwks>(json);
  if (!document) return fail(std::move(document).error().annotate("invalid JWKS"));
  if (document->keys.size() > kMaxJwksKeys)
    return fail(Error::invalid_argument("the JWKS has more than {} keys", kMaxJwksKeys));
  std::vector<Key> keys;
  for (const Jwk& jwk : document->keys) {
    if (jwk.use.value_or("sig") != "sig" ||
        (jwk.key_ops && std::ranges::count(*jwk.key_ops, std::string_view("verify")) == 0))
      continue;
    Result<Key> key = adopt(import_jwk(jwk), jwk.alg.value_or(""), false);
    if (!key) continue;
    key->id_ = jwk.kid.value_or("");
    keys.push_back(*std::move(key));
  }
  if (keys.empty()) return fail(Error::invalid_argument("the JWKS has no supported public signature key"));
  return keys;
}

std::string Key::to_jwks(const std::vector<Key>& keys) {
  Jwks document;
  for (const Key& key : keys) {
    if (!key.pair_) continue;
    Jwk& jwk = document.keys.emplace_back(public_jwk(key.pair_.get(), *find_algorithm(key.algorithm())));
    jwk.use = "sig";
    if (!key.id_.empty()) jwk.kid = key.id_;
    if (!key.only_algorithm_.empty()) jwk.alg = key.only_algorithm_;
  }
  return to_json(document);
}

std::string_view Key::algorithm() const {
  for (const Algorithm& candidate : kAlgorithms) {
    if (supports(candidate.name)) return candidate.name;
  }
  return {};
}

bool Key::supports(std::string_view algorithm) const {
  const Algorithm* found = find_algorithm(algorithm);
  return found != nullptr && found->family == family_ && (only_algorithm_.empty() || only_algorithm_ == algorithm) &&
         (pair_ || secret_.size() >= found->bytes);
}

Result<std::string> Key::sign(std::string_view message) const {
  const Algorithm& chosen = *find_algorithm(algorithm());
  if (!pair_) return internal::hmac(chosen.digest, secret_, message);
  if (!is_private_) return fail(Error::failed_precondition("a public key cannot sign; load the private key"));
  const Defer clear(&clear_openssl_errors);
  const Owned<EVP_MD_CTX> context = begin_signature(EVP_DigestSignInit_ex, pair_.get(), chosen);
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(pair_.get()));
  std::string signature(size, '\0');
  if (!context || EVP_DigestSign(context.get(), output(signature), &size, input(message), message.size()) != 1) {
    return fail(Error::internal("OpenSSL cannot sign with {}", chosen.name));
  }
  signature.resize(size);
  return chosen.name.starts_with("ES") ? ecdsa_from_der(signature, chosen.bytes) : signature;
}

Result<std::string> Key::private_pem() const {
  const Defer clear(&clear_openssl_errors);
  const Owned<BIO> sink(BIO_new(BIO_s_mem()), BIO_free_all);
  if (!is_private_ || PEM_write_bio_PrivateKey(sink.get(), pair_.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return fail(Error::failed_precondition("only a private key can be exported as PEM"));
  }
  std::string pem(BIO_ctrl_pending(sink.get()), '\0');
  BIO_read(sink.get(), pem.data(), length(pem));
  return pem;
}

bool Key::verify(std::string_view algorithm, std::string_view message, std::string_view signature) const {
  if (!supports(algorithm)) return false;
  const Algorithm& chosen = *find_algorithm(algorithm);
  if (!pair_) return internal::is_same_secret(internal::hmac(chosen.digest, secret_, message), signature);
  const Defer clear(&clear_openssl_errors);
  const std::string encoded =
      algorithm.starts_with("ES") ? ecdsa_to_der(signature, chosen.bytes) : std::string(signature);
  const Owned<EVP_MD_CTX> context = begin_signature(EVP_DigestVerifyInit_ex, pair_.get(), chosen);
  return context &&
         EVP_DigestVerify(context.get(), input(encoded), encoded.size(), input(message), message.size()) == 1;
}

}  // namespace skerry::auth
