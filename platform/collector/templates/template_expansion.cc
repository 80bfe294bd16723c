// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/templates/template_expansion.h"

#include <algorithm>
#include <optional>

#include "platform/collector/templates/template_time.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

/// One expansion. Keeps the first error, after which nothing more is run.
class Expansion {
 public:
  Expansion(const TemplateTree& tree, const TemplateDialect& dialect, TemplateInput input,
            const TemplateEnvironment& environment)
      : tree_(tree),
        dialect_(dialect),
        input_(std::move(input)),
        environment_(environment),
        variables_(std::move(input_.variables)) {}

  Result<std::string> run() {
    variables_.emplace_back("$", input_.dot);
    run_list(tree_.nodes, input_.dot);
    if (dialect_.cuts_output && output_.size() > dialect_.max_bytes) {
      return std::string(utf8_prefix(output_, dialect_.max_bytes)) + "...";
    }
    if (error_) return fail(*error_);
    return std::move(output_);
  }

 private:
  using Kind = TemplateNode::Kind;
  enum class Flow : std::uint8_t { kNext, kBreak, kContinue };

  TemplateValue refuse(Error error) {
    if (!error_) error_ = std::move(error);
    return {};
  }

  bool step() {
    if (++steps_ > dialect_.max_steps) refuse(Error::resource_exhausted("more than {} steps", dialect_.max_steps));
    return !error_;
  }

  static bool is_markup(const TemplatePipeline& pipeline) {
    const TemplateOperand& last = pipeline.commands.back().front();
    return last.kind == TemplateOperand::Kind::kConstant || last.name == "safeHtml";
  }

  void write(std::string_view text, TemplateEscape escape = nullptr) {
    if (error_) return;
    if (escape != nullptr) {
      escape(output_, text);
    } else {
      output_ += text;
    }
    if (output_.size() <= dialect_.max_bytes) return;
    refuse(Error::resource_exhausted("the output is longer than {} bytes", dialect_.max_bytes));
  }

  Flow run_list(const std::vector<TemplateNode>& nodes, const TemplateValue& dot) {
    if (++depth_ > 2 * kMaxTemplateDepth) refuse(Error::resource_exhausted("templates call each other too deeply"));
    Flow flow = Flow::kNext;
    for (auto node = nodes.begin(); node != nodes.end() && flow == Flow::kNext && step(); ++node) {
      flow = run_node(*node, dot);
    }
    --depth_;
    return flow;
  }

  Flow run_node(const TemplateNode& node, const TemplateValue& dot) {
    if (node.kind == Kind::kBreak) return Flow::kBreak;
    if (node.kind == Kind::kContinue) return Flow::kContinue;
    if (node.kind == Kind::kText) {
      write(node.text);
    } else if (node.kind == Kind::kAction) {
      const TemplateValue value = evaluate(node.pipeline, dot);
      if (node.pipeline.variables.empty())
        write(value.data.index() == 0 ? "<no value>" : value_text(value),
              is_markup(node.pipeline) ? nullptr : input_.escape);
    } else if (node.kind == Kind::kCall) {
      call_template(node.text, evaluate(node.pipeline, dot));
    } else {
      return run_control(node, dot);
    }
    return Flow::kNext;
  }

  Flow run_control(const TemplateNode& node, const TemplateValue& dot) {
    const std::size_t outer_variables = variables_.size();
    const TemplateValue value = evaluate(node.pipeline, dot);
    Flow flow = Flow::kNext;
    if (!is_true(value)) {
      flow = run_list(node.otherwise, dot);
    } else if (node.kind == Kind::kRange) {
      run_range(node, value);
    } else {
      flow = run_list(node.body, node.kind == Kind::kWith ? value : dot);
    }
    variables_.resize(outer_variables);
    return flow;
  }

  void run_range(const TemplateNode& node, const TemplateValue& range) {
    const std::vector<std::string>& names = node.pipeline.variables;
    const std::size_t outer_variables = variables_.size();
    const auto iterate = [&](const TemplateValue& key, const TemplateValue& element) {
      if (names.size() == 2) variable(names.front()) = key;
      if (!names.empty()) variable(names.back()) = element;
      const Flow flow = run_list(node.body, element);
      variables_.resize(outer_variables);
      return flow != Flow::kBreak && step();
    };
    if (const auto* map = range.as<TemplateValue::Map>()) {
      for (const Label& label : **map) {
        if (!iterate({label.name}, {label.value})) return;
      }
    } else if (const auto* list = range.as<TemplateValue::List>()) {
      for (std::int64_t i = 0; i < std::ssize(**list); ++i) {
        if (!iterate({i}, (**list)[i])) return;
      }
    } else if (const auto* count = range.as<std::int64_t>()) {
      for (std::int64_t i = 0; i < *count; ++i) {
        if (!iterate({i}, {i})) return;
      }
    } else {
      refuse(Error::invalid_argument("cannot range over {}", type_name(range)));
    }
  }

  void call_template(const std::string& name, const TemplateValue& argument) {
    const TemplateTree& owner = input_.library == nullptr || tree_.definitions.contains(name) ? tree_ : *input_.library;
    const auto found = owner.definitions.find(name);
    if (found == owner.definitions.end()) {
      refuse(Error::invalid_argument("template \"{}\" is not defined", name));
      return;
    }
    const std::size_t outer_variables = variables_.size();
    variables_.emplace_back("$", argument);
    run_list(found->second, argument);
    variables_.resize(outer_variables);
  }

  TemplateValue& variable(const std::string& name) {
    for (auto entry = variables_.rbegin(); entry != variables_.rend(); ++entry) {
      if (entry->first == name) return entry->second;
    }
    // The declaration is in a branch that was not taken.
    return variables_.emplace_back(name, refuse(Error::invalid_argument("undefined variable {}", name))).second;
  }

  TemplateValue evaluate(const TemplatePipeline& pipeline, const TemplateValue& dot) {
    std::optional<TemplateValue> piped;
    for (const std::vector<TemplateOperand>& command : pipeline.commands) {
      piped = run_command(command.front(), std::span(command).subspan(1), piped, dot);
    }
    TemplateValue value = std::move(piped).value_or(TemplateValue());
    for (const std::string& name : pipeline.variables) {
      if (pipeline.declares) variables_.emplace_back(name, TemplateValue());
      variable(name) = value;
    }
    return value;
  }

  TemplateValue run_command(const TemplateOperand& head, std::span<const TemplateOperand> arguments,
                            const std::optional<TemplateValue>& piped, const TemplateValue& dot) {
    if (!step()) return {};
    const bool is_function = head.kind == TemplateOperand::Kind::kFunction;
    if (!is_function && head.fields.empty() && (piped || !arguments.empty())) {
      return refuse(Error::invalid_argument("only a function takes arguments"));
    }
    TemplateValue value = head.constant;
    if (head.kind == TemplateOperand::Kind::kDot) value = dot;
    if (head.kind == TemplateOperand::Kind::kVariable) value = variable(head.name);
    if (head.kind == TemplateOperand::Kind::kPipeline) value = evaluate(*head.pipeline, dot);
    if (is_function) value = call_function(head.name, arguments, piped, dot);
    for (const std::string& field : head.fields) {
      std::vector<TemplateValue> given;
      if (!is_function && &field == &head.fields.back()) {
        for (const TemplateOperand& operand : arguments) given.push_back(run_command(operand, {}, std::nullopt, dot));
        if (piped) given.push_back(*piped);
      }
      value = field_of(value, field, given);
    }
    if (const auto* text = value.as<std::string>()) steps_ += text->size() / 1024;
    if (const auto* map = value.as<TemplateValue::Map>()) steps_ += (*map)->size() + (*map)->memory_bytes() / 1024;
    return value;
  }

  TemplateValue field_of(const TemplateValue& value, const std::string& name,
                         std::span<const TemplateValue> arguments) {
    std::optional<Result<TemplateValue>> called = call_time_method(value, name, arguments);
    if (!called && dialect_.call_method != nullptr) called = dialect_.call_method(value, name, arguments);
    if (called) return *called ? **std::move(called) : refuse(Error(called->error()).annotate(name));
    if (!arguments.empty()) {
      return refuse(
          Error::invalid_argument("this {} has no method {} that takes these arguments", type_name(value), name));
    }
    if (const auto* map = value.as<TemplateValue::Map>()) return {std::string((*map)->get(name))};
    const auto* record = value.as<TemplateValue::Record>();
    if (record != nullptr && (*record)->contains(name)) return (*record)->at(name);
    return refuse(Error::invalid_argument("this {} has no field {}", type_name(value), name));
  }

  TemplateValue call_function(const std::string& name, std::span<const TemplateOperand> operands,
                              const std::optional<TemplateValue>& piped, const TemplateValue& dot) {
    const bool logical = name == "and" || name == "or";
    std::vector<TemplateValue> arguments;
    for (const TemplateOperand& operand : operands) {
      arguments.push_back(run_command(operand, {}, std::nullopt, dot));
      if (logical && is_true(arguments.back()) == (name == "or")) return arguments.back();
    }
    if (piped) arguments.push_back(*piped);
    if (logical)
      return arguments.empty() ? refuse(Error::invalid_argument("{}: no arguments", name)) : arguments.back();
    if (name == "query" && ++queries_ > kMaxTemplateQueries) {
      refuse(Error::resource_exhausted("more than {} queries", kMaxTemplateQueries));
    }
    if (error_) return {};
    Result<TemplateValue> result = dialect_.call(name, arguments, environment_);
    return result ? *std::move(result) : refuse(std::move(result).error().annotate(name));
  }

  const TemplateTree& tree_;
  const TemplateDialect& dialect_;
  TemplateInput input_;
  const TemplateEnvironment& environment_;
  std::vector<std::pair<std::string, TemplateValue>> variables_;
  std::string output_;
  std::size_t steps_ = 0;
  std::size_t queries_ = 0;
  std::size_t depth_ = 0;
  std::optional<Error> error_;
};

}  // namespace

Result<std::string> expand_template(const TemplateTree& tree, const TemplateDialect& dialect, TemplateInput input,
                                    const TemplateEnvironment& environment) {
  return Expansion(tree, dialect, std::move(input), environment).run();
}

}  // namespace skerry::platform::collector
