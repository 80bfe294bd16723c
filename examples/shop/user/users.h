// SPDX-License-Identifier: Apache-2.0
//
// Users implements the `user` service over gRPC and, through the annotations in its .proto file, over HTTP.
#pragma once

#include <memory>
#include <utility>

#include "examples/shop/service_config.h"
#include "examples/shop/user/user_store.h"
#include "user.skerry.h"

namespace shop {

class Users final : public UserService {
 public:
  explicit Users(std::shared_ptr<UserStore> store, skerry::Live<ServiceConfig> config = skerry::Live(ServiceConfig()))
      : store_(std::move(store)), config_(std::move(config)) {}

  /// Takes the configured processing time.
  skerry::Task<UserResponse> GetUser(UserRequest request) override;

 private:
  const std::shared_ptr<UserStore> store_;
  const skerry::Live<ServiceConfig> config_;
};

}  // namespace shop
