// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/secrets.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>

#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/json.h"
#include "skerry/base/utf8.h"
#include "skerry/config/internal/references.h"

namespace skerry::config {
namespace {

constexpr std::string_view kSecretReference = "${secret:";
constexpr std::string_view kSecretPurpose = "skerry-config";
constexpr std::size_t kKeyIdDigits = 8;

std::string variable_or_empty(const std::string& name) {
  const char* value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): the library never sets a variable
  return value == nullptr ? "" : value;
}

// Replaces each part of the text that reaches from `start` to the next `end`, both included.
Result<std::string> replace_spans(std::string_view text, std::string_view start, char end,
                                  const std::function<Result<std::string>(std::string_view)>& replace) {
  std::string replaced;
  std::size_t done = 0;
  for (std::size_t at = text.find(start); at != std::string_view::npos; at = text.find(start, done)) {
    const std::size_t last = text.find(end, at);
    Result<std::string> part = last == std::string_view::npos
                                   ? fail(Error::invalid_argument("{} has no closing {}", start, end))
                                   : replace(text.substr(at, last + 1 - at));
    if (!part) {
      const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
      return fail(std::move(part).error().annotate(fmt::format("line {}", line)));
    }
    replaced.append(text.substr(done, at - done)).append(*part);
    done = last + 1;
  }
  return replaced.append(text.substr(done));
}

Result<std::string> referenced_secret(std::string_view name, const std::filesystem::path& folder) {
  if (name.starts_with(internal::kFileReference)) {
    return internal::read_secret(folder / name.substr(internal::kFileReference.size()));
  }
  std::string value = variable_or_empty(std::string(name));
  if (!value.empty()) return value;
  // The name is not quoted, because its author may have written the secret itself there.
  return fail(Error::invalid_argument("the environment variable in ${{secret:VARIABLE}} is empty or not set"));
}

}  // namespace

std::string KeyRing::generate_key() { return base64_encode(auth::internal::random_bytes()); }

Result<KeyRing> KeyRing::parse(std::string_view text) {
  constexpr std::string_view kSeparators = ", \t\n";
  const Result<std::string> decoded = decode_saved_text(text);
  if (!decoded) return fail(decoded.error());
  KeyRing ring;
  for (std::string_view rest = *decoded; !rest.empty();) {
    const bool is_comment = rest.starts_with('#');
    const std::string_view word = rest.substr(0, is_comment ? rest.find('\n') : rest.find_first_of(kSeparators));
    rest.remove_prefix(std::max<std::size_t>(word.size(), 1));
    if (is_comment || word.empty()) continue;
    std::optional<std::string> bytes = base64_decode(word);
    if (!bytes || bytes->size() != auth::internal::kSecretBytes) {
      return fail(Error::invalid_argument("key {}: expected 32 bytes in Base64, as `skerry ctl config keygen` prints",
                                          ring.keys_.size() + 1));
    }
    std::string id = hex_encode(auth::internal::sha256(*bytes)).substr(0, kKeyIdDigits);
    ring.keys_.push_back({.id = std::move(id), .bytes = *std::move(bytes)});
  }
  return ring;
}

Result<KeyRing> KeyRing::load(std::filesystem::path file) {
  if (file.empty()) file = variable_or_empty("SKERRY_SECRET_KEY_FILE");
  const Result<std::string> text = file.empty() ? variable_or_empty("SKERRY_SECRET_KEYS") : internal::read_secret(file);
  if (!text) return fail(Error(text.error()).annotate("cannot read the secret keys"));
  Result<KeyRing> ring = parse(*text);
  if (!ring) return fail(std::move(ring).error().annotate(file.empty() ? "SKERRY_SECRET_KEYS" : file.string()));
  return ring;
}

Result<std::string> KeyRing::encrypt(std::string_view plain) const {
  if (empty()) {
    return fail(Error::failed_precondition(
        "no key to encrypt with; create one with `skerry ctl config keygen` and set SKERRY_SECRET_KEY_FILE"));
  }
  if (!is_utf8(plain)) return fail(Error::invalid_argument("the secret is not UTF-8; encode it as Base64"));
  const Key& key = keys_.front();
  return fmt::format("{}{}.{})", kSecretStart, key.id, auth::internal::seal(key.bytes, kSecretPurpose, plain));
}

Result<std::string> KeyRing::open(std::string_view secret) const {
  const Error altered = Error::invalid_argument("an encrypted secret is incomplete or altered; encrypt it again");
  const std::string_view inner = secret.substr(kSecretStart.size(), secret.size() - kSecretStart.size() - 1);
  const std::string_view id = inner.substr(0, kKeyIdDigits);
  if (inner.find('.') != kKeyIdDigits || !hex_decode(id)) return fail(altered);
  const auto key = std::ranges::find(keys_, id, &Key::id);
  if (key == keys_.end()) {
    return fail(Error::failed_precondition(
        "a secret needs the key {}; add that key to SKERRY_SECRET_KEY_FILE or SKERRY_SECRET_KEYS", id));
  }
  std::optional<std::string> plain = auth::internal::unseal(key->bytes, kSecretPurpose, inner.substr(id.size() + 1));
  if (!plain) return fail(altered);
  return *std::move(plain);
}

bool KeyRing::uses_first_key(std::string_view secret) const {
  return !empty() && secret.substr(kSecretStart.size()).starts_with(keys_.front().id);
}

Result<std::string> KeyRing::decrypt(std::string_view document, std::vector<std::string>* revealed) const {
  const bool is_json = has_secret(document) && parse_json_value(without_bom(document)).has_value();
  return replace_spans(document, kSecretStart, ')', [&](std::string_view secret) -> Result<std::string> {
    Result<std::string> plain = open(secret);
    if (plain && revealed != nullptr) revealed->push_back(*plain);
    if (!plain || !is_json) return plain;
    std::string quoted;
    append_json_string(quoted, *plain);
    return quoted.substr(1, quoted.size() - 2);
  });
}

// Each secret is reused once, so that the document does not reveal which of its secrets are equal.
class KeyRing::Reuse {
 public:
  Reuse(const KeyRing& ring, std::string_view previous, std::string_view document) : ring_(ring) {
    (void)replace_spans(previous, kSecretStart, ')', [&](std::string_view secret) -> Result<std::string> {
      Result<std::string> plain = ring.open(secret);
      if (plain && ring.uses_first_key(secret) && !document.contains(secret)) known_.emplace(*plain, secret);
      return std::string();
    });
  }

  Result<std::string> encrypt(const std::string& plain) {
    const auto found = known_.lower_bound(plain);
    if (found == known_.end() || found->first != plain) return ring_.encrypt(plain);
    return std::move(known_.extract(found).mapped());
  }

 private:
  const KeyRing& ring_;
  std::multimap<std::string, std::string> known_;
};

Result<std::string> KeyRing::reencrypt(std::string_view document, std::string_view previous) const {
  Reuse reuse(*this, previous, document);
  return replace_spans(document, kSecretStart, ')', [&](std::string_view secret) -> Result<std::string> {
    Result<std::string> plain = open(secret);
    if (!plain) return plain;
    if (uses_first_key(secret)) return std::string(secret);
    return reuse.encrypt(*plain);
  });
}

Result<std::string> KeyRing::encrypt_references(std::string_view document, const std::filesystem::path& folder,
                                                std::string_view previous) const {
  Reuse reuse(*this, previous, document);
  return replace_spans(document, kSecretReference, '}', [&](std::string_view reference) -> Result<std::string> {
    reference.remove_prefix(kSecretReference.size());
    reference.remove_suffix(1);
    Result<std::string> plain = referenced_secret(reference, folder);
    if (!plain) return plain;
    return reuse.encrypt(*plain);
  });
}

}  // namespace skerry::config
