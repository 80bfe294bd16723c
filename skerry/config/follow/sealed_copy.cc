// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/follow/sealed_copy.h"

#include <cstdlib>

#include "skerry/config/internal/local_copy.h"
#include "skerry/config/secrets.h"

namespace skerry::config::internal {

Result<std::string> read_sealed_copy(const std::filesystem::path& path, const std::string& source) {
  const Result<Offer> file = read_local_copy(path, source);
  if (!file) return fail(file.error());
  std::string stored = file->value.value_or("");
  if (!stored.starts_with(kSecretStart)) return stored;
  const Result<KeyRing> keys = KeyRing::load();
  Result<std::string> text = keys ? keys->decrypt(stored) : fail(keys.error());
  if (!text) return fail(Error::data_loss("cannot decrypt {}: {}", path.string(), text.error().message()));
  return text;
}

Result<std::string> write_sealed_copy(const std::filesystem::path& path, const std::string& source,
                                      const std::string& text, const std::string& stored) {
  const Result<KeyRing> keys = KeyRing::load();
  if (!keys) return fail(keys.error());
  // A key file may be empty while it is being replaced.
  if (stored.starts_with(kSecretStart) && (keys->empty() || keys->reencrypt(stored).value_or("") == stored))
    return stored;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the library never sets a variable
  const char* const key_file = std::getenv("SKERRY_SECRET_KEY_FILE");
  if (keys->empty() && key_file != nullptr && *key_file != '\0') {
    return fail(Error::failed_precondition("SKERRY_SECRET_KEY_FILE has no key; add one, or unset that variable"));
  }
  // Without a string there is no document, and a lost key must not make it look as if there had been one.
  Result<std::string> next = keys->empty() || !text.contains('"') ? Result<std::string>(text) : keys->encrypt(text);
  if (!next || *next == stored) return next;
  if (const Result<> written = write_local_copy(path, source, {.value = *next}); !written) return fail(written.error());
  return next;
}

}  // namespace skerry::config::internal
