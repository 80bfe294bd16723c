// SPDX-License-Identifier: Apache-2.0
//
// Reads the body of a form, and hands its files to the members of the type Upload (skerry/http/upload.h).
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "skerry/http/internal/parameters.h"
#include "skerry/http/message.h"

namespace skerry::http::internal {

struct FormFile {
  std::string field;
  std::string content_type;
  std::string bytes;
};

struct Form {
  /// The value of a file is its name.
  Parameters fields;
  std::vector<FormFile> files = {};
};

/// Fails with 415 for another content type, with 413 beyond `max_bytes`, and with 400 for a file where `fields` has
/// none or the other way round. `fields` must outlive the task.
Task<Form> read_form_body(Request& request, std::size_t max_bytes, std::span<const ParameterField> fields);

/// While it lives, an Upload that this thread reads moves its content out of `files`. Must not live across a co_await.
class FormFiles {
 public:
  explicit FormFiles(std::vector<FormFile>& files);
  ~FormFiles();
  FormFiles(const FormFiles&) = delete;
  FormFiles& operator=(const FormFiles&) = delete;

 private:
  std::vector<FormFile>* previous_;
};

template <class T>
Result<T> parse_form(Form form) {
  const FormFiles files(form.files);
  return parse_parameters<T>(form.fields);
}

}  // namespace skerry::http::internal
