// SPDX-License-Identifier: Apache-2.0
//
// Decides which type each argument has for the server, and in which form it is sent.
//
// An undeclared parameter takes the type that its place suggests, which lets a duration fill a bigint column and an
// integer a text column. But where several types would do, the server picks one without knowing the argument:
// `array -> ?` looks for a key. So the session asks what the server infers. If that does not suit the argument, and the
// statement is also valid with the argument's own type, it declares that one.
#pragma once

#include <functional>

#include "skerry/async/task.h"
#include "skerry/sql/postgres/statement_text.h"
#include "skerry/sql/value.h"

namespace skerry::sql::internal::postgres {

using TypeList = std::vector<unsigned>;

struct TypePlan {
  /// Zero leaves a type to the server.
  TypeList declared;
  /// What the server then uses, with each domain replaced by its base type.
  TypeList actual;
};

/// Arguments with the same signature share a plan. It is empty if they need none, as in most statements.
std::string type_signature(const StatementText& text, std::span<const Value> arguments);

/// Parses the statement with the declared types, and returns the actual ones.
using DescribeTypes = std::function<Task<TypeList>(TypeList declared)>;
/// Whether other types might avoid the error. A DescribeTypes must leave the transaction usable after it.
bool is_type_error(const Error& error);
Task<TypePlan> plan_types(const StatementText* text, std::span<const Value> arguments, DescribeTypes describe);
/// Says which argument may lose its meaning as a parameter of these types, or is empty.
std::string find_hazard(const StatementText& text, std::span<const Value> arguments, const TypeList& types);

/// Whether the argument is a double that would come back from a `real` as another number.
bool is_too_fine_for_real(const Value& argument);
Error rounded_by_real(std::size_t index, std::string_view statement);
/// Refuses such an argument for a `real` column, unless a cast asks for the rounding. Types may be missing.
Result<> check_reals(const StatementText& text, std::span<const Value> arguments, const TypeList& types);

/// Whether the form of the argument depends on the type of its parameter.
bool has_several_forms(const Value& argument);
/// The plain values for parameters of these types, or nothing if the arguments are plain. Types may be missing.
std::vector<Value> wire_values(const StatementText& text, std::span<const Value> arguments, const TypeList& types);

}  // namespace skerry::sql::internal::postgres
