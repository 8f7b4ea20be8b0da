#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/service_instance.hpp"

namespace muster {

/// An instance's ports by name. They are stored in its metadata as `muster-port-NAME`, so every release of Muster and
/// Consul preserve them, and Prometheus sees them. `service_instance::port` is the default port.
using named_ports = std::map<std::string, std::uint16_t>;

[[nodiscard]] named_ports ports_of(const service_instance& instance);
/// Replaces all named ports in the instance's metadata with `ports`.
void set_ports(service_instance& instance, const named_ports& ports);
/// A port name must be a single DNS label: 1 to 63 letters, digits, `-` or `_`.
[[nodiscard]] bool is_port_name(std::string_view name);

}  // namespace muster
