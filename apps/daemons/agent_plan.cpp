#include "apps/daemons/agent_plan.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include <fmt/ranges.h>

#include "apps/daemons/host_names.hpp"
#include "muster/base/ascii.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/daemon/certificates.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/stock_properties.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

constexpr std::uint16_t local_locator_port = 4060;
constexpr std::uint16_t ice_client_port = 4061;
constexpr std::uint16_t ice_server_port = 4062;
constexpr std::uint16_t internal_port = 4063;
constexpr std::uint16_t agent_http_port = 8500;
constexpr std::uint16_t agent_dns_port = 8600;

bool is_wildcard(const config::ip_address& address) {
  return address == config::parse_ip_address("0.0.0.0") || address == config::parse_ip_address("::");
}

bool is_on_loopback(std::string_view host) {
  const auto address = config::parse_ip_address(host);
  return address && address->is_loopback() && !is_wildcard(*address);
}

result<agent_plan::server_address> read_server_address(const std::string& text) {
  if (config::parse_ip_address(text) || (!text.empty() && is_word_with(".-_", text))) {
    return agent_plan::server_address{text, ice_client_port};
  }
  const auto parsed = grid::daemon::parse_host_port(text);
  if (parsed && is_word_with(".-_:", parsed->host)) return agent_plan::server_address{parsed->host, parsed->port};
  return fail(errc::invalid_argument, "--join {}: expected HOST or HOST:PORT", text);
}

/// A possible default for --bind. Candidates sort best first, so the choice does not depend on the order of DNS
/// records.
struct bind_candidate {
  /// How the address was found, best first. `listed` means that --join names this machine's own address, which is usual
  /// if all server agents have the same --join.
  enum class kind : std::uint8_t { listed, routed, for_containers, loopback };

  kind found_as{};
  std::size_t server_index{0};
  bool is_version_6{false};
  /// Smaller if this address shares a longer prefix with the server agent's. This favours an address in the server
  /// agent's own subnet over that of the default route, which matches even an unreachable host.
  std::ptrdiff_t distance{0};
  config::ip_address address{};

  friend auto operator<=>(const bind_candidate&, const bind_candidate&) = default;
};

/// Returns the local address from which this machine reaches the host, or nullopt if there is no route.
std::optional<bind_candidate> candidate_toward(const std::string& numeric_host, std::size_t server_index,
                                               const os::local_network& network) {
  using kind = bind_candidate::kind;
  const auto target = config::parse_ip_address(numeric_host);
  if (!target) return std::nullopt;
  const bool is_own = network.external.contains(*target) || network.for_containers.contains(*target);
  const auto source = is_own ? target : config::parse_ip_address(os::source_address_toward(numeric_host));
  if (!source) return std::nullopt;
  auto found_as = is_own ? kind::listed : kind::routed;
  if (network.for_containers.contains(*source)) found_as = kind::for_containers;
  if (source->is_loopback()) found_as = kind::loopback;
  const auto distance = source->octets.end() - std::ranges::mismatch(source->octets, target->octets).in1;
  return bind_candidate{found_as, server_index, !source->is_version_4(), distance, *source};
}

result<std::string> default_bind_of(const std::vector<agent_plan::server_address>& servers) {
  using kind = bind_candidate::kind;
  if (servers.empty()) return "127.0.0.1";
  const auto network = os::read_local_network();
  for (const auto& server : servers) os::prefetch_host(server.host);
  std::optional<bind_candidate> best;
  std::string unreached;  // the first host that lacks an address or a route
  for (std::size_t index = 0; index < servers.size() && !(best && best->found_as == kind::listed); ++index) {
    const auto& host = servers[index].host;
    const auto addresses = os::addresses_of(host).value_or(std::vector<std::string>{});
    if (addresses.empty() && unreached.empty()) unreached = host;
    for (const auto& address : addresses) {
      const auto candidate = candidate_toward(address, index, network);
      if (candidate && (!best || *candidate < *best)) best = candidate;
      if (!candidate && !is_on_loopback(address) && unreached.empty()) unreached = host;
    }
  }
  // Do not settle for a loopback or container bridge address while the real network may still come up. During boot,
  // those interfaces exist first.
  const bool may_improve =
      !best || best->found_as == kind::loopback || (best->found_as == kind::for_containers && network.external.empty());
  if (best && (unreached.empty() || !may_improve)) return to_text(best->address);
  if (unreached.empty()) unreached = servers.front().host;
  if (!os::is_well_formed_host(unreached)) {
    return fail(errc::invalid_argument, "--join {}: expected a host name or an IP address", unreached);
  }
  return fail(errc::unavailable,
              "--join {}: this machine cannot resolve that host, or has no route to it; check the host, or give this "
              "machine's own address with --bind",
              unreached);
}

/// Returns the address that the agent had in its last run, if this machine still has it.
std::optional<std::string> last_own_address(const std::filesystem::path& data) {
  const auto stored =
      grid::node::processes::state_file{data / "node/muster/address", grid::node::envelope::bare_form::text}.read();
  const auto address =
      stored ? config::parse_ip_address(std::string{stored->content.begin(), stored->content.end()}) : std::nullopt;
  if (!address || !os::read_local_network().external.contains(*address)) return std::nullopt;
  return to_text(*address);
}

result<void> plan_advertised_address(agent_plan& plan) {
  auto& text = plan.options.advertise;
  if (text.empty()) return {};
  const auto address = config::parse_ip_address(text);
  if (!address || is_wildcard(*address)) {
    return fail(errc::invalid_argument,
                "--advertise {}: expected the IP address at which others reach this machine, without a port", text);
  }
  text = to_text(*address);
  if (plan.options.is_server && is_on_loopback(plan.options.bind) && !address->is_loopback()) {
    return fail(
        errc::invalid_argument,
        "--advertise {}: this server agent listens only on loopback; give this machine's own address with --bind",
        text);
  }
  return {};
}

result<void> check_reach(const agent_plan& plan) {
  if (!plan.is_beyond_loopback) return {};
  if (plan.options.is_dev) {
    return fail(errc::invalid_argument,
                "--dev listens only on loopback; for other addresses, use --server with --tls or --insecure");
  }
  if (!plan.options.tls.empty() || plan.options.is_insecure) return {};
  return fail(errc::invalid_argument,
              "to use addresses beyond loopback, an agent needs --tls DIR (see `muster tls --help`), or --insecure to "
              "trust everybody on the network");
}

result<void> plan_addresses(agent_plan& plan) {
  auto& options = plan.options;
  for (const auto& text : options.join) {
    const auto server = read_server_address(text);
    if (!server) return fail(server.error());
    plan.servers.push_back(*server);
  }
  auto bind = options.bind.empty() ? default_bind_of(plan.servers) : options.bind;
  if (!bind && bind.error().code == errc::unavailable) {
    if (const auto last = last_own_address(options.data)) bind = *last;
  }
  if (!bind) return fail(bind.error());
  const auto own = config::parse_ip_address(*bind);
  if (!own || is_wildcard(*own)) {
    return fail(errc::invalid_argument, "--bind {}: expected the one IP address at which others reach this machine",
                *bind);
  }
  const auto client = config::parse_ip_address(options.client.empty() ? "127.0.0.1" : options.client);
  if (!client) {
    return fail(errc::invalid_argument, "--client {}: expected an IP address, or 0.0.0.0 for all", options.client);
  }
  options.bind = to_text(*own);
  options.client = to_text(*client);
  if (auto advertised = plan_advertised_address(plan); !advertised) return advertised;
  plan.is_beyond_loopback = !is_on_loopback(options.bind) || !is_on_loopback(options.client) ||
                            !std::ranges::all_of(plan.servers, is_on_loopback, &agent_plan::server_address::host);
  return check_reach(plan);
}

/// Whether the property makes the agent listen, or look for replicas, beyond loopback.
bool leaves_loopback(const std::string& name, const std::string& value, const config::property_map& given) {
  if (name.starts_with("Muster.") && name.ends_with(".Endpoint")) {
    const auto address = grid::daemon::parse_host_port(value);
    return address && !is_on_loopback(address->host);
  }
  std::vector<config::endpoint_text> endpoints;
  if (name == "Ice.Default.Locator") {
    endpoints = config::parse_proxy(value).value_or(config::proxy_text{}).endpoints;
  } else if ((name.starts_with("IceGrid.Registry.") || name.starts_with("Ice.Admin.")) &&
             name.ends_with(".Endpoints")) {
    endpoints = config::parse_endpoints(value).value_or(endpoints);
  }
  return std::ranges::any_of(endpoints, [&](const config::endpoint_text& endpoint) {
    return !is_on_loopback(endpoint.host.value_or(config::value_of(given, "Ice.Default.Host")));
  });
}

result<void> plan_identity(agent_plan& plan) {
  auto& options = plan.options;
  if (options.tls.empty()) {
    if (options.name.empty()) options.name = os::host_name();
    return {};
  }
  const auto certified =
      grid::daemon::read_identity(std::filesystem::path{options.tls} / grid::daemon::certificate_file);
  if (!certified) return fail(errc::invalid_argument, "--tls: {}", certified.error().message);
  plan.may_run_programs = certified->may_run_programs;
  if (options.name.empty()) options.name = certified->name;
  if (options.name != certified->name) {
    return fail(errc::invalid_argument,
                "--name {}: the certificate in '{}' was made for '{}'; use this machine's own certificate, or omit "
                "--name if this is the right one",
                options.name, options.tls, certified->name);
  }
  if (!options.is_server || certified->role == grid::daemon::machine_role::server) return {};
  return fail(
      errc::invalid_argument,
      "--server: the certificate in '{}' was made for a client agent; make one with `muster tls certificate --server`",
      options.tls);
}

result<std::string> default_data_folder() {
  if (::geteuid() == 0) return "/var/lib/muster-agent";
  // `getenv` is safe here, because no other thread runs yet.
  const char* state = std::getenv("XDG_STATE_HOME");  // NOLINT(concurrency-mt-unsafe)
  const char* home = std::getenv("HOME");             // NOLINT(concurrency-mt-unsafe)
  if (state != nullptr && *state == '/') return fmt::format("{}/muster-agent", state);
  if (home != nullptr && *home == '/') return fmt::format("{}/.local/state/muster-agent", home);
  return fail(errc::invalid_argument,
              "HOME is not set to an absolute path, so there is no default data directory; give --data");
}

std::string_view transport_of(const agent_plan& plan) { return plan.options.tls.empty() ? "tcp" : "ssl"; }

std::string ice_endpoint_of(const agent_plan& plan, const std::string& host, std::uint16_t port) {
  return fmt::format("{} -h {} -p {}", transport_of(plan), host.contains(':') ? '"' + host + '"' : host, port);
}

/// The address at which a server agent finds its own replica. The user may have `given` it another port.
agent_plan::server_address own_server_address(const agent_plan& plan, const config::property_map& given) {
  const auto endpoints = config::parse_endpoints(config::value_of(given, "IceGrid.Registry.Client.Endpoints"));
  for (const auto& endpoint : endpoints.value_or(std::vector<config::endpoint_text>{})) {
    const auto port = config::parse_integer(endpoint.port);
    if (port && endpoint.transport == transport_of(plan)) return {plan.options.bind, static_cast<std::uint16_t>(*port)};
  }
  return {plan.options.bind, ice_client_port};
}

/// Makes the registry's server endpoints, where adapters register, accept only certificates with the role `server` or
/// `agent`. Otherwise any caller could register an adapter.
void restrict_server_endpoints(const config::property_map& given, config::property_map& out) {
  const std::string adapter_rule = "IceSSL.TrustOnly.Server.IceGrid.Registry.Server";
  // If the operator has trust rules or a plug-in, use an IceSSL rule instead of Muster's own role check. Only an IceSSL
  // rule combines with the other rules, and leaves a plug-in's certificate verifier in place.
  const bool has_own_rules = std::ranges::any_of(given, [&](const auto& property) {
    const std::string& name = property.first;
    return name == "IceSSL.TrustOnly" || name == "IceSSL.TrustOnly.Server" || name == adapter_rule ||
           name == "IceSSL.CertVerifier" || (name.starts_with("Ice.Plugin.") && name != "Ice.Plugin.IceSSL");
  });
  if (has_own_rules) {
    out[adapter_rule] = "OU=server;OU=agent";
  } else {
    out["Muster.Registry.Server.RequireRole"] = "1";
  }
}

void add_server_properties(const agent_plan& plan, const config::property_map& given, config::property_map& out) {
  const auto& options = plan.options;
  out.insert({
      {"IceGrid.Node.CollocateRegistry", "1"},
      {"IceGrid.Registry.ReplicaName", options.name},
      {"IceGrid.Registry.LMDB.Path", options.data + "/registry"},
      {"IceGrid.Registry.Client.Endpoints", ice_endpoint_of(plan, options.bind, ice_client_port)},
      {"IceGrid.Registry.Server.Endpoints", ice_endpoint_of(plan, options.bind, ice_server_port)},
      {"IceGrid.Registry.Internal.Endpoints", ice_endpoint_of(plan, options.bind, internal_port)},
      {"IceGrid.Registry.Discovery.Enabled", "0"},
      {"IceGrid.Registry.DynamicRegistration", "1"},
      {"IceGrid.Registry.NodeSessionTimeout", "10"},
      {"Muster.Registry.Agents", "1"},
      {"Muster.Registry.FirstRole", plan.starts_as_master ? "master" : "slave"},
      {"Muster.Registry.FirstTokenFile", options.data + "/admin-token"},
      {"Muster.Registry.Services.Exclusive", "1"},
  });
  for (const auto* adapter : {"Client", "Server", "Internal"}) {
    if (!options.advertise.empty()) out[fmt::format("IceGrid.Registry.{}.PublishedHost", adapter)] = options.advertise;
  }
  if (plan.trusts_network()) out["Muster.Registry.Deployments"] = "0";
  if (const auto datacenter = config::value_of(given, "Muster.Agent.Services.Datacenter"); !datacenter.empty()) {
    out["Muster.Registry.Services.Datacenter"] = datacenter;
  }
  if (!options.etcd.empty()) {
    out["Muster.Registry.Arbiter"] = "etcd";
    out["Muster.Registry.Arbiter.Endpoints"] = fmt::format("{}", fmt::join(options.etcd, ","));
  }
  if (!options.tls.empty()) restrict_server_endpoints(given, out);
  if (options.tls.empty() && !options.is_dev && !options.is_insecure) out["Muster.Peers.RequireOwnUser"] = "1";
}

std::string headline_of(const grid::daemon::node_settings& settings, first_contact contact) {
  // Ignore a failure to connect to the agent's own replica, which opens its client port only after it has joined.
  const auto is_own = [&](const auto& failed) {
    return failed.first.starts_with(settings.registry->endpoints.client + ' ');
  };
  if (settings.registry) std::erase_if(contact.failures, is_own);
  const bool is_alone = settings.registry && contact.replicas.size() == 1 && contact.replicas.contains(settings.name);
  if (!contact.replicas.empty() && (!is_alone || contact.failures.empty())) {
    if (!contact.status_message.empty()) {
      return fmt::format("Muster agent '{}' has started, but its replica has a problem:\n  {}\n\n", settings.name,
                         contact.status_message);
    }
    return fmt::format("Muster agent '{}' runs{}.\n", settings.name, settings.registry ? " as a server agent" : "");
  }
  auto out = fmt::format("Muster agent '{}' {} yet, and keeps trying.\n", settings.name,
                         is_alone ? "reaches no other server agent" : "has not joined its grid");
  if (contact.awaits_bootstrap) {
    out +=
        "  Its database is empty, and it has found no server agent with data. To create a new grid, start all\n"
        "  server agents, and then run `muster bootstrap` once on one of them.\n";
    std::erase_if(contact.failures,
                  [](const auto& failed) { return grid::node::protocol::says_replica_is_empty(failed.second); });
  }
  for (const auto& [endpoint, failure] : contact.failures) out += fmt::format("  {}: {}\n", endpoint, failure);
  return out + "  See docs/guide/troubleshooting.md#an-agent-does-not-join.\n\n";
}

}  // namespace

result<agent_plan> plan_agent(const agent_command_line& line) {
  agent_plan plan{line.options};
  auto& options = plan.options;
  options.is_server |= options.is_dev;
  options.runs_programs |= options.is_dev;
  if (options.data.empty() && !options.is_dev) {
    const auto folder = default_data_folder();
    if (!folder) return fail(folder.error());
    options.data = *folder;
  }
  if (!options.is_dev) restore_host_names(std::filesystem::path{options.data} / "node/muster");
  if (auto planned = plan_addresses(plan).and_then([&] { return plan_identity(plan); }); !planned) {
    return fail(planned.error());
  }
  // Make the paths absolute, because a daemon changes its working directory.
  for (auto* path : {&options.data, &options.tls, &options.services}) {
    std::error_code ignored;
    if (!path->empty()) *path = std::filesystem::absolute(*path, ignored).lexically_normal().string();
  }
  return plan;
}

result<void> check_addresses(const agent_plan& plan) {
  const auto& options = plan.options;
  if (options.is_server && !os::may_be_own_address(options.bind)) {
    return fail(errc::unavailable, "--bind {}: this machine does not have this address", options.bind);
  }
  if (os::may_be_own_address(options.client)) return {};
  return fail(errc::unavailable, "--client {}: this machine does not have this address", options.client);
}

bool has_moved(const agent_plan& plan) {
  const auto source = default_bind_of(plan.servers);
  // Ignore a change of the address family. IPv6 often outlasts a short loss of IPv4, but the agent would never switch
  // back, and its programs may not listen on IPv6.
  const auto is_version_6 = [](const std::string& address) { return address.contains(':'); };
  return source && *source != plan.options.bind && is_version_6(*source) == is_version_6(plan.options.bind);
}

result<void> consider_properties(agent_plan& plan, const config::property_map& given) {
  for (const auto& [name, value] : given) {
    if (!leaves_loopback(name, value, given)) continue;
    plan.is_beyond_loopback = true;
    if (const auto allowed = check_reach(plan); !allowed) {
      return fail(allowed.error().code, "{}={}: {}", name, value, allowed.error().message);
    }
  }
  return {};
}

config::property_map properties_of(const agent_plan& plan, const config::property_map& given) {
  const auto& options = plan.options;
  auto instance = config::value_of(given, "IceGrid.InstanceName");
  if (instance.empty()) instance = grid::daemon::default_instance_name;
  auto servers = plan.servers;
  const auto self = own_server_address(plan, given);
  if (options.is_server && std::ranges::count(servers, self) == 0) servers.push_back(self);
  auto locator = instance + "/Locator";
  for (const auto& [host, port] : servers) locator += ':' + ice_endpoint_of(plan, host, port);
  config::property_map out{
      {"Ice.Default.Locator", locator},
      {"IceGrid.InstanceName", instance},
      {"IceGrid.Node.Name", options.name},
      {"IceGrid.Node.Data", options.data + "/node"},
      {"IceGrid.Node.Output", options.data + "/output"},
      {"Muster.Node.OutputSizeMax", "10"},
      {"Muster.Node.RunsPrograms",
       options.runs_programs && plan.may_run_programs && !plan.trusts_network() ? "1" : "0"},
      {"Muster.Node.StartsWithoutReplica", "1"},
      {"Muster.Node.Locator.Endpoint",
       grid::catalog::authority_of(is_on_loopback(options.client) ? options.client : "127.0.0.1", local_locator_port)},
      {"Muster.Agent.Address", options.advertise.empty() ? options.bind : options.advertise},
      {"Muster.Agent.Http.Endpoint", grid::catalog::authority_of(options.client, agent_http_port)},
      {"Muster.Agent.Http.Anonymous", options.is_insecure && !options.requires_token ? "register" : "none"},
      {"Muster.Agent.Dns.Endpoint", grid::catalog::authority_of(options.client, agent_dns_port)},
  };
  // With --dev, programs run as the user who started the agent, even root, so that they can read that user's files.
  if (options.is_dev && ::geteuid() == 0) {
    out.insert({{"IceGrid.Node.AllowRunningServersAsRoot", "1"}, {"Muster.Node.DefaultUser", "root"}});
  }
  if (!options.advertise.empty()) out["Muster.Agent.BoundAddress"] = options.bind;
  if (options.requires_token) out["Muster.Agent.Http.RequireToken"] = "1";
  if (!options.services.empty()) out["Muster.Agent.Services.Directory"] = options.services;
  if (options.runs_scripts) out["Muster.Agent.Services.ScriptChecks"] = "1";
  for (const auto& pair : options.meta) {
    out["Muster.Agent.Meta." + pair.substr(0, pair.find('='))] = pair.substr(pair.find('=') + 1);
  }
  if (!options.zone.empty()) out["Muster.Agent.Meta.zone"] = options.zone;
  if (!options.tls.empty()) {
    out.insert({
        {"Ice.Plugin.IceSSL", "IceSSL:createIceSSL"},
        {"IceSSL.DefaultDir", options.tls},
        {"IceSSL.CAs", std::string{grid::daemon::authority_file}},
        {"IceSSL.CertFile", std::string{grid::daemon::certificate_file}},
        {"IceSSL.KeyFile", std::string{grid::daemon::key_file}},
        {"IceSSL.VerifyPeer", "1"},
        {"IceGrid.Node.Endpoints", "ssl"},
        {"Muster.Tls.RequireRoles", "1"},
    });
  }
  if (options.is_server) add_server_properties(plan, given, out);
  return out;
}

std::string greeting_of(const agent_plan& plan, const grid::daemon::node_settings& settings,
                        const first_contact& contact) {
  const auto& agent = *settings.agent;
  const auto& dns = agent.services.dns;
  const auto listens_everywhere = [](const std::string& host) { return host == "0.0.0.0" || host == "::"; };
  const auto reachable = [&](const std::string& host) { return listens_everywhere(host) ? "127.0.0.1" : host; };
  const auto url = local_url_of(agent);
  std::string out = headline_of(settings, contact);
  const auto add = [&](std::string_view label, const std::string& text) {
    out += fmt::format("  {:<9}{}\n", label, text);
  };
  add("HTTP", grid::catalog::authority_of(agent.http.host, agent.http.port));
  add("Console", url + "/ui/");
  if (!dns.host.empty()) add("DNS", grid::catalog::authority_of(dns.host, dns.port));
  add("Locator", settings.locator.default_locator);
  if (!contact.local_locator.empty()) add("For Ice", "Ice.Default.Locator=" + contact.local_locator);
  add("Data", plan.options.data + (plan.options.is_dev ? ", until the agent stops" : ""));
  if (settings.registry && plan.options.join.empty()) add("Token", settings.registry->access.first_token_file);
  if (plan.trusts_network()) {
    out += "\nINSECURE: anybody on the network can register services, or pose as a replica or an agent.\n";
    if (settings.registry && !settings.registry->accepts_deployments) {
      out += "For safety, this server agent accepts no deployments.\n";
    }
    if (!settings.runs_programs) out += "For safety, this agent runs no programs.\n";
  } else if (plan.options.tls.empty() && (plan.options.is_dev || plan.options.is_insecure)) {
    out += "\nWithout --tls, any user of this machine can pose as a replica or an agent.\n";
  }
  if (plan.options.runs_programs && !plan.may_run_programs) {
    out += "\nThis agent runs no programs, because its certificate was made with --no-programs.\n";
  }
  if (settings.programs.default_user == "root") out += "Deployed programs run as root.\n";
  out += "\nTry:\n";
  if (url != "http://127.0.0.1:8500") out += fmt::format("  export MUSTER_ADDR={}\n", url);
  out += "  muster status\n";
  out += plan.options.is_dev ? "  muster run web --copies 3 -- python3 -m http.server -b 127.0.0.1 '{port}'\n"
                             : "  muster services register web --port 8080\n";
  out += fmt::format("  curl {}/v1/health/service/web\n", url);
  if (!dns.host.empty()) out += fmt::format("  dig @{} -p {} web.service.consul SRV\n", reachable(dns.host), dns.port);
  return out;
}

}  // namespace muster::apps
