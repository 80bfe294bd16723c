// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/script.h"

#include <openssl/sha.h>

#include "skerry/base/encoding.h"

namespace skerry::redis {

Script::Script(std::string source) : source_(std::move(source)) {
  unsigned char digest[SHA_DIGEST_LENGTH] = {};
  SHA1(reinterpret_cast<const unsigned char*>(source_.data()), source_.size(), digest);
  digest_ = hex_encode({reinterpret_cast<const char*>(digest), sizeof(digest)});
}

}  // namespace skerry::redis
