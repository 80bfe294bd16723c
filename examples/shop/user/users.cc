// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/user/users.h"

namespace shop {

using skerry::Error;
using skerry::Task;

Task<UserResponse> Users::GetUser(UserRequest request) {
  co_await take_processing_time(config_);
  const std::string& user_id = request.user_id();
  if (user_id.empty()) co_return Error::invalid_argument("user_id: expected an id").with_detail("field", "user_id");
  const std::optional<User> user = co_await store_->find(user_id);
  if (!user) co_return Error::not_found("user {} not found", user_id);
  UserResponse response;
  response.set_user_id(user->user_id);
  response.set_name(user->name);
  response.set_age(user->age);
  co_return std::move(response);
}

}  // namespace shop
