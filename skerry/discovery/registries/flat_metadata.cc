// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/flat_metadata.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/text.h"

namespace skerry::discovery {
namespace {

bool fits_xml(const std::string& key, const std::string& value) {
  const auto is_letter = [](char c) { return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || c == '_'; };
  const auto is_of_name = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; };
  return !key.empty() && is_letter(key[0]) && std::ranges::all_of(key, is_of_name) &&
         std::ranges::none_of(value, [](char c) { return static_cast<unsigned char>(c) < 0x20; });
}

}  // namespace

net::HostPort registered_address(const Instance& instance) {
  net::HostPort address = *net::HostPort::parse(instance.address);
  if (instance.address.starts_with('[')) address.host = '[' + address.host + ']';
  return address;
}

std::string listed_address(const net::HostPort& registered) {
  return net::HostPort{std::string(trim(registered.host, "[]")), registered.port}.to_string();
}

std::string take_text(TextMap& texts, const std::string& key, std::string fallback) {
  auto pair = texts.extract(key);
  return pair ? std::move(pair.mapped()) : std::move(fallback);
}

TextMap flat_metadata(const Instance& instance, TextMap flat, bool for_xml) {
  flat.insert({{"skerry_id", instance.id},
               {"skerry_namespace", instance.namespace_ == kDefaultNamespace ? "" : instance.namespace_},
               {"skerry_admin_address", instance.admin_address},
               {"skerry_started_at", instance.started_at},
               {"skerry_tags", instance.tags.empty() ? "" : to_json(instance.tags)},
               {"skerry_check", instance.check ? to_json(*instance.check) : ""},
               {"version", instance.version},
               {"zone", instance.zone}});
  std::erase_if(flat, [](const auto& pair) { return pair.second.empty(); });
  TextMap packed;
  for (const auto& [key, value] : instance.metadata) {
    const bool is_plain = !flat.contains(key) && !key.starts_with("skerry_") && (!for_xml || fits_xml(key, value));
    (is_plain ? flat : packed)[key] = value;
  }
  if (!packed.empty()) flat["skerry_packed"] = to_json(packed);
  return flat;
}

void read_flat_metadata(TextMap flat, Instance& instance) {
  instance.id = take_text(flat, "skerry_id", instance.id);
  instance.namespace_ = take_text(flat, "skerry_namespace", instance.namespace_);
  instance.admin_address = take_text(flat, "skerry_admin_address");
  instance.started_at = take_text(flat, "skerry_started_at");
  instance.version = take_text(flat, "version");
  instance.zone = take_text(flat, "zone", instance.zone);
  // A value that cannot be read stays in the metadata, where an operator sees it.
  const auto take_json = [&flat]<class T>(const std::string& key, T& into) {
    if (!flat.contains(key)) return;
    if (Result<T> read = parse_json<T>(flat[key])) {
      into = *std::move(read);
      flat.erase(key);
    }
  };
  take_json("skerry_tags", instance.tags);
  take_json("skerry_check", instance.check);
  take_json("skerry_packed", instance.metadata);
  instance.metadata.merge(flat);
}

}  // namespace skerry::discovery
