// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/profile_report.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <ranges>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/profile/internal/pprof.h"

namespace skerry::profile {
namespace {

constexpr std::size_t kMaxListedCallers = 8;
// The boxes that are counted before the narrowest are left out.
constexpr std::size_t kMaxCountedNodes = 500'000;

// The value in the profile, and in the base.
using Pair = std::array<double, 2>;

std::int64_t whole(double value) { return std::llround(std::clamp(value, -0x1p62, 0x1p62)); }

constexpr std::string_view kServiceOwner = "service";

// An inlined function has no namespace, so the file counts too.
std::string_view owner_of(std::string_view name, std::string_view file) {
  const std::size_t folder = file.rfind("skerry/");
  const bool is_in_skerry = folder != std::string_view::npos && (folder == 0 || file[folder - 1] == '/') &&
                            !file.contains("/examples/") && !file.contains("/tests/");
  if (name.starts_with("skerry::") || is_in_skerry) return "skerry";
  const bool is_installed = file.starts_with("/usr/include/") || file.starts_with("/usr/local/include/") ||
                            file.contains("include/c++/") || file.contains("libstdc++-v3/") || file.contains(".pb.");
  return file.empty() || is_installed || name.starts_with("std::") ? "library" : kServiceOwner;
}

ProfileFunction described(std::string_view name, std::string_view file, std::int64_t line) {
  return {std::string(name), std::string(file), line, std::string(owner_of(name, file))};
}

class ReportBuilder {
 public:
  explicit ReportBuilder(const ProfileView& view) : view_(view) {}

  // The profile must outlive the builder.
  void add(const Profile& profile, std::size_t side) {
    std::vector<std::size_t> functions;
    for (const Profile::Frame& frame : profile.frames()) functions.push_back(function_of(profile, frame));
    for (const auto& [stack, values] : profile.samples()) {
      const double value = values[view_.objects ? 0 : 1];
      const std::string& route = profile.texts()[stack.route];
      if (value <= 0) continue;
      if (!route.empty()) routes_[route] += side == 0 ? value : 0;
      if (!view_.route.empty() && route != view_.route) continue;
      ++stacks_;
      nodes_[0].total[side] += value;
      std::size_t node = 0;
      for (const Profile::FrameId& id : std::views::reverse(stack.frames)) {
        const bool is_innermost = &id == stack.frames.data();
        Function& function = functions_[functions[id]];
        // A recursive function counts once.
        if (std::exchange(function.last_stack, stacks_) != stacks_) function.total[side] += value;
        if (side == 0 || function.total[0] == 0) {
          function.lines[profile.frames()[id].line][is_innermost ? 0 : 1] += value;
        }
        if (node != kNoNode) node = child_of(node, functions[id]);
        if (node != kNoNode) nodes_[node].total[side] += value;
      }
      Function& innermost = functions_[functions[stack.frames.front()]];
      innermost.self[side] += value;
      if (value > innermost.heaviest.value) innermost.heaviest = {value, &profile, &stack};
    }
  }

  void fill(ProfileReport& report, bool has_base) const {
    report.total = whole(nodes_[0].total[0]);
    if (has_base) report.base_total = whole(nodes_[0].total[1]);
    for (const auto& [route, total] : routes_) report.routes.push_back({std::string(route), whole(total)});
    std::ranges::sort(report.routes, {},
                      [](const RouteShare& one) { return std::pair(-one.total, std::string_view(one.route)); });
    report.routes.resize(std::min(report.routes.size(), kMaxListedRoutes));
    std::vector<const Function*> top;
    for (const Function& function : functions_) {
      if (function.self != Pair{}) top.push_back(&function);
    }
    std::ranges::sort(top, {},
                      [](const Function* one) { return std::pair(-std::abs(one->self[0] - one->self[1]), one->name); });
    for (const Function* function : std::views::take(top, static_cast<std::ptrdiff_t>(view_.limit))) {
      report.top.push_back(row_of(*function, has_base));
    }
    if (view_.format == ProfileView::Format::kFlame) report.flame = flame();
  }

 private:
  static constexpr std::size_t kNoNode = SIZE_MAX;
  struct Function {
    struct Heaviest {
      double value = 0;
      const Profile* profile = nullptr;
      const Profile::Stack* stack = nullptr;
    };
    std::int64_t line() const {
      const auto found = std::ranges::max_element(lines, {}, [](const auto& entry) { return entry.second; });
      return found != lines.end() ? found->first : 0;
    }

    std::string_view name;
    std::string_view file;
    Pair self{};
    Pair total{};
    /// What was sampled in each line, and in what it called.
    std::map<std::int64_t, std::array<double, 2>> lines = {};
    Heaviest heaviest = {};
    std::size_t last_stack = 0;
  };
  struct Node {
    Pair total{};
    /// By function.
    std::map<std::size_t, std::size_t> children = {};
  };

  // The folder does not count, because two releases may have been built in different ones.
  std::size_t function_of(const Profile& profile, const Profile::Frame& frame) {
    const std::string_view name = profile.texts()[frame.function];
    const std::string_view file = profile.texts()[frame.file];
    const auto [found, is_new] = function_ids_.try_emplace({name, file.substr(file.rfind('/') + 1)}, functions_.size());
    if (is_new) functions_.push_back({.name = name, .file = file});
    return found->second;
  }

  std::size_t child_of(std::size_t parent, std::size_t function) {
    if (view_.format != ProfileView::Format::kFlame) return kNoNode;
    if (const auto found = nodes_[parent].children.find(function); found != nodes_[parent].children.end()) {
      return found->second;
    }
    if (nodes_.size() == kMaxCountedNodes) return kNoNode;
    nodes_.emplace_back();
    return nodes_[parent].children[function] = nodes_.size() - 1;
  }

  static TopFunction row_of(const Function& function, bool has_base) {
    TopFunction row{std::string(function.name), std::string(function.file), function.line(), whole(function.self[0]),
                    whole(function.total[0])};
    if (has_base) {
      row.base_self = whole(function.self[1]);
      row.base_total = whole(function.total[1]);
    }
    const auto& [value, profile, stack] = function.heaviest;
    row.route = profile->texts()[stack->route];
    for (std::size_t i = 1; i < stack->frames.size() && i <= kMaxListedCallers; ++i) {
      row.callers.push_back(profile->texts()[profile->frames()[stack->frames[i]].function]);
    }
    for (const Profile::FrameId& id : stack->frames) {
      const auto [name, file, line] = profile->frames()[id];
      if (owner_of(profile->texts()[name], profile->texts()[file]) != kServiceOwner) continue;
      // All that the first worker does outside a task lies below main.
      if (&id != stack->frames.data() && profile->texts()[name] != "main")
        row.called_from = described(profile->texts()[name], profile->texts()[file], line);
      break;
    }
    return row;
  }

  // Takes the widest boxes first. A box is never wider than its parent.
  std::vector<bool> widest_nodes() const {
    std::vector<std::size_t> order(nodes_.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::sort(order, {}, [&](std::size_t i) { return std::pair(-nodes_[i].total[0] - nodes_[i].total[1], i); });
    std::vector<bool> is_kept(nodes_.size());
    for (std::size_t i = 0; i < order.size() && i <= kMaxFlameNodes; ++i) is_kept[order[i]] = true;
    return is_kept;
  }

  FlameGraph flame() const {
    struct Box {
      std::int64_t depth;
      std::size_t function;
      std::size_t node;
    };
    const std::vector<bool> is_kept = widest_nodes();
    FlameGraph graph;
    std::map<std::size_t, std::int64_t> listed;
    for (std::vector<Box> waiting{{-1, 0, 0}}; !waiting.empty();) {
      const Box box = waiting.back();
      waiting.pop_back();
      const Node& node = nodes_[box.node];
      if (box.depth >= 0) {
        const Function& function = functions_[box.function];
        const auto [index, is_new] = listed.try_emplace(box.function, std::ssize(graph.functions));
        if (is_new) graph.functions.push_back(described(function.name, function.file, function.line()));
        graph.nodes.push_back({box.depth, index->second, whole(node.total[0]), whole(node.total[1])});
      }
      const std::ptrdiff_t first = std::ssize(waiting);
      for (const auto& [function, child] : node.children) {
        if (is_kept[child]) waiting.push_back({box.depth + 1, function, child});
      }
      std::ranges::sort(waiting.begin() + first, waiting.end(), std::greater(),
                        [&](const Box& child) { return functions_[child.function].name; });
    }
    return graph;
  }

  const ProfileView& view_;
  std::size_t stacks_ = 0;
  std::map<std::string_view, double> routes_;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> function_ids_;
  std::vector<Function> functions_;
  /// The first is the root.
  std::vector<Node> nodes_ = std::vector<Node>(1);
};

}  // namespace

Result<ProfileView> ProfileView::read(const http::Query& query, const std::vector<std::string_view>& others) {
  for (const auto& [name, value] : query.parameters()) {
    if (std::ranges::count(kParameters, name) + std::ranges::count(others, name) == 0) {
      return fail(Error::invalid_argument("unknown parameter {}", name));
    }
  }
  const auto text = [&](std::string_view name, std::string_view otherwise) {
    const std::string_view value = query.get(name).value_or("");
    return value.empty() ? otherwise : value;
  };
  const auto* const kind = std::ranges::find(kProfileKinds, text("kind", "cpu"), &ProfileKind::name);
  if (kind == kProfileKinds.end()) return fail(Error::invalid_argument("kind: expected cpu, heap or allocs"));
  constexpr std::array<std::string_view, 3> kFormats{"flame", "top", "pprof"};
  const auto* const format = std::ranges::find(kFormats, text("format", "flame"));
  if (format == kFormats.end()) return fail(Error::invalid_argument("format: expected flame, top or pprof"));
  const std::string_view objects = text("objects", "false");
  if (objects != "true" && objects != "false") return fail(Error::invalid_argument("objects: expected true or false"));
  ProfileView view{**kind, objects == "true", std::string(text("route", "")),
                   static_cast<Format>(format - kFormats.begin())};
  view.limit = parse_number<std::size_t>(text("limit", view.format == Format::kTop ? "20" : "100")).value_or(0);
  if (view.limit == 0 || view.limit > kMaxTopFunctions) {
    return fail(Error::invalid_argument("limit: expected a number from 1 to {}", kMaxTopFunctions));
  }
  return view;
}

ProfileReport report_of(const Profile& profile, const Profile* base, const ProfileView& view) {
  ProfileReport report{std::string(view.kind.name), std::string(view.objects ? "count" : view.kind.amount_unit)};
  report.seconds = std::chrono::duration<double>(profile.duration).count();
  report.notes = profile.comments;
  ReportBuilder builder(view);
  builder.add(profile, 0);
  if (base != nullptr) builder.add(*base, 1);
  builder.fill(report, base != nullptr);
  return report;
}

http::Response profile_answer(const Profile& profile, const Profile* base, const ProfileView& view,
                              const std::function<void(ProfileReport&)>& complete) {
  if (view.format != ProfileView::Format::kPprof) {
    ProfileReport report = report_of(profile, base, view);
    complete(report);
    return http::json(to_json(report));
  }
  Profile selected(view.kind.types());
  selected.merge(profile, 1, view.route);
  if (base != nullptr) selected.merge(*base, -1, view.route);
  selected.start = profile.start;
  selected.duration = profile.duration;
  selected.default_type = view.objects ? view.kind.count_type : view.kind.amount_type;
  http::Response response = http::text(to_pprof(selected));
  (void)response.headers.set("content-type", std::string(kPprofContentType));
  return response;
}

}  // namespace skerry::profile
