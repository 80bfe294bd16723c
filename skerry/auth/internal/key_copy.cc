// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/key_copy.h"

#include "skerry/async/blocking.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/base/json.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::auth::internal {

std::string key_copy_file(const std::string& folder, const std::string& issuer, const std::string& url) {
  return folder.empty() ? "" : fmt::format("{}/issuer-{}.json", folder, base64url_encode(sha256(issuer + ' ' + url)));
}

Task<> write_key_copy(std::string file, KeyCopy copy) {
  co_await blocking([file, text = to_json(copy)] { return disk::internal::replace_file(file, text); });
}

Task<KeyCopy> read_key_copy(std::string file) {
  // Two documents, which quoting may double.
  const std::string text =
      co_await blocking([file] { return disk::PosixDisk().read(file, 0, 4 * kMaxProviderResponseBytes); });
  co_return co_await parse_json<KeyCopy>(text);
}

}  // namespace skerry::auth::internal
