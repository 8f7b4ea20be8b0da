#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <optional>
#include <string_view>
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/registration.hpp"

/// The JSON that Consul's clients send. Names of fields match in any case. An unknown field is refused unless it is
/// empty, because many clients send all fields that they know. The parsers are safe for untrusted input.
namespace muster::grid::front_end::consul {

inline constexpr std::size_t body_bytes_max = std::size_t{512} << 10U;

[[nodiscard]] result<catalog::registration> read_service_body(std::string_view body);
[[nodiscard]] result<catalog::put_check> read_check_body(std::string_view body);
[[nodiscard]] result<catalog::report_check> read_update_body(std::string_view check_id, std::string_view body);
/// Parse the bodies of `/v1/catalog/register` and `deregister`. Both fail with the error of `check_datacenter` if the
/// body names another datacenter.
[[nodiscard]] result<catalog::register_external> read_catalog_body(std::string_view body, std::string_view datacenter);
[[nodiscard]] result<catalog::deregister_external> read_catalog_removal(std::string_view body,
                                                                        std::string_view datacenter);
/// Parse a service or a check from a definition file. Unlike a request's body, a file may define script checks.
[[nodiscard]] result<catalog::registration> read_service_object(const boost::json::value& object);
[[nodiscard]] result<catalog::put_check> read_check_object(const boost::json::value& object);

/// Fails with `not_found` if a request names a datacenter (`wanted`) other than this grid's (`own`).
[[nodiscard]] result<void> check_datacenter(std::string_view wanted, std::string_view own);

/// Reads a time in Go's form, such as `1m30s`.
[[nodiscard]] std::optional<duration> parse_go_duration(std::string_view text);

}  // namespace muster::grid::front_end::consul
