// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/engine.h"

#include <algorithm>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/lexer.h"
#include "platform/collector/metrics/promql/parser.h"
#include "platform/collector/metrics/promql/repeated_aggregations.h"
#include "platform/collector/metrics/promql/selection.h"
#include "platform/collector/storage/allocation.h"

namespace skerry::platform::collector::promql {
namespace {

void find_selectors(const Node& node, std::vector<std::vector<Matcher>>& selectors) {
  if (node.kind == Node::Kind::kSelector) selectors.push_back(node.matchers);
  for (const Node& child : node.children) find_selectors(child, selectors);
}

std::size_t count_regexes(const Node& node) {
  std::size_t count = node.kind == Node::Kind::kCall && node.function->name == "label_replace" ? 1 : 0;
  for (const Matcher& matcher : node.matchers) {
    if (matcher.type() == Matcher::Type::kRegex || matcher.type() == Matcher::Type::kNotRegex) ++count;
  }
  for (const Node& child : node.children) count += count_regexes(child);
  return count;
}

// Whether the order of the node's series comes from one of the sort functions, topk or bottomk.
bool is_ordered(const Node& node) {
  if (node.type != ValueType::kVector) return false;
  if (node.kind == Node::Kind::kAggregation) {
    return node.aggregator == Aggregator::kTopk || node.aggregator == Aggregator::kBottomk;
  }
  if (node.kind == Node::Kind::kCall && node.function->name.starts_with("sort")) return true;
  const auto source = node.cardinality == Cardinality::kOneToMany
                          ? node.children.end() - 1
                          : std::ranges::find(node.children, ValueType::kVector, &Node::type);
  return source != node.children.end() && is_ordered(*source);
}

void resolve_histograms(QueryContext& context, Series& series) {
  series.histograms.resize(series.samples.size());
  for (std::size_t i = 0; i < series.samples.size(); ++i) {
    double& value = series.samples[i].value;
    if (!is_histogram(value)) continue;
    context.keep({&value, 1});
    series.histograms[i] = context.shared_histogram(value);
    value = series.histograms[i]->count;
  }
}

Result<QueryResult> run_query(QueryContext& context, const Node& root, const Grid& grid, ValueType type) {
  QueryResult result{.type = type};
  RepeatedAggregations repeated(context, root);
  std::vector<Reservation> reservations;
  reservations.push_back(context.reserve(0, count_regexes(root) * kRegexBytes));
  const auto keep = [&](Labels labels, std::span<const Sample> samples) {
    if (samples.empty()) return;
    reservations.push_back(context.reserve(
        samples.size(), allocated_bytes(samples.size_bytes()) + kHeldSeriesBytes + labels.memory_bytes()));
    if (!context.ok()) return;
    result.series.push_back({std::move(labels), {samples.begin(), samples.end()}});
    if (!has_histograms(context, samples)) return;
    reservations.push_back(context.reserve(0, allocated_bytes(samples.size() * sizeof(HistogramPtr))));
    resolve_histograms(context, result.series.back());
  };
  if (root.type == ValueType::kString) {
    result.text = root.text;
  } else if (root.type == ValueType::kMatrix) {
    select_ranges(context, root, grid, keep);
  } else {
    std::vector<Sample> samples;
    evaluate(context, root, grid, [&](Labels labels, std::span<double> values) {
      samples.clear();
      append_samples(samples, grid, values);
      keep(std::move(labels), samples);
    });
  }
  if (type != ValueType::kVector || !is_ordered(root)) std::ranges::sort(result.series, {}, &Series::labels);
  return context.finish(std::move(result));
}

}  // namespace

Expression::Expression(std::string text, std::shared_ptr<const Node> root)
    : text_(std::move(text)), root_(std::move(root)) {}

Result<Expression> Expression::parse(std::string_view text) {
  Result<Node> root = parse_tree(text);
  if (!root) return fail(std::move(root));
  return Expression(std::string(text), std::make_shared<const Node>(*std::move(root)));
}

ValueType Expression::type() const { return root_->type; }

std::vector<std::vector<Matcher>> Expression::selectors() const {
  std::vector<std::vector<Matcher>> found;
  find_selectors(*root_, found);
  return found;
}

Result<std::vector<Matcher>> parse_selector(std::string_view text) {
  Result<Node> root = parse_tree(text);
  if (!root) return fail(std::move(root));
  if (root->kind != Node::Kind::kSelector || root->range != 0 || root->has_offset || root->anchor != Anchor::kNone) {
    return fail(parse_error(text, 0, "expected a series selector such as up{job=\"api\"}"));
  }
  return std::move(root->matchers);
}

Result<QueryResult> instant_query(const SeriesStorage& storage, const Expression& expression, Timestamp time,
                                  const QueryOptions& options) {
  QueryContext context(storage, options, {time, time});
  return run_query(context, expression.root(), {.start = time}, expression.type());
}

Result<QueryResult> range_query(const SeriesStorage& storage, const Expression& expression, TimeRange range,
                                std::chrono::milliseconds step, const QueryOptions& options) {
  if (range.to < range.from) return fail(Error::invalid_argument("the end of the range is before its start"));
  if (step.count() <= 0) return fail(Error::invalid_argument("the step must be at least 1 millisecond"));
  if (expression.type() == ValueType::kMatrix || expression.type() == ValueType::kString) {
    return fail(Error::invalid_argument("a range query needs a scalar or an instant vector, got {}",
                                        expression.type() == ValueType::kMatrix ? "a range vector" : "a string"));
  }
  QueryContext context(storage, options, range);
  const Grid grid{range.from, step.count(), static_cast<std::size_t>((range.to - range.from) / step.count()) + 1};
  return run_query(context, expression.root(), grid, ValueType::kMatrix);
}

}  // namespace skerry::platform::collector::promql
