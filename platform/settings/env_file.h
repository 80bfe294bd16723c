// SPDX-License-Identifier: Apache-2.0
//
// Files of NAME=value lines, such as .env, and the key `env_file` that lists them. No message quotes a value.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform {

using Variables = std::map<std::string, std::string>;

struct EnvFile {
  /// Relative to the project file.
  std::string path;
  bool required = true;

  static Result<EnvFile> parse(std::string_view text);
  void declare(Fields& fields);
};

struct EnvAssignment {
  int line = 1;
  std::string name = {};
  std::string value = {};
  /// It was in single quotes, so its references stay as they are.
  bool is_literal = false;
  /// The line has only a name, which passes the variable on.
  bool is_inherited = false;
};

/// Expands nothing. INVALID_ARGUMENT names the line.
Result<std::vector<EnvAssignment>> parse_env_file(std::string_view bytes);

/// Later assignments win. A value may refer to the environment, to earlier assignments and to `outer`. Blocks.
Result<Variables> read_env_files(const std::vector<EnvFile>& files, const std::filesystem::path& folder,
                                 const Variables& outer = {});

/// Turns each ${NAME} that only `variables` can resolve into ${NAME:-VALUE}. It stays a reference, so that no reader
/// takes a part of the value for syntax. RESOURCE_EXHAUSTED if the text outgrows a project file.
Result<std::string> with_defaults_from(const Variables& variables, std::string_view text);

/// Those of `variables` that the text uses as $NAME or ${NAME}, and that the environment lacks.
Variables variables_used_in(std::string_view text, const Variables& variables);

}  // namespace skerry::platform
