// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/search_routes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "platform/dashboard/api/registry_view.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::dashboard {
namespace {

struct SearchFilter {
  std::string q;
};
BOOST_DESCRIBE_STRUCT(SearchFilter, (), (q))

void match_service(const std::string& name, std::string detail, const std::string& text, std::vector<SearchHit>& hits) {
  if (!lower_case(name).contains(lower_case(text))) return;
  hits.push_back(
      {"service", name, std::move(detail), "#/services/" + http::percent_encode(name), name.size() == text.size()});
}

Task<std::vector<SearchHit>> search_group(ApiGroup* group, std::string text) {
  std::vector<SearchHit> hits;
  const std::vector<ExpectedService> services = co_await group->services();
  for (const ExpectedService& service : services) match_service(service.name, service.state, text, hits);
  std::vector<SearchHit> own = co_await group->search(text);
  for (SearchHit& hit : own) hits.push_back(std::move(hit));
  co_return hits;
}

Task<std::vector<SearchHit>> search_registry(ReadRegistry read, std::string text) {
  std::vector<SearchHit> hits;
  const RegistryView registry = view_of(co_await read());
  for (const ServiceView& service : registry.services) {
    match_service(service.name, "registered", text, hits);
    if (std::ranges::find(service.instances, text, &InstanceView::id) == service.instances.end()) continue;
    hits.push_back({"instance", text, "of " + service.name, "#/services/" + http::percent_encode(service.name)});
  }
  co_return hits;
}

Task<> keep_hits(Task<std::vector<SearchHit>> search, Result<std::vector<SearchHit>>* hits) {
  *hits = co_await with_timeout(kSourceTimeout, std::move(search)).result();
}

}  // namespace

void SearchRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/search", [this](http::FromQuery<SearchFilter> filter) { return search_everywhere(filter->q); });
}

Task<SearchResults> SearchRoutes::search_everywhere(std::string text) const {
  // IDs are often copied from JSON, with their quotes.
  constexpr std::string_view kAround = " \t\r\n\"'";
  text = std::string(trim(text, kAround));
  if (text.empty() || text.size() > kMaxSearchTextBytes || !is_utf8(text)) {
    co_return invalid_field("q", fmt::format("expected an ID or a name of up to {} bytes", kMaxSearchTextBytes));
  }
  // One for each source, and the last one for the registry.
  std::vector<Result<std::vector<SearchHit>>> found(sources_.size() + 1);
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (std::size_t index = 0; index < sources_.size(); ++index) {
      scope.go([&, index] { return keep_hits(search_group(sources_[index].get(), text), &found[index]); });
    }
    co_await keep_hits(search_registry(options_.read_registry, text), &found.back());
  });
  SearchResults results;
  std::set<std::string> links;
  for (const bool exact : {true, false}) {
    for (const Result<std::vector<SearchHit>>& hits : found) {
      if (!hits) continue;
      for (const SearchHit& hit : *hits) {
        if (hit.exact != exact || results.hits.size() == kMaxSearchHits) continue;
        if (links.insert(hit.link).second) results.hits.push_back(hit);
      }
    }
  }
  for (std::size_t index = 0; index < found.size(); ++index) {
    if (found[index]) continue;
    const std::string subject = index < sources_.size() ? sources_[index]->subject() : "the registry";
    results.failures.push_back(fmt::format("cannot search {}: {}", subject, found[index].error().message()));
  }
  co_return results;
}

}  // namespace skerry::platform::dashboard
