#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/service_instance.hpp"

namespace muster {

/// An instance keeps its named ports in its metadata, as `muster-port-NAME`. So they pass through every release and
/// through Consul, and Prometheus sees them. Its `port` is the default one.
using named_ports = std::map<std::string, std::uint16_t>;

[[nodiscard]] named_ports ports_of(const service_instance& instance);
/// Replaces all named ports.
void set_ports(service_instance& instance, const named_ports& ports);
/// Such a name is one label in DNS: 1 to 63 letters, digits, `-` or `_`.
[[nodiscard]] bool is_port_name(std::string_view name);

}  // namespace muster
