// SPDX-License-Identifier: Apache-2.0
//
// DescribeClientQuotas (KIP-546). The broker has no quotas, but kafka-configs asks for them whenever it describes a
// user.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/protocol/codec.h"
#include "platform/kafka/protocol/error_code.h"

namespace skerry::platform::kafka::protocol {

struct DescribeClientQuotasRequest {
  static constexpr ApiKey kKey = ApiKey::kDescribeClientQuotas;

  struct Component {
    std::string entity_type;
    std::int8_t match_type = 0;
    std::optional<std::string> match;

    void fields(this auto& self, auto& visit) {
      visit(self.entity_type);
      visit(self.match_type);
      visit(self.match);
    }
    friend bool operator==(const Component&, const Component&) = default;
  };

  std::vector<Component> components;
  bool strict = false;

  void fields(this auto& self, auto& visit) {
    visit(self.components);
    visit(self.strict);
  }
  friend bool operator==(const DescribeClientQuotasRequest&, const DescribeClientQuotasRequest&) = default;
};

struct DescribeClientQuotasResponse {
  static constexpr ApiKey kKey = ApiKey::kDescribeClientQuotas;

  Milliseconds throttle_time = Milliseconds(0);
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message;
  /// Always empty, so the layout of an entry is not declared.
  std::vector<std::int8_t> entries;

  void fields(this auto& self, auto& visit) {
    visit(self.throttle_time);
    visit(self.error_code);
    visit(self.error_message);
    visit(self.entries);
  }
  friend bool operator==(const DescribeClientQuotasResponse&, const DescribeClientQuotasResponse&) = default;
};

}  // namespace skerry::platform::kafka::protocol
