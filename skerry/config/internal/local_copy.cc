// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/local_copy.h"

#include <string_view>
#include <system_error>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/json.h"
#include "skerry/config/registry/journal.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/disk/internal/simulated_disk.h"

namespace skerry::config::internal {
namespace {

// More than etcd accepts in one request by default.
constexpr std::size_t kMaxLocalCopyBytes = std::size_t{2} << 20;

struct CopyHead {
  std::string source;
  std::int64_t version = 0;
  bool exists = false;
  std::string digest;
};
BOOST_DESCRIBE_STRUCT(CopyHead, (), (source, version, exists, digest))

}  // namespace

Result<> write_local_copy(const std::filesystem::path& path, const std::string& source, const Offer& offer) {
  const std::string value = offer.value.value_or("");
  const std::string bytes =
      to_json(CopyHead{source, offer.version, offer.value.has_value(), digest_of(value)}) + '\n' + value;
  if (bytes.size() > kMaxLocalCopyBytes) {
    return fail(Error::resource_exhausted("the document has more than {} bytes", kMaxLocalCopyBytes));
  }
  std::error_code ignored;
  if (disk::internal::simulated_disk(path) == nullptr &&
      std::filesystem::create_directories(path.parent_path(), ignored)) {
    std::filesystem::permissions(path.parent_path(), std::filesystem::perms::owner_all, ignored);
  }
  return disk::internal::replace_file(path, bytes);
}

Result<Offer> read_local_copy(const std::filesystem::path& path, const std::string& source) {
  std::error_code unknown;
  disk::Disk* simulated = disk::internal::simulated_disk(path);
  if (simulated == nullptr && !std::filesystem::exists(path, unknown) && !unknown)
    return fail(Error::not_found("no {}", path.string()));
  const Result<std::string> bytes =
      simulated != nullptr ? simulated->read(path, 0, kMaxLocalCopyBytes) : read_file(path, kMaxLocalCopyBytes);
  if (!bytes) return fail(bytes.error());
  const std::size_t end = bytes->find('\n');
  const Result<CopyHead> head = parse_json<CopyHead>(std::string_view(*bytes).substr(0, end));
  if (!head || end == std::string::npos || head->digest != digest_of(std::string_view(*bytes).substr(end + 1))) {
    return fail(Error::data_loss("{} is damaged or was edited", path.string()));
  }
  if (head->source != source) return fail(Error::not_found("{} is from another registry", path.string()));
  return Offer{.value = head->exists ? std::optional(bytes->substr(end + 1)) : std::nullopt, .version = head->version};
}

}  // namespace skerry::config::internal
