// SPDX-License-Identifier: Apache-2.0
//
// DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554). Mechanism 1 is SCRAM-SHA-256, and 2 is
// SCRAM-SHA-512.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/protocol/codec.h"
#include "platform/kafka/protocol/error_code.h"

namespace skerry::platform::kafka::protocol {

struct DescribeUserScramCredentialsRequest {
  static constexpr ApiKey kKey = ApiKey::kDescribeUserScramCredentials;

  struct User {
    std::string name;

    void fields(this auto& self, auto& visit) { visit(self.name); }
    friend bool operator==(const User&, const User&) = default;
  };

  /// Null or empty for all.
  std::optional<std::vector<User>> users;

  void fields(this auto& self, auto& visit) { visit(self.users); }
  friend bool operator==(const DescribeUserScramCredentialsRequest&,
                         const DescribeUserScramCredentialsRequest&) = default;
};

struct DescribeUserScramCredentialsResponse {
  static constexpr ApiKey kKey = ApiKey::kDescribeUserScramCredentials;

  struct Credential {
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;

    void fields(this auto& self, auto& visit) {
      visit(self.mechanism);
      visit(self.iterations);
    }
    friend bool operator==(const Credential&, const Credential&) = default;
  };

  struct User {
    std::string name;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message;
    std::vector<Credential> credentials;

    void fields(this auto& self, auto& visit) {
      visit(self.name);
      visit(self.error_code);
      visit(self.error_message);
      visit(self.credentials);
    }
    friend bool operator==(const User&, const User&) = default;
  };

  Milliseconds throttle_time = Milliseconds(0);
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message;
  std::vector<User> users;

  void fields(this auto& self, auto& visit) {
    visit(self.throttle_time);
    visit(self.error_code);
    visit(self.error_message);
    visit(self.users);
  }
  friend bool operator==(const DescribeUserScramCredentialsResponse&,
                         const DescribeUserScramCredentialsResponse&) = default;
};

struct AlterUserScramCredentialsRequest {
  static constexpr ApiKey kKey = ApiKey::kAlterUserScramCredentials;

  struct Deletion {
    std::string name;
    std::int8_t mechanism = 0;

    void fields(this auto& self, auto& visit) {
      visit(self.name);
      visit(self.mechanism);
    }
    friend bool operator==(const Deletion&, const Deletion&) = default;
  };

  struct Upsertion {
    std::string name;
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    Bytes salt;
    Bytes salted_password;

    void fields(this auto& self, auto& visit) {
      visit(self.name);
      visit(self.mechanism);
      visit(self.iterations);
      visit(self.salt);
      visit(self.salted_password);
    }
    friend bool operator==(const Upsertion&, const Upsertion&) = default;
  };

  std::vector<Deletion> deletions;
  std::vector<Upsertion> upsertions;

  void fields(this auto& self, auto& visit) {
    visit(self.deletions);
    visit(self.upsertions);
  }
  friend bool operator==(const AlterUserScramCredentialsRequest&, const AlterUserScramCredentialsRequest&) = default;
};

struct AlterUserScramCredentialsResponse {
  static constexpr ApiKey kKey = ApiKey::kAlterUserScramCredentials;

  struct User {
    std::string name;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message;

    void fields(this auto& self, auto& visit) {
      visit(self.name);
      visit(self.error_code);
      visit(self.error_message);
    }
    friend bool operator==(const User&, const User&) = default;
  };

  Milliseconds throttle_time = Milliseconds(0);
  std::vector<User> users;

  void fields(this auto& self, auto& visit) {
    visit(self.throttle_time);
    visit(self.users);
  }
  friend bool operator==(const AlterUserScramCredentialsResponse&, const AlterUserScramCredentialsResponse&) = default;
};

}  // namespace skerry::platform::kafka::protocol
