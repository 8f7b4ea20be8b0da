#pragma once

#include <optional>
#include <string_view>
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/registration.hpp"

/// The JSON that Consul's clients send. Names of fields match in any case. An unknown field is refused unless it is
/// empty, because many clients send all fields that they know. Any input is safe.
namespace muster::consul {

[[nodiscard]] result<catalog::registration> read_service_body(std::string_view body);
[[nodiscard]] result<catalog::put_check> read_check_body(std::string_view body);
[[nodiscard]] result<catalog::report_check> read_update_body(std::string_view check_id, std::string_view body);

/// Reads a time in Go's form, such as `1m30s`.
[[nodiscard]] std::optional<duration> parse_go_duration(std::string_view text);

}  // namespace muster::consul
