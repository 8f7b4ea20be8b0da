#include "muster/grid/front_end/consul/filter.hpp"

#include <re2/re2.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include "muster/base/utf8.hpp"
#include "muster/grid/front_end/consul/filter_syntax.hpp"

namespace muster::grid::front_end::consul {
namespace {

/// The fields that are maps with user-defined keys. A filter may name a missing key in them without causing an error.
constexpr auto map_fields =
    std::to_array<std::string_view>({"Meta", "NodeMeta", "ServiceMeta", "TaggedAddresses", "ServiceTaggedAddresses"});
/// Fields that Consul omits from an answer unless they are set. A filter may still name them, or fields inside them.
constexpr auto omitted_fields =
    std::to_array<std::string_view>({"Kind", "ServiceKind", "Connect", "ServiceConnect", "Proxy", "ServiceProxy",
                                     "Namespace", "Partition", "PeerName", "Ports", "ServicePorts"});

/// Evaluates one condition of a filter, such as `Port == 80`, on one entry of an answer.
class field_tester {
 public:
  explicit field_tester(const filter_test& test) : test_{test} {}

  /// Follows the rest of the selector from `value`, and applies the test. `depth` steps have already been followed.
  [[nodiscard]] result<bool> holds_below(const boost::json::value& value, std::size_t depth) const {
    if (value.is_null()) return holds_for_absent();
    if (depth == test_.path.size()) {
      return holds_for(value).transform([this](bool holds) { return holds != test_.is_negated; });
    }
    if (const auto* list = value.if_array()) return holds_in_list(*list, depth);
    if (!value.is_object()) return unknown(depth);
    const std::string_view key = test_.path[depth];
    if (const auto* member = value.get_object().if_contains(key)) return holds_below(*member, depth + 1);
    const auto is_map = [](std::string_view name) { return std::ranges::count(map_fields, name) != 0; };
    const auto is_omitted = [](std::string_view name) { return std::ranges::count(omitted_fields, name) != 0; };
    if (is_map(key) || (depth > 0 && is_map(test_.path[depth - 1]))) return holds_for_absent();
    if (std::ranges::any_of(std::span{test_.path}.first(depth + 1), is_omitted)) return holds_for_zero();
    return unknown(depth);
  }

 private:
  using operation = filter_test::operation;

  [[nodiscard]] result<bool> holds_in_list(const boost::json::array& list, std::size_t depth) const {
    const auto& key = test_.path[depth];
    std::size_t number = 0;
    if (const auto [end, failure] = std::from_chars(key.data(), key.data() + key.size(), number);
        failure == std::errc{} && end == key.data() + key.size()) {
      return number < list.size() ? holds_below(list[number], depth + 1) : holds_for_absent();
    }
    for (const auto& element : list) {
      if (auto holds = holds_below(element, depth); !holds || *holds) return holds;
    }
    return false;
  }

  [[nodiscard]] bool holds_for_absent() const {
    return (test_.asks == operation::is_empty || test_.asks == operation::is_nil) != test_.is_negated;
  }

  /// Applies the test to an omitted field. Its type is unknown here, so it counts as equal to "", 0 and false.
  [[nodiscard]] bool holds_for_zero() const {
    if (test_.asks == operation::is_nil) return holds_for_absent();
    const bool holds = test_.asks == operation::equals ? test_.value.text.empty() || test_.value.truth == false
                                                       : holds_for(boost::json::string{}).value_or(false);
    return holds != test_.is_negated;
  }

  /// Applies the test's operation to the field. The caller applies `is_negated`.
  [[nodiscard]] result<bool> holds_for(const boost::json::value& field) const {
    switch (test_.asks) {
      case operation::equals: return equals(field);
      case operation::contains: return contains(field);
      case operation::is_nil: return false;
      case operation::is_empty:
        if (field.is_string()) return field.get_string().empty();
        if (field.is_array()) return field.get_array().empty();
        if (field.is_object()) return field.get_object().empty();
        return unsuited("is not a string, list or map, so 'is empty' does not apply to it");
      case operation::matches:
        if (!field.is_string()) return unsuited("is not a string, so it cannot match a regular expression");
        return re2::RE2::PartialMatch({field.get_string().data(), field.get_string().size()}, *test_.pattern);
    }
    return false;
  }

  [[nodiscard]] result<bool> equals(const boost::json::value& field) const {
    const auto& wanted = test_.value;
    if (field.is_string()) return std::string_view{field.get_string()} == wanted.text;
    if (field.is_bool()) {
      if (!wanted.truth) return unsuited("can only be compared with true or false");
      return field.get_bool() == *wanted.truth;
    }
    if (!field.is_number()) return unsuited("is a list or an object, so it cannot equal a value; try 'in'");
    if (!wanted.number) return unsuited("can only be compared with a number");
    if (field.is_int64()) return static_cast<long double>(field.get_int64()) == *wanted.number;
    if (field.is_uint64()) return static_cast<long double>(field.get_uint64()) == *wanted.number;
    return field.get_double() == static_cast<double>(*wanted.number);
  }

  [[nodiscard]] result<bool> contains(const boost::json::value& field) const {
    const std::string_view text = test_.value.text;
    if (field.is_string()) return std::string_view{field.get_string()}.contains(text);
    if (field.is_object()) return field.get_object().contains(text);
    if (!field.is_array()) return unsuited("is not a string, list or map, so it cannot contain a value");
    for (const auto& element : field.get_array()) {
      if (element.is_structured()) {
        return unsuited("is a list of objects, so the selector must name one of their fields");
      }
      if (auto is_equal = equals(element); !is_equal || *is_equal) return is_equal;
    }
    return false;
  }

  [[nodiscard]] std::string selector() const { return escape_invalid_utf8(fmt::to_string(fmt::join(test_.path, "."))); }
  [[nodiscard]] std::unexpected<error> unknown(std::size_t depth) const {
    return fail(errc::invalid_argument, "the filter's selector '{}' is not valid, because there is no field '{}'",
                selector(), escape_invalid_utf8(test_.path[depth]));
  }
  [[nodiscard]] std::unexpected<error> unsuited(std::string_view reason) const {
    return fail(errc::invalid_argument, "the filter's field '{}' {}", selector(), reason);
  }

  const filter_test& test_;
};

/// The variables that the enclosing `any` and `all` bind, as a linked list from the innermost one outwards.
struct filter_scope {
  std::string_view name;  ///< empty for the outermost scope, whose `value` is the whole entry
  const boost::json::value& value;
  const filter_scope* outer{nullptr};

  /// Returns the value from which to follow `path`, and the number of steps consumed: 1 for a loop variable, or else 0.
  [[nodiscard]] std::pair<const boost::json::value*, std::size_t> start_of(const std::vector<std::string>& path) const {
    if (outer == nullptr) return {&value, 0};
    return name == path.front() ? std::pair{&value, std::size_t{1}} : outer->start_of(path);
  }
};

result<bool> evaluate_filter(const filter_expression& expression, const filter_scope& scope);

result<bool> evaluate_loop(const filter_expression& loop, const filter_scope& scope) {
  const bool wants_all = loop.form == filter_expression::kind::for_all;
  const auto& path = loop.test.path;
  auto [reached, depth] = scope.start_of(path);
  for (; reached != nullptr && !reached->is_null() && depth < path.size(); ++depth) {
    reached = reached->is_object() ? reached->get_object().if_contains(path[depth]) : nullptr;
    if (reached == nullptr && std::ranges::count(map_fields, path[depth]) != 0) return wants_all;
  }
  if (reached == nullptr || !(reached->is_structured() || reached->is_null())) {
    return fail(errc::invalid_argument, "the filter's selector '{}' names no list or map",
                escape_invalid_utf8(fmt::to_string(fmt::join(path, "."))));
  }
  const auto* list = reached->if_array();
  const auto* map = reached->if_object();
  const auto size = list != nullptr ? list->size() : map != nullptr ? map->size() : 0;
  for (std::size_t number = 0; number < size; ++number) {
    const auto key = list != nullptr ? boost::json::value(number) : boost::json::value(map->begin()[number].key());
    const auto& value = list != nullptr ? (*list)[number] : map->begin()[number].value();
    // With only one loop variable, it is bound to the value for a list, and to the key for a map.
    const filter_scope with_key{loop.names.front(), key, &scope};
    const filter_scope with_value{loop.names.back(), value, &with_key};
    auto holds =
        evaluate_filter(loop.operands.front(), map != nullptr && loop.names.size() == 1 ? with_key : with_value);
    if (!holds || *holds != wants_all) return holds;
  }
  return wants_all;
}

result<bool> evaluate_filter(const filter_expression& expression, const filter_scope& scope) {
  using kind = filter_expression::kind;
  if (expression.form == kind::for_any || expression.form == kind::for_all) return evaluate_loop(expression, scope);
  if (expression.form == kind::test) {
    const auto [start, depth] = scope.start_of(expression.test.path);
    return field_tester{expression.test}.holds_below(*start, depth);
  }
  // Do not short-circuit, so that an invalid operand is reported regardless of the other operands' results.
  std::size_t count = 0;
  for (const auto& operand : expression.operands) {
    auto holds = evaluate_filter(operand, scope);
    if (!holds) return holds;
    if (*holds) ++count;
  }
  if (expression.form == kind::all_of) return count == expression.operands.size();
  return expression.form == kind::any_of ? count > 0 : count == 0;
}

}  // namespace

result<filter> filter::parse(std::string_view text) {
  auto root = parse_filter_expression(text);
  if (!root) return fail(root.error());
  return filter{std::make_shared<const filter_expression>(*std::move(root))};
}

result<bool> filter::matches(const boost::json::value& entry) const {
  return evaluate_filter(*root_, {/*name=*/{}, entry});
}

}  // namespace muster::grid::front_end::consul
