// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/compression/content_coding.h"

#include <algorithm>
#include <array>

#include "skerry/http/internal/characters.h"

namespace skerry::http::internal {
namespace {

/// The codings in the order in which they are preferred.
constexpr std::array kPreferred{ContentCoding::kZstd, ContentCoding::kBrotli, ContentCoding::kGzip};

constexpr int kFullWeight = 1000;

/// A weight in thousandths (RFC 9110 section 12.4.2); 0, which refuses, for one that is malformed.
int parse_weight(std::string_view text) {
  if (text.empty() || text.size() > 5 || (text[0] != '0' && text[0] != '1')) return 0;
  if (text.size() > 1 && text[1] != '.') return 0;
  int weight = text[0] == '1' ? kFullWeight : 0;
  int place = kFullWeight / 10;
  for (const char digit : text.substr(std::min<std::size_t>(text.size(), 2))) {
    if (!is_digit(digit)) return 0;
    weight += (digit - '0') * place;
    place /= 10;
  }
  return std::min(weight, kFullWeight);
}

/// What one member of the list says: "gzip;q=0.5".
struct Member {
  std::string_view name;
  int weight = kFullWeight;
};

Member parse_member(std::string_view text) {
  const std::size_t semicolon = text.find(';');
  Member member{.name = trim(text.substr(0, semicolon))};
  if (semicolon == std::string_view::npos) return member;
  const std::string_view parameter = trim(text.substr(semicolon + 1));
  const bool is_weight = parameter.size() >= 2 && to_lower(parameter[0]) == 'q' && parameter[1] == '=';
  member.weight = is_weight ? parse_weight(parameter.substr(2)) : 0;
  return member;
}

}  // namespace

std::string_view coding_name(ContentCoding coding) {
  switch (coding) {
    case ContentCoding::kBrotli:
      return "br";
    case ContentCoding::kZstd:
      return "zstd";
    case ContentCoding::kGzip:
      break;
  }
  return "gzip";
}

std::optional<ContentCoding> coding_from_name(std::string_view name) {
  if (equals_ignoring_case(name, "x-gzip")) return ContentCoding::kGzip;
  for (const ContentCoding coding : kPreferred) {
    if (equals_ignoring_case(name, coding_name(coding))) return coding;
  }
  return std::nullopt;
}

std::optional<ContentCoding> choose_coding(const Headers& headers) {
  std::array<std::optional<int>, kPreferred.size()> weights;
  std::optional<int> rest;
  int as_it_is = 0;
  for (const Headers::Field field : headers) {
    if (field.name != "accept-encoding") continue;
    for (std::string_view list = field.value; !list.empty();) {
      const std::size_t comma = std::min(list.find(','), list.size());
      const Member member = parse_member(list.substr(0, comma));
      list.remove_prefix(std::min(comma + 1, list.size()));
      if (member.name == "*") rest = member.weight;
      if (equals_ignoring_case(member.name, "identity")) as_it_is = member.weight;
      if (const auto coding = coding_from_name(member.name)) weights[static_cast<std::size_t>(*coding)] = member.weight;
    }
  }
  std::optional<ContentCoding> best;
  int best_weight = 0;
  for (const ContentCoding coding : kPreferred) {
    const int weight = weights[static_cast<std::size_t>(coding)].value_or(rest.value_or(0));
    if (weight <= best_weight) continue;
    best = coding;
    best_weight = weight;
  }
  return best_weight >= as_it_is ? best : std::nullopt;
}

}  // namespace skerry::http::internal
