// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/parser.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/binary_operators.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/lexer.h"
#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::promql {
namespace {

struct OperatorSyntax {
  std::string_view text;
  Operator op;
  int precedence;
};

/// A regular expression of a few bytes can compile to nearly a megabyte.
constexpr std::size_t kMaxRegexMatchers = 500;

constexpr int kPowerPrecedence = 6;
constexpr std::array<OperatorSyntax, 18> kOperators = {{{"or", Operator::kOr, 1},
                                                        {"and", Operator::kAnd, 2},
                                                        {"unless", Operator::kUnless, 2},
                                                        {"==", Operator::kEqual, 3},
                                                        {"!=", Operator::kNotEqual, 3},
                                                        {"<", Operator::kLess, 3},
                                                        {"<=", Operator::kLessOrEqual, 3},
                                                        {">", Operator::kGreater, 3},
                                                        {">=", Operator::kGreaterOrEqual, 3},
                                                        {"</", Operator::kKeepBelow, 3},
                                                        {">/", Operator::kKeepAbove, 3},
                                                        {"+", Operator::kAdd, 4},
                                                        {"-", Operator::kSubtract, 4},
                                                        {"*", Operator::kMultiply, 5},
                                                        {"/", Operator::kDivide, 5},
                                                        {"%", Operator::kModulo, 5},
                                                        {"atan2", Operator::kAtan2, 5},
                                                        {"^", Operator::kPower, kPowerPrecedence}}};

struct AggregatorSyntax {
  std::string_view name;
  Aggregator aggregator;
  /// As in Function.
  std::string_view parameters;
};

constexpr std::array<AggregatorSyntax, 13> kAggregators = {{{"sum", Aggregator::kSum, "v"},
                                                            {"avg", Aggregator::kAvg, "v"},
                                                            {"min", Aggregator::kMin, "v"},
                                                            {"max", Aggregator::kMax, "v"},
                                                            {"count", Aggregator::kCount, "v"},
                                                            {"group", Aggregator::kGroup, "v"},
                                                            {"stddev", Aggregator::kStddev, "v"},
                                                            {"stdvar", Aggregator::kStdvar, "v"},
                                                            {"quantile", Aggregator::kQuantile, "sv"},
                                                            {"topk", Aggregator::kTopk, "sv"},
                                                            {"bottomk", Aggregator::kBottomk, "sv"},
                                                            {"limitk", Aggregator::kLimitk, "sv"},
                                                            {"count_values", Aggregator::kCountValues, "tv"}}};

constexpr std::array<std::string_view, 6> kReservedWords = {"on",          "ignoring", "group_left",
                                                            "group_right", "bool",     "atan2"};

// Both are in the order of ValueType.
constexpr std::string_view kTypeLetters = "svmt";
constexpr std::array<std::string_view, 4> kTypeNames = {"a scalar", "an instant vector", "a range vector", "a string"};

std::string_view type_name(ValueType type) { return kTypeNames[std::to_underlying(type)]; }
bool is_operand(const Node& node) { return node.type == ValueType::kScalar || node.type == ValueType::kVector; }

// A recursive-descent parser. It records the first error and then sees only the end of the input, so that all loops
// end without a check after every step.
class Parser {
 public:
  Parser(std::string_view expression, std::vector<Token> tokens)
      : expression_(expression), tokens_(std::move(tokens)) {}

  Result<Node> parse();

 private:
  const Token& peek() const { return tokens_[next_]; }
  const Token& advance() { return tokens_[peek().kind == Token::Kind::kEnd ? next_ : next_++]; }
  bool at(std::string_view word) const { return peek().kind != Token::Kind::kString && peek().value == word; }
  bool take(std::string_view word);
  void expect(std::string_view symbol);
  void reject(std::size_t position, std::string_view message);
  void reject_token(std::string_view expected);
  void adopt(Node& parent, Node child);

  Node binary(int min_precedence);
  Node operation(Node left, const OperatorSyntax& syntax);
  bool matching(Node& node);
  void check_operands(const Node& node, std::string_view symbol, bool has_matching);
  Node unary();
  Node primary();
  Node named(const Token& name);
  void selector_matchers(Node& node);
  void matcher(Node& node);
  void arguments(Node& node, std::string_view name, std::string_view parameters);
  bool grouping(Node& node);
  std::string label_name();
  std::vector<std::string> label_names();
  Node ranged(Node operand);
  std::int64_t milliseconds_of(const Node& constant);
  std::int64_t positive_duration();
  std::int64_t signed_constant();
  void modifier(Node& node);

  const std::string_view expression_;
  const std::vector<Token> tokens_;
  std::size_t next_ = 0;
  std::size_t nesting_ = 0;
  std::size_t regexes_ = 0;
  std::map<std::string_view, std::size_t> spellings_;
  std::optional<Error> error_;
};

Result<Node> Parser::parse() {
  Node root = binary(0);
  if (peek().kind != Token::Kind::kEnd) reject_token("an operator or the end of the expression");
  if (error_) return fail(*std::move(error_));
  return root;
}

bool Parser::take(std::string_view word) {
  if (!at(word)) return false;
  advance();
  return true;
}

void Parser::expect(std::string_view symbol) {
  if (!take(symbol)) reject_token(fmt::format("'{}'", symbol));
}

void Parser::reject(std::size_t position, std::string_view message) {
  if (!error_) error_ = parse_error(expression_, position, message);
  next_ = tokens_.size() - 1;
}

void Parser::reject_token(std::string_view expected) {
  const std::string found = peek().kind == Token::Kind::kEnd ? "end of input" : fmt::format("'{}'", peek().text);
  reject(peek().position, fmt::format("unexpected {}, expected {}", found, expected));
}

void Parser::adopt(Node& parent, Node child) {
  parent.depth = std::max(parent.depth, child.depth + 1);
  if (parent.depth > kMaxExpressionDepth) {
    reject(parent.position, fmt::format("the expression is nested more than {} levels deep", kMaxExpressionDepth));
  }
  parent.children.push_back(std::move(child));
}

Node Parser::binary(int min_precedence) {
  if (++nesting_ > kMaxExpressionDepth) {
    reject(peek().position, fmt::format("the expression is nested more than {} levels deep", kMaxExpressionDepth));
  }
  Node left = unary();
  while (true) {
    const auto syntax = std::ranges::find_if(kOperators, [&](const OperatorSyntax& one) { return at(one.text); });
    if (syntax == kOperators.end() || syntax->precedence < min_precedence) break;
    left = operation(std::move(left), *syntax);
  }
  --nesting_;
  return left;
}

Node Parser::operation(Node left, const OperatorSyntax& syntax) {
  Node node{.kind = Node::Kind::kBinary, .position = advance().position, .op = syntax.op};
  node.returns_bool = take("bool");
  const bool has_matching = matching(node);
  adopt(node, std::move(left));
  adopt(node, binary(syntax.op == Operator::kPower ? kPowerPrecedence : syntax.precedence + 1));
  const Node& first = node.children.front();
  const Node& second = node.children.back();
  if (first.type == ValueType::kVector || second.type == ValueType::kVector) node.type = ValueType::kVector;
  check_operands(node, syntax.text, has_matching);
  // Folding constants makes arithmetic available in durations too.
  if (is_arithmetic(node.op) && first.kind == Node::Kind::kNumber && second.kind == Node::Kind::kNumber) {
    return {.position = first.position, .number = apply_operator(node.op, first.number, second.number)};
  }
  return node;
}

// Returns whether the operator has a list of labels to match on or to ignore.
bool Parser::matching(Node& node) {
  node.grouping.keep = take("on");
  if (!node.grouping.keep && !take("ignoring")) return false;
  node.grouping.names = label_names();
  if (at("group_left") || at("group_right")) {
    node.cardinality = advance().value == "group_left" ? Cardinality::kManyToOne : Cardinality::kOneToMany;
    if (at("(")) node.included = label_names();
  }
  for (const std::string& name : node.included) {
    if (node.grouping.keep && std::ranges::count(node.grouping.names, name) > 0) {
      reject(node.position, fmt::format("the label '{}' cannot be in both the 'on' list and the group list", name));
    }
  }
  return !node.grouping.names.empty();
}

void Parser::check_operands(const Node& node, std::string_view symbol, bool has_matching) {
  bool only_vectors = true;
  for (const Node& operand : node.children) {
    only_vectors = only_vectors && operand.type == ValueType::kVector;
    if (is_operand(operand)) continue;
    reject(operand.position,
           fmt::format("'{}' needs scalars or instant vectors, got {}", symbol, type_name(operand.type)));
  }
  if (node.returns_bool && !is_comparison(node.op)) {
    reject(node.position, "'bool' can only follow a comparison operator");
  } else if (is_comparison(node.op) && node.type == ValueType::kScalar && !node.returns_bool) {
    reject(node.position, "a comparison between scalars needs the 'bool' modifier");
  } else if (is_trim(node.op) && node.children.front().type == ValueType::kScalar) {
    reject(node.position, fmt::format("'{}' needs an instant vector of native histograms on its left", symbol));
  } else if (is_set_operator(node.op) && !only_vectors) {
    reject(node.position, fmt::format("'{}' needs instant vectors on both sides", symbol));
  } else if (is_set_operator(node.op) && node.cardinality != Cardinality::kOneToOne) {
    reject(node.position, fmt::format("'{}' does not take group_left or group_right", symbol));
  } else if (has_matching && !only_vectors) {
    reject(node.position, "vector matching needs instant vectors on both sides");
  }
}

Node Parser::unary() {
  if (!at("-") && !at("+")) {
    Node node = primary();
    while (at("[") || at("offset") || at("@")) {
      if (at("[")) {
        node = ranged(std::move(node));
      } else {
        modifier(node);
      }
    }
    return node;
  }
  const Token& sign = advance();
  Node operand = binary(kPowerPrecedence);
  if (!is_operand(operand)) {
    reject(sign.position, fmt::format("a sign needs a scalar or an instant vector, got {}", type_name(operand.type)));
  }
  if (sign.text == "+") return operand;
  if (operand.kind == Node::Kind::kNumber) return {.position = sign.position, .number = -operand.number};
  Node node{.kind = Node::Kind::kNegation, .type = operand.type, .position = sign.position};
  adopt(node, std::move(operand));
  return node;
}

Node Parser::primary() {
  const Token& token = peek();
  if (take("(")) {
    Node inner = binary(0);
    expect(")");
    inner.parenthesized = true;
    return inner;
  }
  if (take("inf") || take("nan")) return {.position = token.position, .number = *parse_float(token.value)};
  if (token.kind == Token::Kind::kNumber) return {.position = token.position, .number = advance().number};
  if (token.kind == Token::Kind::kString) {
    advance();
    return {.kind = Node::Kind::kString, .type = ValueType::kString, .position = token.position, .text = token.value};
  }
  if (token.kind == Token::Kind::kIdentifier && std::ranges::count(kReservedWords, token.value) == 0) {
    return named(advance());
  }
  Node node{.kind = Node::Kind::kSelector, .type = ValueType::kVector, .position = token.position};
  if (take("{")) {
    selector_matchers(node);
  } else {
    reject_token("an expression");
  }
  return node;
}

// An aggregation, a function call, or a selector that starts with a metric name.
Node Parser::named(const Token& name) {
  Node node{.kind = Node::Kind::kSelector, .type = ValueType::kVector, .position = name.position};
  const auto syntax = std::ranges::find(kAggregators, std::string_view(name.value), &AggregatorSyntax::name);
  if (syntax != kAggregators.end() && (at("(") || at("by") || at("without"))) {
    node.kind = Node::Kind::kAggregation;
    node.aggregator = syntax->aggregator;
    node.grouping.keep = true;
    const bool grouped = grouping(node);
    arguments(node, syntax->name, syntax->parameters);
    if (!grouped) grouping(node);
    const Token& last = tokens_[next_ - 1];
    const std::string_view text = expression_.substr(name.position, last.position + last.text.size() - name.position);
    node.spelling = spellings_.try_emplace(text, spellings_.size() + 1).first->second;
  } else if (at("(")) {
    node.function = find_function(name.text);
    if (node.function == nullptr) {
      reject(name.position, fmt::format("unknown function '{}'", name.text));
      return node;
    }
    node.kind = Node::Kind::kCall;
    node.type = node.function->result;
    arguments(node, name.text, node.function->parameters);
  } else {
    node.text = name.text;
    node.matchers.push_back(Matcher::equal(std::string(kMetricNameLabel), node.text));
    if (take("{")) selector_matchers(node);
  }
  return node;
}

void Parser::selector_matchers(Node& node) {
  while (!at("}")) {
    matcher(node);
    if (!take(",")) break;
  }
  if (!take("}")) reject_token("',' or '}'");
  if (!node.text.empty() && std::ranges::count(node.matchers, kMetricNameLabel, &Matcher::name) > 1) {
    reject(node.position, "the metric name is set twice");
  }
  if (std::ranges::all_of(node.matchers, [](const Matcher& one) { return one.matches(""); })) {
    reject(node.position, "a selector needs at least one matcher that does not match the empty string");
  }
}

void Parser::matcher(Node& node) {
  // In the order of Matcher::Type.
  constexpr std::array<std::string_view, 4> kTypes = {"=", "!=", "=~", "!~"};
  const bool quoted = peek().kind == Token::Kind::kString;
  std::string name = label_name();
  if (quoted && (at(",") || at("}"))) {
    node.matchers.push_back(Matcher::equal(std::string(kMetricNameLabel), std::move(name)));
    return;
  }
  const auto type = std::ranges::find(kTypes, peek().text);
  if (type == kTypes.end()) return reject_token("one of =, !=, =~ and !~");
  advance();
  if (peek().kind != Token::Kind::kString) return reject_token("a quoted string");
  const Token& value = advance();
  if (type->ends_with('~') && ++regexes_ > kMaxRegexMatchers) {
    return reject(value.position, fmt::format("the expression has over {} regular expressions", kMaxRegexMatchers));
  }
  Result<Matcher> made = Matcher::make(static_cast<Matcher::Type>(type - kTypes.begin()), std::move(name), value.value);
  if (!made) return reject(value.position, made.error().message());
  node.matchers.push_back(*std::move(made));
}

void Parser::arguments(Node& node, std::string_view name, std::string_view parameters) {
  expect("(");
  if (!at(")")) {
    do {
      adopt(node, binary(0));
    } while (take(","));
  }
  if (!take(")")) reject_token("',' or ')'");
  const bool repeats = parameters.ends_with('*');
  const bool has_optional = repeats || parameters.ends_with('?');
  if (has_optional) parameters.remove_suffix(1);
  const std::size_t least = parameters.size() - (has_optional ? 1 : 0);
  const std::size_t count = node.children.size();
  if (count < least || (count > parameters.size() && !repeats)) {
    const std::string_view bound = !has_optional ? "" : (count < least ? "at least " : "at most ");
    const std::size_t wanted = count < least ? least : parameters.size();
    return reject(node.position,
                  fmt::format("{} takes {}{} argument{}, got {}", name, bound, wanted, wanted == 1 ? "" : "s", count));
  }
  for (std::size_t i = 0; i < count; ++i) {
    const auto wanted = static_cast<ValueType>(kTypeLetters.find(parameters[std::min(i, parameters.size() - 1)]));
    const Node& argument = node.children[i];
    if (argument.type == wanted) continue;
    return reject(argument.position, fmt::format("argument {} of {} must be {}, got {}", i + 1, name, type_name(wanted),
                                                 type_name(argument.type)));
  }
}

bool Parser::grouping(Node& node) {
  if (!at("by") && !at("without")) return false;
  node.grouping.keep = advance().value == "by";
  node.grouping.names = label_names();
  return true;
}

std::string Parser::label_name() {
  if (peek().kind == Token::Kind::kString && !peek().value.empty()) return advance().value;
  if (!is_plain_label_name(peek().text)) reject_token("a label name");
  return std::string(advance().text);
}

std::vector<std::string> Parser::label_names() {
  std::vector<std::string> names;
  expect("(");
  while (!at(")")) {
    names.push_back(label_name());
    if (!take(",")) break;
  }
  if (!take(")")) reject_token("',' or ')'");
  return names;
}

Node Parser::ranged(Node operand) {
  const std::size_t bracket = advance().position;
  const std::int64_t range = positive_duration();
  if (!take(":")) {
    expect("]");
    if (operand.kind != Node::Kind::kSelector || operand.type != ValueType::kVector || operand.parenthesized) {
      reject(bracket, "a range can only follow an instant selector; for a subquery, add a colon, as in [5m:]");
    } else if (operand.has_offset || operand.anchor != Anchor::kNone) {
      reject(bracket, "the range must come before 'offset' and '@'");
    }
    operand.type = ValueType::kMatrix;
    operand.range = range;
    return operand;
  }
  Node node{.kind = Node::Kind::kSubquery, .type = ValueType::kMatrix, .position = operand.position, .range = range};
  if (!at("]")) node.step = positive_duration();
  expect("]");
  if (operand.type != ValueType::kVector) {
    reject(bracket, fmt::format("a subquery needs an instant vector, got {}", type_name(operand.type)));
  }
  adopt(node, std::move(operand));
  return node;
}

std::int64_t Parser::milliseconds_of(const Node& constant) {
  const std::optional<Timestamp> milliseconds = to_milliseconds(constant.number);
  if (constant.kind == Node::Kind::kNumber && milliseconds) return *milliseconds;
  reject(constant.position, "expected a duration such as 5m, or a number of seconds");
  return 0;
}

std::int64_t Parser::positive_duration() {
  const Node constant = binary(0);
  const std::int64_t duration = milliseconds_of(constant);
  if (duration <= 0 || duration > kMaxDuration.count()) {
    reject(constant.position, "the duration must be between 1 millisecond and 292 years");
  }
  return duration;
}

std::int64_t Parser::signed_constant() {
  const bool negative = take("-");
  if (!negative) take("+");
  const std::int64_t milliseconds = milliseconds_of(primary());
  return negative ? -milliseconds : milliseconds;
}

void Parser::modifier(Node& node) {
  const Token& word = advance();
  const bool is_offset = word.value == "offset";
  if ((node.kind != Node::Kind::kSelector && node.kind != Node::Kind::kSubquery) || node.parenthesized) {
    reject(word.position, fmt::format("'{}' can only follow a selector or a subquery", word.value));
  } else if (is_offset ? node.has_offset : node.anchor != Anchor::kNone) {
    reject(word.position, fmt::format("'{}' is set twice", word.value));
  } else if (is_offset) {
    node.has_offset = true;
    node.offset = signed_constant();
    if (std::abs(node.offset) > kMaxDuration.count()) reject(word.position, "the offset is longer than 292 years");
  } else if (at("start") || at("end")) {
    node.anchor = advance().value == "start" ? Anchor::kStart : Anchor::kEnd;
    expect("(");
    expect(")");
  } else {
    node.anchor = Anchor::kTime;
    node.at = signed_constant();
  }
}

}  // namespace

Result<Node> parse_tree(std::string_view expression) {
  if (expression.size() > kMaxExpressionBytes) {
    return fail(parse_error(expression, 0, fmt::format("the expression is longer than {} bytes", kMaxExpressionBytes)));
  }
  Result<std::vector<Token>> tokens = tokenize(expression);
  if (!tokens) return fail(std::move(tokens));
  if (tokens->size() > kMaxExpressionTokens) {
    return fail(parse_error(expression, 0, fmt::format("the expression has over {} tokens", kMaxExpressionTokens)));
  }
  return Parser(expression, *std::move(tokens)).parse();
}

}  // namespace skerry::platform::collector::promql
