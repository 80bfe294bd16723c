// SPDX-License-Identifier: Apache-2.0
//
// The values that middleware attaches to a request, as a list that costs a request without any only a null pointer.
#pragma once

#include <memory>
#include <utility>

namespace skerry::http::internal {

struct Attachment {
  virtual ~Attachment() = default;
  std::unique_ptr<Attachment> older;
};

template <class T>
struct AttachmentOf final : Attachment {
  explicit AttachmentOf(T attached) : value(std::move(attached)) {}
  T value;
};

}  // namespace skerry::http::internal
