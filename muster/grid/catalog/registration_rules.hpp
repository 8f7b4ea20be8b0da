#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/descriptor/health_check.hpp"

/// What a registration may contain (docs/grid/guide-services.md).
namespace muster::catalog {

inline constexpr std::string_view maintenance_prefix = "_service_maintenance:";
inline constexpr std::size_t check_output_bytes_max = 4096;

/// Fails with `invalid_argument`.
[[nodiscard]] result<void> check_rules(const registration& wanted);

/// Makes any bytes a check's output: UTF-8, within the limit.
[[nodiscard]] std::string to_check_output(std::string_view text);

/// What the master calls for a check of HTTP or TCP. Nothing for another kind, or a malformed target.
[[nodiscard]] std::optional<descriptor::health_check> target_of(const check_definition& check);

}  // namespace muster::catalog
