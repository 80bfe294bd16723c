// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/label_index.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "platform/collector/metrics/bytes.h"

namespace skerry::platform::collector::tsdb {
namespace {

/// A Term, its node in the map and its list of series.
constexpr std::size_t kTermOverheadBytes = 160;

}  // namespace

std::uint64_t label_hash(std::string_view name, std::string_view value) {
  const std::hash<std::string_view> hash;
  // Not linear, so that the sum for a series changes when two labels swap their values.
  const std::uint64_t mixed = (hash(name) * 31 ^ hash(value)) * 0x9E3779B97F4A7C15U;
  return mixed ^ mixed >> 29;
}

std::uint64_t series_hash(const Labels& labels) {
  std::uint64_t sum = 0;
  for (const Label& label : labels) sum += label_hash(label.name, label.value);
  return sum;
}

LabelIndex::TermId LabelIndex::intern(std::string_view name, std::string_view value) {
  auto values = names_.find(name);
  if (values == names_.end()) values = names_.emplace(name, Values()).first;
  auto term = values->second.lower_bound(value);
  if (term != values->second.end() && term->first == value) return term->second;
  term = values->second.emplace_hint(term, value, static_cast<TermId>(terms_.size()));
  terms_.push_back({&values->first, &term->first, label_hash(name, value), {}});
  memory_bytes_ += kTermOverheadBytes + name.size() + value.size();
  return term->second;
}

SeriesId LabelIndex::add_terms(std::span<const TermId> terms) {
  const auto series = static_cast<SeriesId>(size());
  for (const TermId term : terms) terms_[term].series.push_back(series);
  series_terms_.insert(series_terms_.end(), terms.begin(), terms.end());
  starts_.push_back(static_cast<std::uint32_t>(series_terms_.size()));
  memory_bytes_ += 3 * terms.size_bytes();
  return series;
}

SeriesId LabelIndex::add(const Labels& labels) {
  std::vector<TermId> terms;
  terms.reserve(labels.size());
  for (const Label& label : labels) terms.push_back(intern(label.name, label.value));
  return add_terms(terms);
}

std::span<const LabelIndex::TermId> LabelIndex::terms_of(SeriesId series) const {
  return std::span(series_terms_).subspan(starts_[series], starts_[series + 1] - starts_[series]);
}

Labels LabelIndex::labels(SeriesId series) const {
  std::vector<Label> labels;
  labels.reserve(terms_of(series).size());
  for (const TermId term : terms_of(series)) labels.push_back({*terms_[term].name, *terms_[term].value});
  return Labels(std::move(labels));
}

bool LabelIndex::equals(SeriesId series, const Labels& labels) const {
  const std::span<const TermId> terms = terms_of(series);
  return std::equal(terms.begin(), terms.end(), labels.begin(), labels.end(), [this](TermId term, const Label& label) {
    return *terms_[term].value == label.value && *terms_[term].name == label.name;
  });
}

std::uint64_t LabelIndex::hash(SeriesId series) const {
  std::uint64_t sum = 0;
  for (const TermId term : terms_of(series)) sum += terms_[term].hash;
  return sum;
}

void LabelIndex::for_each_label(
    const std::function<void(const std::string&, const std::string&, std::span<const SeriesId>)>& visit) const {
  for (const Term& term : terms_) visit(*term.name, *term.value, term.series);
}

// A superset of the result: the shortest list of an equality matcher, or else the union of another matcher's lists.
std::vector<SeriesId> LabelIndex::candidates(std::span<const Matcher> matchers) const {
  const std::vector<SeriesId>* shortest = nullptr;
  std::pair<const Matcher*, const Values*> narrowing;
  for (const Matcher& matcher : matchers) {
    if (matcher.matches("")) continue;
    const auto values = names_.find(matcher.name());
    if (values == names_.end()) return {};
    narrowing = {&matcher, &values->second};
    if (matcher.type() != Matcher::Type::kEqual) continue;
    const auto term = values->second.find(matcher.value());
    if (term == values->second.end()) return {};
    const std::vector<SeriesId>& list = terms_[term->second].series;
    if (shortest == nullptr || list.size() < shortest->size()) shortest = &list;
  }
  if (shortest != nullptr) return *shortest;
  std::vector<SeriesId> all;
  if (narrowing.first == nullptr) {
    all.resize(size());
    std::iota(all.begin(), all.end(), SeriesId{0});
    return all;
  }
  for (const auto& [value, term] : *narrowing.second) {
    if (narrowing.first->matches(value)) all.insert(all.end(), terms_[term].series.begin(), terms_[term].series.end());
  }
  std::ranges::sort(all);
  return all;
}

// Evaluates the matcher once per distinct value.
void LabelIndex::filter(const Matcher& matcher, std::vector<SeriesId>& series) const {
  const auto values = names_.find(matcher.name());
  const std::string* name = values == names_.end() ? nullptr : &values->first;
  const bool matches_absent = matcher.matches("");
  std::vector<bool> known(terms_.size());
  std::vector<bool> matches(terms_.size());
  std::erase_if(series, [&](SeriesId id) {
    for (const TermId term : terms_of(id)) {
      if (terms_[term].name != name) continue;
      if (!known[term]) matches[term] = matcher.matches(*terms_[term].value);
      known[term] = true;
      return !matches[term];
    }
    return !matches_absent;
  });
}

std::vector<SeriesId> LabelIndex::select(std::span<const Matcher> matchers) const {
  std::vector<SeriesId> series = candidates(matchers);
  for (const Matcher& matcher : matchers) {
    if (!series.empty()) filter(matcher, series);
  }
  return series;
}

void LabelIndex::encode(Mark since, std::string& out) const {
  put_varint(out, terms_.size() - since.terms);
  for (const Term& term : std::span(terms_).subspan(since.terms)) {
    put_text(out, *term.name);
    put_text(out, *term.value);
  }
  put_varint(out, size() - since.series);
  for (auto series = static_cast<SeriesId>(since.series); series < size(); ++series) {
    put_varint(out, terms_of(series).size());
    for (const TermId term : terms_of(series)) put_varint(out, term);
  }
}

bool LabelIndex::decode(std::string_view bytes) {
  ByteReader reader(bytes);
  for (std::size_t left = reader.count(); left > 0; --left) {
    const std::string_view name = reader.text();
    const std::string_view value = reader.text();
    if (reader.failed()) return false;
    intern(name, value);
  }
  std::vector<TermId> terms;
  for (std::size_t left = reader.count(); left > 0; --left) {
    terms.resize(reader.count());
    for (TermId& term : terms) {
      term = static_cast<TermId>(reader.varint());
      if (term >= terms_.size()) return false;
    }
    if (reader.failed()) return false;
    add_terms(terms);
  }
  return !reader.failed();
}

}  // namespace skerry::platform::collector::tsdb
