#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/catalog/registration.hpp"

/// The rules and limits for registrations (docs/reference/grid-guarantees.md).
namespace muster::grid::catalog {

inline constexpr std::size_t check_output_bytes_max = 4096;
inline constexpr std::int64_t check_interval_ms_min = 100;
inline constexpr std::size_t agent_instances_max = 10'000;

/// Validates an instance or a host against the rules and limits. Fails with `invalid_argument`.
[[nodiscard]] result<void> check_rules(const registration& wanted);
[[nodiscard]] result<void> check_rules(const host& wanted);
/// Validates a list of health checks. `instance_id` is empty if they belong to an agent's host.
[[nodiscard]] result<void> check_rules(const std::vector<service_check>& checks, std::string_view instance_id);

/// The most checks that an instance or an external host may have, not counting its maintenance check.
inline constexpr std::size_t checks_max = 16;
/// The most checks that an agent's host may have.
inline constexpr std::size_t machine_checks_max = 256;

/// The id of the check that shows the maintenance of an instance, or of the host if `instance_id` is empty.
[[nodiscard]] std::string maintenance_id_of(std::string_view instance_id);

/// Returns a copy of the check that is safe to send to other machines: without the HTTP headers, body and query, which
/// may hold secrets. A script check becomes an `external` check, because older releases do not know the kind `script`.
[[nodiscard]] service_check without_request(const service_check& check);
/// The name of the check's kind. Returns "script" even if `without_request` has turned a script check into an
/// `external` one.
[[nodiscard]] std::string_view kind_name_of(const check_definition& check);

/// Converts arbitrary bytes into a check's output: escapes invalid UTF-8, and truncates to `check_output_bytes_max`.
[[nodiscard]] std::string to_check_output(std::string_view text);

/// The parsed target of an HTTP, TCP or gRPC check. Nothing for another kind of check, or a malformed target.
[[nodiscard]] std::optional<descriptor::health_check> target_of(const check_definition& check);

}  // namespace muster::grid::catalog
