// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/internal/sha256.h"

#include <openssl/evp.h>

#include "skerry/base/check.h"

namespace skerry::platform::etcd {

struct Sha256::State {
  EVP_MD_CTX* context = EVP_MD_CTX_new();

  State() = default;
  ~State() { EVP_MD_CTX_free(context); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;
};

Sha256::Sha256() : state_(std::make_unique<State>()) {
  const bool begun = EVP_DigestInit_ex(state_->context, EVP_sha256(), nullptr) == 1;
  SKERRY_CHECK(begun, "cannot initialize SHA-256 in OpenSSL");
}

Sha256::~Sha256() = default;

void Sha256::add(std::string_view bytes) { EVP_DigestUpdate(state_->context, bytes.data(), bytes.size()); }

std::string Sha256::finish() {
  std::string digest(kBytes, '\0');
  EVP_DigestFinal_ex(state_->context, reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

}  // namespace skerry::platform::etcd
