#include "muster/grid/daemon/settings/service_settings.hpp"

#include <algorithm>

#include "muster/base/ascii.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"

namespace muster::grid::daemon {
namespace {

/// Appends the networks that `property` lists to `networks`. Returns whether the list also contains `keyword`.
result<bool> read_networks(value_reader& reader, std::string_view property, std::string_view keyword,
                           std::vector<config::ip_network>& networks) {
  bool has_keyword = false;
  for (const auto& word : reader.list(property)) {
    if (word == keyword) {
      has_keyword = true;
    } else if (const auto network = config::parse_ip_network(word)) {
      networks.push_back(*network);
    } else {
      return fail(errc::invalid_argument,
                  "{}={}: expected the word {} or networks such as 10.0.0.0/8, separated by commas", property,
                  reader.raw(property), keyword);
    }
  }
  return has_keyword;
}

result<std::string> read_dns_name(value_reader& reader, std::string_view property, std::string_view punctuation) {
  constexpr std::size_t bytes_max = 63;
  auto name = in_lower_case(reader.text(property));
  if (name.ends_with('.')) name.pop_back();
  const bool has_empty_label = fmt::format(".{}.", name).contains("..");
  if (name.size() <= bytes_max && !has_empty_label && is_word_with(punctuation, name)) return name;
  return fail(errc::invalid_argument,
              "{}={}: expected a name of up to {} letters, digits or any of the characters \"{}\"", property,
              reader.raw(property), bytes_max, punctuation);
}

void add_networks(std::vector<config::ip_network>& networks, std::initializer_list<std::string_view> added) {
  for (const auto network : added) networks.push_back(config::parse_ip_network(network).value());
}

/// Adds the private address ranges. Tailscale and some clouds use 100.64.0.0/10 (RFC 6598) as a private network, but
/// elsewhere it is shared with the provider's other customers. So that range is added only if it contains
/// `own_address`.
void add_private_networks(std::vector<config::ip_network>& networks, std::string_view own_address) {
  add_networks(networks, {"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"});
  const auto shared_space = config::parse_ip_network("100.64.0.0/10").value();
  if (const auto own = config::parse_ip_address(own_address); own && shared_space.contains(*own)) {
    networks.push_back(shared_space);
  }
}

result<dns_settings> read_dns(value_reader& reader, const std::string& prefix, std::string_view own_address) {
  const auto endpoint_value = reader.text(prefix + "Dns.Endpoint");
  const auto endpoint = endpoint_value.empty() ? host_and_port{} : parse_host_port(endpoint_value).value();
  const auto domain = read_dns_name(reader, prefix + "Dns.Domain", "-_.");
  if (!domain) return fail(domain.error());
  dns_settings out{.host = endpoint.host,
                   .port = endpoint.port,
                   .domain = *domain,
                   .ttl_s = reader.number_as<std::uint32_t>(prefix + "Dns.Ttl")};
  const auto has_private = read_networks(reader, prefix + "Dns.Networks", "private", out.networks);
  if (!has_private) return fail(has_private.error());
  if (!*has_private) return out;
  add_networks(out.networks, {"127.0.0.0/8", "::1"});
  add_private_networks(out.networks, own_address.empty() ? out.host : own_address);
  return out;
}

bool is_any_beyond_loopback(value_reader& reader, std::initializer_list<std::string_view> ports) {
  return std::ranges::any_of(ports, [&](std::string_view port) {
    const auto endpoint = parse_host_port(reader.text(fmt::format("Muster.{}.Endpoint", port)));
    return endpoint && !config::endpoint_text{"tcp", endpoint->host, /*port=*/{}}.is_loopback();
  });
}

/// Reads the service settings that replicas and agents share. `own_address` is empty for a replica.
result<service_settings> read_shared_settings(value_reader& reader, const std::string& prefix,
                                              std::string_view own_address = {}) {
  const auto datacenter = read_dns_name(reader, prefix + "Services.Datacenter", "-_");
  const auto dns = datacenter ? read_dns(reader, prefix, own_address) : fail(datacenter.error());
  if (!dns) return fail(dns.error());
  return service_settings{
      .datacenter = *datacenter, .remove_after_min = reader.seconds(prefix + "Services.RemoveAfterMin"), .dns = *dns};
}

}  // namespace

result<service_settings> read_service_settings(value_reader& reader) {
  auto out = read_shared_settings(reader, "Muster.Registry.");
  if (!out) return out;
  out->adapter_check_interval = reader.seconds("Muster.Registry.AdapterCheck.Interval");
  out->adapter_remove_after = reader.seconds("Muster.Registry.AdapterCheck.RemoveAfter");
  out->is_exclusive = reader.boolean("Muster.Registry.Services.Exclusive");
  out->accepts_agents = reader.boolean("Muster.Registry.Agents");
  out->agent_remove_after = reader.seconds("Muster.Registry.Agents.RemoveAfter");
  out->agent_forget_after = reader.seconds("Muster.Registry.Agents.ForgetAfter");
  const auto has_caller =
      read_networks(reader, "Muster.Registry.Services.CheckNetworks", "caller", out->check_networks);
  if (!has_caller) return fail(has_caller.error());
  out->checks_callers = *has_caller;
  out->has_remote_callers = is_any_beyond_loopback(reader, {"Registry.Http", "Registry.Dns"});
  return out;
}

result<service_settings> read_agent_service_settings(value_reader& reader) {
  const auto own_address = reader.text("Muster.Agent.Address");
  auto out = read_shared_settings(reader, "Muster.Agent.", own_address);
  if (!out) return out;
  out->checks_callers = out->pauses_removal = false;
  out->has_remote_callers = is_any_beyond_loopback(reader, {"Agent.Http", "Agent.Https", "Agent.Dns"});
  const auto has_private = read_networks(reader, "Muster.Agent.Services.CheckNetworks", "private", out->check_networks);
  if (!has_private) return fail(has_private.error());
  if (*has_private) add_private_networks(out->check_networks, own_address);
  return out;
}

}  // namespace muster::grid::daemon
