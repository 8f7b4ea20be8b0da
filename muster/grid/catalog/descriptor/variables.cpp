#include "muster/grid/catalog/descriptor/variables.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

constexpr auto machine_variables = std::to_array<std::string_view>(
    {"node.os", "node.hostname", "node.release", "node.version", "node.machine", "node.data", "node.datadir"});
constexpr auto other_predefined_variables =
    std::to_array<std::string_view>({"application", "application.distrib", "node", "server", "server.data",
                                     "server.distrib", "service", "service.data", "session.id"});

[[nodiscard]] bool is_machine_variable(std::string_view name) noexcept {
  return name.starts_with("node.") && std::ranges::contains(machine_variables, name);
}

/// Literal text, and the variable reference (`${name}`) that follows it, if any.
struct text_piece {
  std::string_view literal{};  // the text before the reference, with its escapes removed
  std::optional<std::string_view> reference{};
  std::size_t dollars{0};  // the number of `$` directly before the `{`: 1 for `${a}`, 2 for the escape `$${`
  bool is_unclosed{false};
};

[[nodiscard]] std::size_t count_trailing_dollars(std::string_view text) noexcept {
  return text.size() - (text.find_last_not_of('$') + 1);
}

/// Removes the first piece from `text` and returns it. After an escape such as `$${`, the next piece begins at the `{`.
[[nodiscard]] text_piece take_piece(std::string_view& text) noexcept {
  const auto last_dollar = text.find("${");
  if (last_dollar == std::string_view::npos) return {.literal = std::exchange(text, {})};
  const auto brace = last_dollar + 1;
  text_piece piece{.dollars = count_trailing_dollars(text.substr(0, brace))};
  piece.literal = text.substr(0, brace - piece.dollars + piece.dollars / 2);  // each `$$` becomes one `$`
  text.remove_prefix(brace);
  if (piece.dollars % 2 == 0) return piece;
  const auto closing_brace = text.find('}');
  piece.is_unclosed = closing_brace == std::string_view::npos;
  if (!piece.is_unclosed) piece.reference = text.substr(1, closing_brace - 1);
  text.remove_prefix(piece.is_unclosed ? text.size() : closing_brace + 1);
  return piece;
}

[[nodiscard]] std::unexpected<error> nests_too_deeply(std::string_view name) {
  return fail(errc::invalid_argument, "variable {} nests more than {} variables deep", quote_value(name), nesting_max);
}

/// Appends `name` to `path`, the chain of variables being expanded. Fails on a cycle, or if the chain gets too long.
[[nodiscard]] result<void> enter_variable(std::vector<std::string_view>& path, std::string_view name) {
  if (auto it = std::ranges::find(path, name); it != path.end()) {
    std::string cycle;
    for (; it != path.end(); ++it) cycle += quote_value(*it) + " -> ";
    return fail(errc::invalid_argument, "variables refer to themselves: {}{}", cycle, quote_value(name));
  }
  if (path.size() == nesting_max) return nests_too_deeply(path.front());
  path.push_back(name);
  return {};
}

}  // namespace

/// The state of one call of `variables::substitute`, the first pass of expansion.
class variables::substitution {
 public:
  substitution(const variables& scope, work_budget& budget, use usage)
      : scope_{scope}, budget_{budget}, usage_{usage} {}

  [[nodiscard]] result<void> append(std::string_view text, bool sees_parameters) {
    if (!text_budget_.spend(text.size()) || !budget_.spend(text.size())) {
      return fail(errc::invalid_argument, "it expands to more than {} MiB", text_bytes_max >> 20U);
    }
    while (!text.empty()) {
      const auto piece = take_piece(text);
      if (piece.is_unclosed) {
        return fail(errc::invalid_argument, "`${{' has no closing `}}'; for a literal `${{', write `$${{'");
      }
      // Reject an id with three or more `$` before `{`. Earlier Muster versions expand that differently, so replicas of
      // different versions would disagree on such an id.
      if (usage_ == use::id && piece.dollars > 2) return fail(errc::invalid_argument, "an id may not contain `$$${{'");
      // Escape any `$` at the end of `out_` if `{` follows. Otherwise `substitute_deferred` would mistake them for the
      // start of a variable reference.
      if (piece.literal.starts_with('{')) escape_trailing_dollars();
      out_ += piece.literal;
      if (!piece.reference) continue;
      if (auto appended = append_value(*piece.reference, sees_parameters); !appended) return appended;
    }
    return {};
  }

  [[nodiscard]] std::string take() && { return std::move(out_); }

 private:
  [[nodiscard]] result<void> append_value(std::string_view name, bool sees_parameters) {
    if (is_machine_variable(name)) return leave_for_second_pass(name);
    if (sees_parameters) {
      const auto parameter = scope_.parameters_->find(name);
      if (parameter != scope_.parameters_->end()) return append(parameter->second, /*sees_parameters=*/false);
    }
    const auto* value = scope_.find(name);
    // Expand this variable to "38". Only Ice 3.8 defines it, so a descriptor that uses it expects the libraries of Ice
    // 3.8.
    if (value == nullptr && name == "node.ice.soversion") return append("38", /*sees_parameters=*/false);
    if (value == nullptr) return fail(errc::invalid_argument, "undefined variable {}", quote_value(name));
    if (name == "session.id") return leave_for_second_pass(name);
    if (auto entered = enter_variable(path_, name); !entered) return entered;
    auto appended = append(*value, /*sees_parameters=*/false);
    path_.pop_back();
    return appended;
  }

  [[nodiscard]] result<void> leave_for_second_pass(std::string_view name) {
    if (usage_ == use::id) {
      return fail(errc::invalid_argument,
                  "variable {} is not allowed here, because its value is not yet known at deployment",
                  quote_value(name));
    }
    escape_trailing_dollars();
    out_.append("${").append(name).append("}");
    return {};
  }

  void escape_trailing_dollars() { out_.append(count_trailing_dollars(out_), '$'); }

  const variables& scope_;
  work_budget& budget_;
  work_budget text_budget_{text_bytes_max};
  use usage_;
  std::vector<std::string_view> path_;
  std::string out_;
};

/// Finds cycles and overlong chains of references among variables. It searches depth first and reads each value once.
class variables::nesting_check {
 public:
  nesting_check(const variables& scope, work_budget& budget) : scope_{scope}, budget_{budget} {}

  /// The length of the longest chain of variables that begins with `name`.
  [[nodiscard]] result<std::size_t> depth_of(std::string_view name) {
    const auto* value = scope_.find(name);
    if (value == nullptr) return 0U;  // not an error, because an inner scope may define the variable
    if (const auto cached = depths_.find(value); cached != depths_.end()) return cached->second;
    if (value->size() > text_bytes_max) {
      return fail(errc::invalid_argument, "variable {} is larger than {} MiB", quote_value(name),
                  text_bytes_max >> 20U);
    }
    if (auto entered = enter_variable(path_, name); !entered) return fail(entered.error());
    budget_.spend(value->size());
    std::size_t child_depth = 0;
    // Stop when the work budget is used up. Each `spend(0)` charges a small fixed cost for one piece.
    for (std::string_view rest = *value; !rest.empty() && budget_.spend(0);) {
      const auto piece = take_piece(rest);
      if (!piece.reference) continue;
      auto depth = depth_of(*piece.reference);
      if (!depth) return depth;
      child_depth = std::max(child_depth, *depth);
    }
    path_.pop_back();
    if (child_depth == nesting_max) return nests_too_deeply(name);
    return depths_[value] = child_depth + 1;
  }

 private:
  const variables& scope_;
  work_budget& budget_;
  std::vector<std::string_view> path_;
  std::map<const std::string*, std::size_t> depths_;
};

void variables::set_parameters(values parameters) {
  own_parameters_ = std::move(parameters);
  parameters_ = &own_parameters_;
}

result<std::string> variables::substitute(std::string_view text, work_budget& budget, use usage) const {
  substitution pass{*this, budget, usage};
  if (auto appended = pass.append(text, /*sees_parameters=*/true); !appended) return fail(std::move(appended).error());
  return std::move(pass).take();
}

result<void> variables::check_nesting(work_budget& budget) const {
  nesting_check check{*this, budget};
  for (const auto& [name, value] : values_) {
    if (const auto depth = check.depth_of(name); !depth) return fail(depth.error());
  }
  return {};
}

const std::string* variables::find(std::string_view name) const {
  for (const auto* scope = this; scope != nullptr; scope = scope->outer_) {
    if (const auto found = scope->values_.find(name); found != scope->values_.end()) return &found->second;
  }
  return nullptr;
}

bool is_predefined(std::string_view name) noexcept {
  return is_machine_variable(name) || std::ranges::contains(other_predefined_variables, name);
}

std::string substitute_deferred(std::string_view text, const variables::values& facts, work_budget& budget) {
  std::string out;
  while (!text.empty()) {
    const auto piece = take_piece(text);
    out += piece.literal;
    if (!piece.reference) continue;
    if (const auto fact = facts.find(*piece.reference); fact == facts.end()) {
      out.append("${").append(*piece.reference).append("}");
    } else if (budget.spend(fact->second.size())) {
      out += fact->second;
    }
  }
  return out;
}

std::string without_escapes(std::string_view text) {
  work_budget unused{0};
  return substitute_deferred(text, {}, unused);
}

}  // namespace muster::grid::catalog::descriptor
