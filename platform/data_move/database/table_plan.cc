// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/table_plan.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/events/internal/moved_events.h"

namespace skerry::platform::data_move {
namespace {

template <class Range, class Projection>
auto find_named(const Range& range, const std::string& name, Projection name_of) {
  const auto exact = std::ranges::find(range, name, name_of);
  if (exact != range.end()) return exact;
  return std::ranges::find_if(
      range, [&](const std::string& other) { return equals_ignoring_case(other, name); }, name_of);
}

// A default would be right for a service's new column, but the library fills its own as it adds them.
Result<> add_library_columns(TablePlan& plan, const std::vector<TargetColumn>& columns) {
  if (plan.source == "skerry_outbox") {
    for (const std::string_view name : events::internal::kServerOutboxColumns) {
      const auto found = std::ranges::find(columns, name, &TargetColumn::name);
      if (found != columns.end()) plan.written.push_back(*found);
    }
  }
  for (const TargetColumn& column : columns) {
    if (column.is_generated || std::ranges::count(plan.written, column.name, &TargetColumn::name) > 0) continue;
    return fail(Error::failed_precondition(
        "an older Skerry wrote the table {}; build the service with this version, and start it once on SQLite",
        plan.source));
  }
  return {};
}

}  // namespace

bool has_rows_to_move(const std::string& table) {
  return table != "skerry_migrations" && table != "skerry_outbox_lease";
}

bool is_library_table(const std::string& table) { return table.starts_with("skerry_"); }

Result<TablePlan> plan_table(const std::string& table, const std::vector<SourceColumn>& columns,
                             const TargetTables& target) {
  const auto found = find_named(target, table, &TargetTables::value_type::first);
  if (found == target.end()) {
    return fail(Error::failed_precondition(
        "the migrations create no table {} on PostgreSQL; add a migration or create the table there, or leave it "
        "behind with --skip-table",
        table));
  }
  TablePlan plan{.source = table, .target = found->first};
  for (const SourceColumn& column : columns) {
    const auto counterpart = find_named(found->second, column.name, &TargetColumn::name);
    if (counterpart == found->second.end() && !column.is_generated) {
      return fail(Error::failed_precondition(
          "the table {} has no column {} on PostgreSQL; add a migration that creates it", plan.target, column.name));
    }
    if (counterpart == found->second.end() || counterpart->is_generated) continue;
    if (column.is_row_id && !counterpart->has_default && !is_library_table(table))
      plan.unnumbered_key = counterpart->name;
    plan.read.push_back(column);
    plan.written.push_back(*counterpart);
  }
  // The library records how it has created its tables, which differs between the engines.
  if (table == "skerry_fills") plan.condition = "substr(name, 1, 7) <> 'skerry_'";
  if (!is_library_table(table)) return plan;
  if (Result<> added = add_library_columns(plan, found->second); !added) return fail(std::move(added));
  return plan;
}

}  // namespace skerry::platform::data_move
