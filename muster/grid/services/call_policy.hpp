#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/settings/service_settings.hpp"

/// Which addresses the master calls. Without these rules, a registration could make it reach what its caller cannot.
namespace muster::services {

/// The machine on which this replica runs.
struct machine {
  std::string name{};
  std::vector<config::ip_address> addresses{};

  [[nodiscard]] bool has(const config::ip_address& address) const;
};

/// `caller` is empty if it is unknown.
[[nodiscard]] catalog::check_origin origin_of(std::string_view caller, const machine& own);

/// Fails with `permission_denied` and the reason.
[[nodiscard]] result<void> may_call(const config::ip_address& target, const catalog::check_origin& origin,
                                    const machine& own, const config::service_settings& settings);

}  // namespace muster::services
