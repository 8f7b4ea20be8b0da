#pragma once

#include <functional>
#include <memory>

#include "muster/base/result.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/registry/administration.hpp"

namespace muster::ice {

class session_host;
/// Gets the object through which the servants reach the replica.
using host_handler = std::function<void(std::shared_ptr<session_host>)>;

/// Adds the objects that create sessions: `Registry` (on a slave `Registry-<replica>`), and the session managers for
/// Glacier2 if their endpoints are configured. `adapters` holds the replica's object adapters, which get these objects,
/// and the replica's settings. Call this function before the object adapters take requests.
///
/// The permissions verifiers named in `adapters.settings` decide who gets a session. Where no verifier is named, a
/// password file from `sources` is used. This replica's own locator resolves the verifiers' indirect proxies. If a
/// verifier's proxy cannot be parsed, the call fails with `invalid_argument` and names the property.
[[nodiscard]] result<void> add_administration(const servant_context& adapters, verifier_sources sources = {},
                                              registry::template_reader read_templates = {},
                                              const host_handler& on_created = {});

}  // namespace muster::ice
