// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/search/regressions.h"

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::size_t kMaxRegressionBytes = std::size_t{4} << 20;

Result<std::string> regressions_text(const std::string& file) {
  Result<std::string> text = read_file(file, kMaxRegressionBytes);
  if (!text && text.error().code() == Code::kNotFound) return "";
  if (!text) return text;
  // Not UTF-16, because lines are appended to the file.
  if (text->contains('\0')) return fail(Error::invalid_argument("{}: save the file as UTF-8", file));
  return decode_saved_text(*text);
}

}  // namespace

Result<Regressions> read_regressions(const std::string& file) {
  const Result<std::string> text = regressions_text(file);
  if (!text) return fail(text.error());
  Regressions schedules;
  std::string_view rest = *text;
  for (int number = 1; !rest.empty(); ++number) {
    std::string_view line = take_until(rest, '\n');
    line = trim(take_until(line, '#'), " \t");
    if (line.empty()) continue;
    if (!line.contains('=')) return fail(Error::invalid_argument("{}:{}: expected Suite.case=SCHEDULE", file, number));
    const std::string_view name = trim(take_until(line, '='));
    Result<Schedule> schedule = parse_schedule(trim(line));
    if (!schedule) return fail(std::move(schedule).error().annotate(fmt::format("{}:{}", file, number)));
    schedules[std::string(name)].push_back(*std::move(schedule));
  }
  return schedules;
}

Result<> keep_regression(const std::string& file, const std::string& test, const Schedule& schedule,
                         std::string_view comment) {
  Result<Regressions> kept = read_regressions(file);
  if (!kept) return fail(kept.error());
  if (std::ranges::count((*kept)[test], schedule) > 0) return {};
  const std::string before = regressions_text(file).value_or("");
  std::error_code ignored;
  const std::uintmax_t size_before = before.empty() ? 0 : std::filesystem::file_size(file, ignored);
  std::ofstream out(file, std::ios::app);
  if (before.empty()) out << "# Schedules that once failed. Their tests run them first, so commit this file.";
  if (!before.ends_with('\n')) out << '\n';
  out << fmt::format("{}={}  # {}\n", test, to_string(schedule), take_until(comment, '\n')) << std::flush;
  if (out) return {};
  const Error error = system_error(errno, file);
  // Half a line would make the whole file invalid.
  out.close();
  std::filesystem::resize_file(file, size_before, ignored);
  return fail(error);
}

}  // namespace skerry::platform::simulator
