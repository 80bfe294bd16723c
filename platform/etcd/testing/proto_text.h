// SPDX-License-Identifier: Apache-2.0
//
// Test support: requests and responses in protobuf text format, which is easier to read than a series of setters.
#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

namespace skerry::platform::etcd {

/// Parses `text` as a Message. Fails the test on a parse error.
template <class Message>
Message from_text(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

/// The message on one line.
inline std::string to_text(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  printer.PrintToString(message, &text);
  if (!text.empty() && text.back() == ' ') text.pop_back();
  return text;
}

}  // namespace skerry::platform::etcd
