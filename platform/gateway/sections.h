// SPDX-License-Identifier: Apache-2.0
//
// Sections holds the settings of the gateway's features by their type, so that routes and options do not depend on
// those types. Copies share the values, which are immutable.
#pragma once

#include <memory>
#include <typeindex>
#include <utility>
#include <vector>

namespace skerry::platform::gateway {

class Sections {
 public:
  /// Returns the defaults if the section is not set. A linear search: call it when a stage is built, not per request.
  template <class T>
  const T& get() const {
    for (const auto& [type, value] : sections_) {
      if (type == typeid(T)) return *static_cast<const T*>(value.get());
    }
    static const T kDefaults{};
    return kDefaults;
  }

  template <class T>
  void set(T value) {
    std::erase_if(sections_, [](const auto& section) { return section.first == typeid(T); });
    sections_.emplace(sections_.begin(), typeid(T), std::make_shared<const T>(std::move(value)));
  }

  bool empty() const { return sections_.empty(); }

 private:
  std::vector<std::pair<std::type_index, std::shared_ptr<const void>>> sections_;
};

}  // namespace skerry::platform::gateway
