// SPDX-License-Identifier: Apache-2.0
//
// A refusal is a definitive business rejection: the request is valid, but the current state does not allow it. It is a
// FAILED_PRECONDITION error (HTTP 409) whose "reason" detail lets programs tell refusals apart.
//
//   co_return refusal(kPaymentDeclined, "the account of user {} does not cover {} cents", user_id, amount_cents);
#pragma once

#include <string>
#include <utility>

#include "skerry/base/error.h"

namespace shop {

inline constexpr const char* kOutOfStock = "OUT_OF_STOCK";
inline constexpr const char* kPaymentDeclined = "PAYMENT_DECLINED";
inline constexpr const char* kAddressNotServed = "ADDRESS_NOT_SERVED";

template <class... Args>
skerry::Error refusal(std::string reason, fmt::format_string<Args...> format, Args&&... args) {
  return skerry::Error::failed_precondition(format, std::forward<Args>(args)...)
      .with_detail("reason", std::move(reason));
}

/// Whether the service definitively rejected the request without side effects. Otherwise the request may have taken
/// effect, or still may.
inline bool is_refusal(const skerry::Error& error) {
  using skerry::Code;
  return error.code() == Code::kFailedPrecondition || error.code() == Code::kNotFound ||
         error.code() == Code::kInvalidArgument;
}

}  // namespace shop
