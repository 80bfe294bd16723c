// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/letter_filter.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <utility>

#include "platform/operations/message_view.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

Result<events::Time> filter_time(std::string_view name, const std::optional<std::string>& text, events::Time now,
                                 events::Time fallback) {
  if (!text) return fallback;
  if (const auto time = events::parse_time(*text)) return *time;
  if (const auto age = parse_go_nanoseconds(*text)) {
    const std::chrono::duration<double, std::nano> ago(*age);
    return ago >= now.time_since_epoch() ? events::Time() : now - std::chrono::floor<std::chrono::milliseconds>(ago);
  }
  return fail(Error::invalid_argument("{}: expected a time such as 2026-01-02T03:04:05Z, or an age such as 2h", name));
}

bool has_event_type(const skerry::kafka::Record& record, std::string_view wanted) {
  std::string type = header_or_empty(record, "ce_type");
  if (type.empty()) {
    boost::json::object fields;
    add_event_fields(fields, record, nullptr);
    if (const auto* structured = fields["attributes"].get_object().if_contains("type"))
      type = std::string(structured->get_string());
  }
  return wanted.ends_with('*') ? type.starts_with(wanted.substr(0, wanted.size() - 1)) : type == wanted;
}

}  // namespace

Result<LetterPredicate> predicate_of(const LetterFilter& filter, events::Time now) {
  for (const auto& [name, text] :
       {std::pair("type", filter.type), std::pair("key", filter.key), std::pair("error", filter.error)}) {
    if (text && text->empty()) return fail(Error::invalid_argument("{}: must not be empty", name));
  }
  if (filter.reason && !events::parse_dead_reason(*filter.reason)) {
    return fail(Error::invalid_argument("reason: expected not-an-event, unknown-type, failed, permanent or held"));
  }
  Result<events::Time> from = filter_time("from", filter.from, now, events::Time::min());
  if (!from) return fail(std::move(from));
  Result<events::Time> to = filter_time("to", filter.to, now, events::Time::max());
  if (!to) return fail(std::move(to));
  if (*to <= *from) return fail(Error::invalid_argument("to: expected a time after `from`"));
  return LetterPredicate([filter, first = *from, end = *to](const events::DeadLetter& letter) {
    const events::DeathCertificate& death = letter.death;
    if (death.died_at < first || (filter.to && death.died_at >= end)) return false;
    if (filter.key && letter.record.key != filter.key) return false;
    if (filter.reason && events::dead_reason_name(death.reason) != *filter.reason) return false;
    if (filter.error && !lower_case(death.error).contains(lower_case(*filter.error))) return false;
    return !filter.type || has_event_type(letter.record, *filter.type);
  });
}

}  // namespace skerry::platform
