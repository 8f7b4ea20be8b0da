#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/daemon/settings/service_settings.hpp"
#include "muster/grid/services/view.hpp"

/// What the names of Muster's zones mean (docs/guide/services.md#dns).
namespace muster::grid::front_end::dns {

/// The label of the name server, as in `ns.consul`.
inline constexpr std::string_view name_server_label = "ns";

struct zone_name {
  enum class kind : std::uint8_t {
    foreign,  ///< the name is outside Muster's DNS zones
    missing,
    apex,
    name_server,  ///< the name in the zone's NS and SOA records
    branch,       ///< the name has no records, but its subdomains do
    address,
    service,
    node,
    reverse,  ///< a reverse lookup of `address`
  };
  kind meaning{kind::foreign};
  std::string domain{};
  std::string prefix{};  ///< the labels before `.service`, `.near` or `.node`
  config::ip_address address{};
  std::string port{};  ///< a named port, or empty for the default port
  bool wants_nearest{false};
};

/// Determines what a DNS name refers to. `name` must not have a trailing dot.
[[nodiscard]] zone_name interpret(std::string_view name, const daemon::service_settings& settings);

/// Reads a name below `in-addr.arpa` or `ip6.arpa`. Returns nothing unless it stands for one whole address.
[[nodiscard]] std::optional<zone_name> interpret_reverse(std::string_view name);

struct service_choice {
  const services::service* service{nullptr};
  std::vector<std::string> tags{};
};

/// Splits `prefix` into an optional tag and a service. Service names may contain dots, as Ice adapter ids do, so the
/// longest name of an existing service wins.
[[nodiscard]] service_choice choose_service(std::string_view prefix, const services::view& view);

/// Returns the names that `choose_service` tries, up to the first that exists. A service also counts if only its
/// summary (name and tags) is known.
[[nodiscard]] std::vector<std::string_view> service_names_in(std::string_view prefix, const services::view& view);

/// Whether any service has a DNS name that is a subdomain of `prefix`. If so, `prefix` must count as existing even
/// without records, because NXDOMAIN would deny its subdomains too (RFC 8020). The time is linear in the number of
/// services.
[[nodiscard]] bool has_services_below(std::string_view prefix, const services::view& view);
[[nodiscard]] bool has_nodes_below(std::string_view prefix, const services::view& view);

/// Whether `name` is a subdomain of `parent`. Ignores the case of `name`.
[[nodiscard]] bool is_below(std::string_view name, std::string_view parent);

/// The name that stands for an address in an SRV record, such as `7f000001.addr.dc1.consul`.
[[nodiscard]] std::string name_of(const config::ip_address& address, std::string_view datacenter,
                                  std::string_view domain);

/// Returns the 4 bytes of an IPv4 address, or the 16 bytes of an IPv6 address.
[[nodiscard]] byte_view short_form(const config::ip_address& address);

}  // namespace muster::grid::front_end::dns
