#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "muster/grid/catalog/descriptor/server_plan.hpp"

/// Parsers for the attributes of a descriptor, such as a server's timeout. A descriptor stores their values as text.
namespace muster::grid::catalog::descriptor {

[[nodiscard]] std::string_view trim_blanks(std::string_view text) noexcept;

[[nodiscard]] std::optional<std::int32_t> parse_integer(std::string_view text) noexcept;
/// Parses a load factor. Returns nullopt unless the text is a finite number.
[[nodiscard]] std::optional<float> parse_load_factor(std::string_view text) noexcept;
/// Returns 30603 for "3.6.3", 30600 for "3.6", and 0 for an empty text.
[[nodiscard]] std::optional<std::int32_t> parse_ice_version(std::string_view text) noexcept;
/// Parses an activation mode. An empty text means `manual`.
[[nodiscard]] std::optional<activation_mode> parse_activation(std::string_view text) noexcept;

/// Formats a name or value for an error message or a warning: in quotes, on one line, and shortened if it is long.
[[nodiscard]] std::string quote_value(std::string_view text);

}  // namespace muster::grid::catalog::descriptor
