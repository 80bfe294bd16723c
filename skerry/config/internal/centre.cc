// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/centre.h"

#include "skerry/config/centres/document_names.h"

namespace skerry::config::internal {
namespace {

Error read_only(std::string_view title) {
  return Error::make(Code::kUnimplemented, "{} is read-only; change the repository that it serves", title);
}

}  // namespace

std::vector<ConfigKey> Centre::layers_of(const ConfigKey& key, bool has_fields, const Reader& reader) const {
  return layer_keys(key, has_fields, reader);
}

Task<std::vector<CentreLayer>> Centre::read_layers(std::vector<ConfigKey> keys, bool) {
  std::vector<CentreLayer> layers;
  for (ConfigKey& key : keys) layers.push_back(co_await read(std::move(key)));
  co_return layers;
}

Task<> Centre::run() { co_return; }

Task<std::vector<ConfigKey>> Centre::list() {
  co_return Error::make(Code::kUnimplemented, "{} does not let clients list documents; name one with `get`", title_);
}

Task<std::string> Centre::write(ConfigKey, CentreDocument) { co_return read_only(title_); }

Task<> Centre::remove(ConfigKey, CentreDocument) { co_await read_only(title_); }

}  // namespace skerry::config::internal
