#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/services/view.hpp"
#include "muster/grid/settings/service_settings.hpp"

/// What the names of Muster's zones mean (docs/grid/dns.md).
namespace muster::dns {

struct zone_name {
  enum class kind : std::uint8_t {
    foreign,  ///< outside the zones
    missing,
    apex,
    branch,  ///< it has no records, but names below it do
    address,
    service,
  };
  kind meaning{kind::foreign};
  std::string domain{};
  std::string prefix{};  ///< of a service: what stands before `.service`
  config::ip_address address{};
};

/// `name` has no last dot.
[[nodiscard]] zone_name interpret(std::string_view name, const config::service_settings& settings);

struct service_choice {
  const services::service* service{nullptr};
  std::vector<std::string> tags{};
};

/// The ids of Ice adapters have dots, so the longest name of an existing service wins over a tag.
[[nodiscard]] service_choice choose_service(std::string_view prefix, const services::view& view);

/// The name that stands for an address in an SRV record, such as `7f000001.addr.dc1.consul`.
[[nodiscard]] std::string name_of(const config::ip_address& address, std::string_view datacenter,
                                  std::string_view domain);

/// The 4 or 16 bytes.
[[nodiscard]] byte_view short_form(const config::ip_address& address);

}  // namespace muster::dns
