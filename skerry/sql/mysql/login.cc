// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/login.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <array>
#include <memory>
#include <utility>

#include "skerry/base/byte_order.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/mysql/wire.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::string_view kSha2Plugin = "caching_sha2_password", kNativePlugin = "mysql_native_password";
constexpr std::size_t kNonceBytes = 20;
constexpr std::uint32_t kTlsCapability = 0x800;
// LONG_PASSWORD, LONG_FLAG, PROTOCOL_41, TRANSACTIONS, SECURE_CONNECTION, MULTI_RESULTS, PS_MULTI_RESULTS and
// PLUGIN_AUTH. Without LOCAL_FILES and MULTI_STATEMENTS, the server asks for no file and runs one statement of a text.
constexpr std::uint32_t kCapabilities = 0x1 | 0x4 | 0x200 | 0x2000 | 0x8000 | 0x20000 | 0x40000 | 0x80000;

std::string login_header(std::uint32_t capabilities) {
  std::string out;
  append_integer(out, capabilities);
  append_integer(out, std::uint32_t{1} << 30U);  // the largest payload
  append_integer(out, std::uint8_t{45});         // utf8mb4
  out.resize(32);
  return out;
}

unsigned char* raw(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::string digest(const EVP_MD* kind, std::string_view bytes) {
  std::string out(static_cast<std::size_t>(EVP_MD_get_size(kind)), '\0');
  EVP_Digest(bytes.data(), bytes.size(), raw(out), nullptr, kind, nullptr);
  return out;
}

std::string masked(std::string bytes, std::string_view mask) {
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(bytes[i] ^ mask[i % mask.size()]);
  return bytes;
}

Result<std::optional<std::string>> encrypted(std::string secret, std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> source(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                         BIO_free);
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PUBKEY(source.get(), nullptr, no_passphrase, nullptr), EVP_PKEY_free);
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
      key ? EVP_PKEY_CTX_new(key.get(), nullptr) : nullptr, EVP_PKEY_CTX_free);
  auto size = static_cast<std::size_t>(key ? EVP_PKEY_get_size(key.get()) : 0);
  std::string out(size, '\0');
  if (context && EVP_PKEY_encrypt_init(context.get()) > 0 &&
      EVP_PKEY_CTX_set_rsa_padding(context.get(), RSA_PKCS1_OAEP_PADDING) > 0 &&
      EVP_PKEY_encrypt(context.get(), raw(out), &size, raw(secret), secret.size()) > 0)
    return out;
  ERR_clear_error();
  return fail(Error::unauthenticated("cannot encrypt the password with the server's RSA key; use TLS"));
}

bool is_supported(std::string_view version, bool is_mariadb) {
  constexpr std::string_view kDisguise = "5.5.5-";
  if (is_mariadb && version.starts_with(kDisguise)) version.remove_prefix(kDisguise.size());
  version = version.substr(0, version.find_first_not_of("0123456789."));
  std::array<int, 3> parts{};
  for (int& part : parts) part = parse_number<int>(take_until(version, '.')).value_or(0);
  return parts >= (is_mariadb ? std::array{10, 6, 0} : std::array{8, 0, 17});
}

}  // namespace

Result<Greeting> read_greeting(std::string_view packet) {
  if (packet.starts_with(kErrorPacket)) return fail(server_error(packet));
  FieldReader fields(packet);
  const std::uint64_t protocol = fields.integer(1);
  const std::string_view version = fields.until_nul();
  Greeting greeting{.is_mariadb = version.contains("MariaDB")};
  fields.bytes(4);  // the connection's ID
  greeting.nonce = fields.bytes(8);
  fields.bytes(1);
  greeting.offers_tls = (fields.integer(2) & kTlsCapability) != 0;
  fields.bytes(16);  // the character set, the status, further capabilities and reserved bytes
  greeting.nonce += fields.bytes(kNonceBytes - 8);
  fields.until_nul();
  greeting.plugin = fields.until_nul() == kSha2Plugin ? kSha2Plugin : kNativePlugin;
  if (protocol != 10 || fields.failed()) return fail(malformed_reply());
  if (is_supported(version, greeting.is_mariadb)) return greeting;
  const char* cause = version.contains("TiDB") ? ", and TiDB has no serializable transactions" : "";
  return fail(Error::failed_precondition("the server has version {}{}; Skerry needs MySQL 8.0.17 or MariaDB 10.6",
                                         version, cause));
}

std::string tls_request() { return login_header(kCapabilities | kTlsCapability); }

std::string Login::proof() const {
  if (password_.empty()) return {};
  const bool is_sha2 = greeting_.plugin == kSha2Plugin;
  const EVP_MD* kind = is_sha2 ? EVP_sha256() : EVP_sha1();
  const std::string once = digest(kind, password_), twice = digest(kind, once);
  return masked(once, digest(kind, is_sha2 ? twice + greeting_.nonce : greeting_.nonce + twice));
}

std::string Login::start(std::string_view user) {
  std::string out = transport_ == Transport::kTls ? tls_request() : login_header(kCapabilities);
  const std::string response = proof();
  out.append(user) += '\0';
  out.append(1, static_cast<char>(response.size())).append(response).append(greeting_.plugin) += '\0';
  return out;
}

Result<std::optional<std::string>> Login::take(std::string_view packet) {
  constexpr std::string_view kKnownFromCache = "\1\3", kNeedsPassword = "\1\4";
  if (packet.starts_with(kErrorPacket)) return fail(server_error(packet));
  is_done_ = packet.starts_with(kOkPacket);
  if (is_done_) return std::nullopt;
  if (packet.starts_with(kEofPacket) && !std::exchange(has_switched_, true)) {
    FieldReader fields(packet.substr(1));
    greeting_.plugin = fields.until_nul();
    // MySQL also names a plugin at random for a user who does not exist.
    if (greeting_.plugin != kSha2Plugin && greeting_.plugin != kNativePlugin)
      return fail(Error::unauthenticated(
          "the server asks for a login by {}; check the user's name, or change the account to {} or {}",
          greeting_.plugin, kSha2Plugin, kNativePlugin));
    greeting_.nonce = fields.bytes(kNonceBytes);
    if (!fields.failed()) return proof();
  } else if (packet.starts_with('\1') && greeting_.plugin == kSha2Plugin) {
    if (std::exchange(awaits_key_, false))
      return encrypted(masked(password_ + '\0', greeting_.nonce), packet.substr(1));
    if (packet == kKnownFromCache) return std::nullopt;
    awaits_key_ = transport_ == Transport::kTcp;
    if (packet == kNeedsPassword) return awaits_key_ ? std::string("\2") : password_ + '\0';
  }
  return fail(malformed_reply());
}

}  // namespace skerry::sql::internal::mysql
