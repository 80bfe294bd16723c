// SPDX-License-Identifier: Apache-2.0
//
// The names and files that `skerry ctl config` reads, for any centre.
#pragma once

#include <optional>
#include <string>

#include "cmd/skerry/ctl/config_arguments.h"

#include "skerry/config/archive.h"

namespace skerry::cmd {

/// "-" is standard input.
Result<std::string> read_config_input(const std::string& path);
/// The file that the arguments name, or `current` after their assignments, with its secrets encrypted.
Task<config::Document> read_config_document(ConfigArguments arguments, config::KeyRing keys,
                                            std::optional<config::Document> current);
Task<config::Archive> read_config_archive(std::string path);
/// Without the author and the comment.
config::ImportOptions import_options_of(const ConfigArguments& arguments);

Result<config::ConfigKey> parse_document_name(const std::string& name);
/// Turns NAMESPACE[/GROUP] into the prefix of its documents' names.
Result<std::string> parse_document_scope(std::string prefix);

}  // namespace skerry::cmd
