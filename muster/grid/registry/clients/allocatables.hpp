#pragma once

#include <string>

#include "muster/grid/locator/view.hpp"
#include "muster/grid/registry/session/offer.hpp"
#include "muster/grid/registry/session/router_filter.hpp"

namespace muster::grid::registry {

/// The allocatable objects of all applications, with the state of their servers.
[[nodiscard]] session::offer offer_of(const locator::view& view);

/// Returns true only if `offer_of` gives the same result for both views. It may return false although the results are
/// the same. It costs O(log n) for each difference between the views.
[[nodiscard]] bool have_same_offer(const locator::view& left, const locator::view& right);

/// The server, if it exists and has `activation="session"`; otherwise null.
[[nodiscard]] const catalog::descriptor::server_entry* find_session_server(const catalog::state& state,
                                                                           const std::string& id);

/// The adapters and objects that a session's Glacier2 filters must allow while the session has allocated `server`. The
/// server must exist.
[[nodiscard]] session::filter_entries filter_entries_of(const catalog::state& state, const std::string& server);

}  // namespace muster::grid::registry
