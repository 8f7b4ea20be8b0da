#include "muster/grid/daemon/settings/agent_settings.hpp"

#include <utility>
#include "muster/base/service_instance.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"

namespace muster::grid::daemon {
namespace {

std::optional<http_settings> read_agent_endpoint(value_reader& reader, std::string_view property) {
  const auto parsed = parse_host_port(reader.text(property));
  if (!parsed) return std::nullopt;
  http_settings out{parsed->host, parsed->port};
  for (const auto& name : reader.list("Muster.Agent.Http.Hosts"))
    out.host_names.push_back(name.substr(0, name.find(':')));
  return out;
}

}  // namespace

std::string local_url_of(const agent_settings& agent) {
  const auto& host = agent.http.host;
  const auto port = agent.http.port;
  if (host == "0.0.0.0" || host == "::") return fmt::format("http://127.0.0.1:{}", port);
  return host.contains(':') ? fmt::format("http://[{}]:{}", host, port) : fmt::format("http://{}:{}", host, port);
}

result<std::optional<agent_settings>> read_agent_settings(const config::property_map& properties) {
  value_reader reader{properties};
  auto http = read_agent_endpoint(reader, "Muster.Agent.Http.Endpoint");
  if (!http) return std::nullopt;
  auto services = read_agent_service_settings(reader);
  if (!services) return fail(services.error());
  agent_settings out{.address = reader.text("Muster.Agent.Address"),
                     .bound_address = reader.text("Muster.Agent.BoundAddress"),
                     .http = *std::move(http),
                     .https = read_agent_endpoint(reader, "Muster.Agent.Https.Endpoint"),
                     .anonymous_right = reader.text("Muster.Agent.Http.Anonymous"),
                     .requires_token = reader.boolean("Muster.Agent.Http.RequireToken"),
                     .runs_programs = reader.boolean("Muster.Node.RunsPrograms"),
                     .services = *std::move(services),
                     .definitions_directory = reader.text("Muster.Agent.Services.Directory"),
                     .runs_scripts = reader.boolean("Muster.Agent.Services.ScriptChecks"),
                     .output_kept_time = reader.seconds("Muster.Agent.Output.RemoveAfter")};
  if (out.bound_address.empty()) out.bound_address = out.address;
  constexpr std::string_view meta_prefix = "Muster.Agent.Meta.";
  for (const auto& [name, value] : properties) {
    if (name.starts_with(meta_prefix) && !value.empty()) out.meta.emplace(name.substr(meta_prefix.size()), value);
  }
  out.services.position = {reader.text("IceGrid.Node.Name"), out.address, zone_in(out.meta)};
  if (auto status = reader.outcome(); !status) return fail(status.error());
  if (auto status = check_anonymous_right("Muster.Agent.Http.Anonymous", out.anonymous_right); !status) {
    return fail(status.error());
  }
  if (out.requires_token && out.anonymous_right != "none") {
    return fail(errc::invalid_argument, "Muster.Agent.Http.RequireToken=1 needs Muster.Agent.Http.Anonymous=none");
  }
  if (auto status = check_limits({.name = "node", .address = out.address, .meta = out.meta}); !status) {
    return fail(errc::invalid_argument, "Muster.Agent.Address or Muster.Agent.Meta: {}", status.error().message);
  }
  if (!out.https) return out;
  out.https->uses_tls = true;
  if (reader.is_set("IceSSL.CertFile")) return out;
  return fail(errc::invalid_argument, "Muster.Agent.Https.Endpoint: the agent has no certificate; set IceSSL.CertFile");
}

}  // namespace muster::grid::daemon
