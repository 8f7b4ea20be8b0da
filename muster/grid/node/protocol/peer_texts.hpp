#pragma once

#include <string>
#include <string_view>

#include "muster/grid/node/protocol/condition.hpp"

/// The one place that recognizes a peer's messages by their words. Released programs send and match these texts instead
/// of codes, so they are part of the wire format, and must never be reworded.
namespace muster::grid::node::protocol {

/// These functions return a warning as the sentence that peers and operators get. It is empty if there is no fault.
[[nodiscard]] std::string to_text(const disk_warning& warning);
[[nodiscard]] std::string to_text(const certificate_warning& warning);
[[nodiscard]] disk_warning parse_disk_warning(std::string_view text);
[[nodiscard]] certificate_warning parse_certificate_warning(std::string_view text);

/// The error with which an empty replica rejects a locate request. Ice's `UnknownException` carries only a text.
[[nodiscard]] std::string empty_replica_text(std::string_view replica);
[[nodiscard]] bool says_replica_is_empty(std::string_view text);

/// The reason that a replica gives its agents for an instance that sleeps until a client requests it.
inline constexpr std::string_view on_demand_reason = "its server starts on demand";
[[nodiscard]] inline bool says_instance_sleeps(std::string_view reason) { return reason == on_demand_reason; }

/// Begins the warning of a server whose process was started with other properties than it should have now. It travels
/// as a warning, because a replica of 0.9.0 rejects a report with a new field, but shows any warning.
inline constexpr std::string_view outdated_warning = "it runs with outdated properties until it is restarted";
[[nodiscard]] inline bool says_server_is_outdated(const check_warning& warning) {
  return warning.text.starts_with(outdated_warning);
}

/// The warning of a node whose program refuses connections at `authority`, where its callers arrive. `found_at` is the
/// address at which the program answers on that port instead, or empty if the node has found none.
[[nodiscard]] std::string unreachable_text(std::string_view authority, std::string_view found_at, bool is_loopback);
[[nodiscard]] bool says_program_is_unreachable(std::string_view warning);
/// Returns the `found_at` of an `unreachable_text`, and an empty string for any other warning.
[[nodiscard]] std::string_view listening_address_in(std::string_view warning);

/// Whether a replica has rejected a request because it does not know the route or a parameter.
[[nodiscard]] bool says_route_is_unknown(std::string_view text);

}  // namespace muster::grid::node::protocol
