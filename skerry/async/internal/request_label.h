// SPDX-License-Identifier: Apache-2.0
//
// Names the request that the current task serves, for crash reports and the debugger. It copies no text.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "skerry/async/internal/context_values.h"

namespace skerry::internal {

/// Where a value of the kind kTrace has the 16 bytes of its trace id.
inline constexpr std::size_t kTraceIdOffset = sizeof(void*);

class RequestLabel final : ContextValue {
 public:
  /// packaging/skerry_gdb.py reads these three words.
  struct Text {
    const char* method;
    std::size_t method_size;
    const std::string* route;
  };

  /// Both texts must outlive the label. The route may be filled in later.
  RequestLabel(std::string_view method, const std::string* route)
      : ContextValue(ValueKind::kRequestLabel, &text_), text_{method.data(), method.size(), route} {
    enter();
  }

 private:
  std::shared_ptr<const void> share() const override { return nullptr; }
  const Text text_;
};

}  // namespace skerry::internal
