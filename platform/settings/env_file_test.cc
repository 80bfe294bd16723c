// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/env_file.h"

#include <gtest/gtest.h>

#include "skerry/config/internal/references.h"

namespace skerry::platform {
namespace {

std::string assignments_in(std::string_view text) {
  const Result<std::vector<EnvAssignment>> entries = parse_env_file(text);
  if (!entries) return entries.error().message();
  std::string all;
  for (const EnvAssignment& entry : *entries) all += fmt::format("{}<{}>", entry.name, entry.value);
  return all;
}

TEST(EnvFile, reads_quotes_comments_and_exports) {
  EXPECT_EQ(assignments_in("# note\n\n export A = b c # note\nB=x#y=z\nC=\nD= # note\nE=#fff"),
            "A<b c>B<x#y=z>C<>D<>E<#fff>");
  EXPECT_EQ(assignments_in("A=\"1\\n\\\"2\n # 3\" # note\nB='\\n\\''\nC=C:\\new"), "A<1\n\"2\n # 3>B<\\n'>C<C:\\new>");
  EXPECT_EQ(assignments_in("\xEF\xBB\xBFX=1\r\nY=\"2\"\r\n"), "X<1>Y<2>");
}

TEST(EnvFile, a_mistake_names_its_line_and_no_value) {
  EXPECT_EQ(assignments_in("A='1\n2'\nB=\"secret\n"), "line 3: the quote is never closed");
  EXPECT_EQ(assignments_in("A\nB: secret"), "line 2: expected NAME=value");
  for (const char* text : {"=1", "A='x'y", "A=\xE9", "A=\u201Cx\u201D", "A\u00A0=1"})
    EXPECT_FALSE(parse_env_file(text)) << text;
}

TEST(EnvFile, variables_resolve_only_what_the_environment_does_not) {
  const auto expanded = [](std::string_view text) {
    const Variables variables{{"ODD", "}${file:x}$"}, {"BLANK", ""}, {"PATH", "other"}};
    return config::internal::expand_references(*with_defaults_from(variables, text), {}).value_or("refused");
  };
  EXPECT_EQ(expanded("${ODD}${ODD:-no} $${ODD}"), "}${file:x}$}${file:x}$ ${ODD}");
  EXPECT_EQ(expanded("${BLANK}${BLANK:-usual}"), "usual");
  EXPECT_EQ(expanded("${BLANK:?needed}"), "refused");
  EXPECT_NE(expanded("${PATH}"), "other");
}

}  // namespace

}  // namespace skerry::platform
