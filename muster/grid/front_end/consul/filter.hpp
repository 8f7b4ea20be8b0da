#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>
#include "muster/base/result.hpp"

namespace muster::grid::front_end::consul {

struct filter_expression;

/// An expression of Consul's parameter `filter`, such as `Service.Meta.env == live and "v1" in Service.Tags`. Copies
/// are cheap, and any thread may use one.
///
/// - Tests are `==`, `!=`, `is [not] empty`, `is [not] nil`, `[not] in`, `[not] contains` and `[not] matches` (RE2's
///   syntax). They combine with parentheses, `not`, `and` and `or`, which bind in this order.
/// - `any A as x { … }` and `all A as key, x { … }` test the elements of a list or map. One that is inside another
///   must run over a part of that one's element.
/// - A selector is `A.B`, `A["B"]` or the JSON pointer `"/A/B"`. If it passes through a list, the test holds if it
///   holds for any element. A number selects one element.
/// - A value is bare, in double quotes with Go's escapes, or in backticks. It is read as the type of the field.
/// - A key that a map such as `Meta` lacks is *absent*: only `is empty`, `is nil` and the other tests' negations
///   hold for it.
/// - Fields that Consul omits when they are not set, such as `Kind` and `Connect.Native`, have their zero value.
class filter {
 public:
  static constexpr std::size_t text_bytes_max = 8192;
  static constexpr std::size_t nesting_max = 32;   ///< the maximum depth of parentheses, `not`, `any` and `all`
  static constexpr std::size_t patterns_max = 16;  ///< the maximum number of regular expressions in a filter

  /// Parses a filter. The empty text matches everything. Fails with `invalid_argument`. It is safe for untrusted input.
  [[nodiscard]] static result<filter> parse(std::string_view text);

  /// Tests one entry. Fails with `invalid_argument` if `entry` lacks a field that the expression names, or if a test
  /// does not suit the field's type. The time is at most quadratic in the size of `entry`.
  [[nodiscard]] result<bool> matches(const boost::json::value& entry) const;

 private:
  explicit filter(std::shared_ptr<const filter_expression> root) : root_{std::move(root)} {}

  std::shared_ptr<const filter_expression> root_;
};

}  // namespace muster::grid::front_end::consul
