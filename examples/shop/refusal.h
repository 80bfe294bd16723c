// SPDX-License-Identifier: Apache-2.0
//
// A refusal is a definitive business rejection: the request is valid, but the current state does not allow it. It is a
// FAILED_PRECONDITION error (HTTP 409) whose "reason" detail lets programs tell refusals apart.
//
//   co_return refusal(kPaymentDeclined, "the account of user {} does not cover {} cents", user_id, amount_cents);
#pragma once

#include <string>
#include <string_view>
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

/// Returns the refusal's reason, or the name of the error's code if it has none. Valid as long as the error.
inline std::string_view reason_of(const skerry::Error& error) {
  const std::string_view reason = error.detail("reason");
  return reason.empty() ? code_name(error.code()) : reason;
}

/// Whether the service definitively rejected the request without side effects. Otherwise the request may have taken
/// effect, or still may.
inline bool is_refusal(const skerry::Error& error) {
  using skerry::Code;
  return error.code() == Code::kFailedPrecondition || error.code() == Code::kNotFound ||
         error.code() == Code::kInvalidArgument;
}

}  // namespace shop
