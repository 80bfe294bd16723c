// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/migration.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include "platform/gateway/combinations/protections.h"
#include "platform/settings/settings_document.h"

namespace skerry::platform::gateway {
namespace {

/// A protection that a route has been given can reach a narrower route only in the next round.
constexpr int kMaxMigrationRounds = 16;

/// Where a message of SettingsDocument::mistakes() points. The key need not be written.
struct MistakePlace {
  boost::json::object* mapping = nullptr;
  std::string key = {};
  std::string_view problem = {};
  /// The keys that lead from the section to `key`, and that one.
  std::vector<std::string> keys = {};
  /// Set below `routes`.
  std::optional<std::size_t> route = std::nullopt;
};

/// The number at the start of the text.
std::size_t leading_index(std::string_view text) {
  std::size_t index = 0;
  std::from_chars(text.data(), text.data() + text.size(), index);
  return index;
}

/// A written key may contain dots and colons, as the URL of an upstream does.
std::string leading_key(const boost::json::object& mapping, std::string_view path) {
  std::string_view found = path.substr(0, path.find_first_of(".[:"));
  for (const auto& member : mapping) {
    const std::string_view key = member.key();
    if (key.size() > found.size() && path.starts_with(key) && path.find_first_of(".[:", key.size()) == key.size())
      found = key;
  }
  return std::string(found);
}

std::optional<MistakePlace> locate_mistake(boost::json::value& section, std::string_view message) {
  MistakePlace place;
  boost::json::value* value = &section;
  message.remove_prefix(std::string_view("gateway").size());
  while (value != nullptr) {
    if (message.starts_with('[') && value->is_array()) {
      const std::size_t index = leading_index(message.substr(1));
      if (place.keys == std::vector<std::string>{"routes"}) place.route = index;
      value = value->get_array().if_contains(index);
      message.remove_prefix(message.find(']') + 1);
      continue;
    }
    if (!message.starts_with('.') || !value->is_object()) break;
    place.mapping = &value->get_object();
    place.key = place.keys.emplace_back(leading_key(*place.mapping, message.substr(1)));
    message.remove_prefix(place.key.size() + 1);
    if (message.starts_with(": ")) {
      place.problem = message.substr(2);
      return place;
    }
    value = place.mapping->if_contains(place.key);
  }
  return std::nullopt;
}

/// One pass over the mistakes of a section.
class MigrationRound {
 public:
  explicit MigrationRound(boost::json::object& section) : section_(section) {}

  /// Returns what it has done, or nothing for a mistake that it leaves.
  std::string_view repair(const MistakePlace& place) {
    const auto says = [&](std::string_view text) { return place.problem.contains(text); };
    boost::json::object& mapping = *place.mapping;
    if (says("does not inherit this key")) return inherit(place);
    if (says("the key has no value") || (place.key == "audience" && is_null(place))) return drop_empty_key(place);
    if (says("this has no effect") || says("has no value, which") || says("with the other spelling")) {
      mapping.erase(place.key);
      return "it is ignored";
    }
    if (says("so it is not checked")) return refuse_all_tokens(place);
    if (says("replaces the default's remove")) {
      const boost::json::value removed = section_.at("defaults").at(place.key).at("remove");
      mapping[place.key].as_object()["remove"] = removed;
      return "the default's list applies";
    }
    if (says("does not restrict the route")) {
      mapping[place.key] = nullptr;
    } else if (says("the default has no effect with files")) {
      mapping[place.key] = "false";
    } else if (says("::/0 includes IPv4")) {
      mapping[place.key].as_array().emplace_back("0.0.0.0/0");
    } else if (says("public without saying so")) {
      section_["default_access"] = "allow";
    } else if (says("a TCP route lets its clients")) {
      mapping[place.key] = boost::json::array{"::/0"};
    } else if (says("takes this route again")) {
      mapping.erase(place.key);
      mapping["respond"] = boost::json::object{{"status", "508"}};
      return "the route answers 508";
    } else {
      return {};
    }
    return "it applies as written";
  }

  /// Comes last, so that no repair undoes it.
  void close_routes() {
    for (const std::size_t index : closed_) route(index)["deny_addresses"] = boost::json::array{"::/0", "0.0.0.0/0"};
  }

 private:
  static bool is_null(const MistakePlace& place) {
    return place.mapping->contains(place.key) && place.mapping->at(place.key).is_null();
  }

  static std::string_view refuse_all_tokens(const MistakePlace& place) {
    (*place.mapping)[place.key] = "(empty)";
    return "the provider accepts no token";
  }

  boost::json::object& route(std::size_t index) { return section_.at("routes").at(index).as_object(); }

  bool has_default(std::string_view key) const {
    const boost::json::value* defaults = section_.if_contains("defaults");
    const boost::json::value* value =
        defaults != nullptr && defaults->is_object() ? defaults->get_object().if_contains(key) : nullptr;
    return value != nullptr && *value != boost::json::value("none") && *value != boost::json::value("any");
  }

  std::string_view drop_empty_key(const MistakePlace& place) {
    const std::vector<std::string>& keys = place.keys;
    if (keys.front() == "default_access") {
      section_["default_access"] = "deny";
      return "it counts as deny";
    }
    if (keys.front() == "auth" && std::ranges::count(keys, "introspection") > 0 &&
        (place.key == "audience" || place.key == "issuer"))
      return refuse_all_tokens(place);
    place.mapping->erase(place.key);
    const bool is_of_route = keys.size() > 1 && (place.route || keys.front() == "defaults");
    // Of the header rules, only `remove` protects.
    if (!is_of_route || std::ranges::count(kProtections, keys[1], &Protection::key) == 0 ||
        (keys[1] == "request_headers" && place.key != "remove"))
      return "it is ignored";
    if (place.route) {
      closed_.insert(*place.route);
      return "the route is closed";
    }
    const boost::json::value* routes = section_.if_contains("routes");
    for (std::size_t i = 0; routes != nullptr && routes->is_array() && i < routes->get_array().size(); ++i) {
      if (routes->at(i).is_object() && !route(i).contains(keys[1])) closed_.insert(i);
    }
    return "the routes that rely on it are closed";
  }

  std::string_view inherit(const MistakePlace& place) {
    const std::size_t model = leading_index(place.problem.substr(place.problem.find('[') + 1));
    boost::json::value wanted = route(model)[place.key];
    if (boost::json::value* own = place.mapping->if_contains(place.key); own != nullptr && own->is_object()) {
      own->get_object()["remove"] = wanted.at("remove");
    } else if (place.key == "request_headers") {
      (*place.mapping)[place.key] = boost::json::object{{"remove", wanted.at("remove")}};
    } else {
      (*place.mapping)[place.key] = std::move(wanted);
    }
    if (!has_default(place.key)) return "it has the protection of that route";
    // One key cannot hold the demands of both that route and the defaults.
    closed_.insert(*place.route);
    return "the route is closed";
  }

  boost::json::object& section_;
  std::set<std::size_t> closed_;
};

std::vector<std::string> mistakes_of_section(const boost::json::value& section, const SettingsSource& source) {
  const SettingsDocument document(section);
  check_section(document.root(
      "gateway", {.folder = source.folder, .references = References::kExpanded, .remote_keys = source.remote_keys}));
  return document.mistakes();
}

}  // namespace

std::vector<std::string> migrate_section(boost::json::value& section, const SettingsSource& source) {
  std::vector<std::string> changes;
  for (int count = 0; count < kMaxMigrationRounds && section.is_object(); ++count) {
    const std::size_t before = changes.size();
    MigrationRound round(section.get_object());
    for (const std::string& mistake : mistakes_of_section(section, source)) {
      const std::optional<MistakePlace> place = locate_mistake(section, mistake);
      const std::string_view done = place ? round.repair(*place) : std::string_view();
      if (!done.empty()) changes.push_back(fmt::format("{} (until then, {})", mistake, done));
    }
    round.close_routes();
    if (changes.size() == before) break;
  }
  return changes;
}

}  // namespace skerry::platform::gateway
