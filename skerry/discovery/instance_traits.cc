// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/instance_traits.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/discovery/internal/settings.h"

namespace skerry::discovery {
namespace {

std::vector<std::string> comma_separated(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    item = trim(item, " ");
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

Result<std::map<std::string, std::string>> parse_metadata(const std::string& text) {
  if (text.starts_with('{')) return parse_json<std::map<std::string, std::string>>(text);
  std::map<std::string, std::string> metadata;
  for (const std::string& pair : comma_separated(text)) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return fail(Error::invalid_argument("expected NAME=VALUE,NAME=VALUE or a JSON object"));
    }
    metadata[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return metadata;
}

Result<HealthCheck> parse_check(const std::string& text) {
  if (text.starts_with('{')) return parse_json<HealthCheck>(text, {.unknown_fields = UnknownFields::kReject});
  const std::size_t colon = text.find(':');
  const Result<CheckKind> kind = parse_json<CheckKind>(to_json(text.substr(0, colon)));
  if (!kind || (colon != std::string::npos && *kind != CheckKind::kHttp && *kind != CheckKind::kGrpc)) {
    return fail(Error::invalid_argument("expected http, http:/PATH, tcp, grpc, grpc:SERVICE or ttl"));
  }
  HealthCheck check{.kind = *kind, .path = colon == std::string::npos ? "" : text.substr(colon + 1)};
  if (Result<> valid = check.validate(); !valid) return fail(std::move(valid));
  return check;
}

}  // namespace

Result<InstanceTraits> parse_traits(const TraitTexts& texts) {
  const std::string all = texts.version + texts.zone + texts.tags + texts.metadata;
  if (all.size() > kMaxTraitsBytes || !is_utf8(all)) {
    return fail(Error::invalid_argument("the version, zone, tags and metadata must be UTF-8 of at most {} bytes in all",
                                        kMaxTraitsBytes));
  }
  const Result<std::uint32_t> weight = parse_weight(texts.weight.empty() ? "1" : texts.weight);
  if (!weight) return fail(Error::invalid_argument("--weight: {}", weight.error().message()));
  Result<std::map<std::string, std::string>> metadata = parse_metadata(texts.metadata);
  if (!metadata) return fail(std::move(metadata).error().annotate("--metadata"));
  InstanceTraits traits{.version = texts.version,
                        .zone = texts.zone,
                        .weight = *weight,
                        .tags = comma_separated(texts.tags),
                        .metadata = *std::move(metadata)};
  if (texts.check.empty()) return traits;
  Result<HealthCheck> check = parse_check(texts.check);
  if (!check) return fail(std::move(check).error().annotate("--check"));
  traits.check = *std::move(check);
  return traits;
}

}  // namespace skerry::discovery
