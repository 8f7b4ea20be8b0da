#include <array>
#include <cmath>

#include "muster/config/ip_network.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/machine_position.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

/// The address that the machine's agent advertises, or else the one from which its node has connected.
std::string address_of_machine(const registry::published_state& state, const std::string& name) {
  const auto* host = state.services.find_host(name);
  if (host != nullptr && host->role != catalog::host_role::external) return host->address;
  const auto* node = state.nodes.nodes.find(name);
  return node != nullptr ? config::without_port(node->address) : "";
}

json::object summarise_node(const registry::published_state& state, const std::string& name) {
  const auto& grid = state.nodes;
  const auto servers = grid.tally_of(name);
  json::object out{{"name", text(name)},
                   {"state", grid.is_awaited(name) ? "connecting" : "down"},
                   {"servers", servers.deployed},
                   {"running", nullptr},
                   {"load", nullptr},
                   {"version", nullptr},
                   {"host", nullptr},
                   {"address", text_or_null(address_of_machine(state, name))},
                   {"certificate_expires", nullptr},
                   {"runs_programs", nullptr}};
  const auto* node = grid.nodes.find(name);
  if (node == nullptr) return out;
  const auto& condition = node->condition;
  out["state"] = "up";
  if (condition.is_drained) out["state"] = servers.running == 0 ? "drained" : "draining";
  if (grid.activity.nodes.find(name)->presence == locator::node_presence::silent) out["state"] = "silent";
  out["running"] = servers.running;
  if (node->load[0] >= 0) out["load"] = std::round(static_cast<double>(node->load[0]) * 100) / 100;
  out["version"] = text_or_null(condition.daemon.version);
  out["host"] = text(node->facts.hostname);
  if (node->certificate_expires_ms != 0) out["certificate_expires"] = to_time_text(node->certificate_expires_ms);
  out["runs_programs"] = node->runs_programs;
  if (const auto* missing = grid.missing_changes.get(name); missing != nullptr && !(*missing)->kept_servers.empty()) {
    auto& kept = out["kept_servers"].emplace_array();
    for (const auto& [server, application] : (*missing)->kept_servers) {
      kept.emplace_back(json::object{{"application", text(application)}, {"server", text(server)}});
    }
  }
  return out;
}

json::object summarise_revocation(const std::string& name, std::int64_t until_ms) {
  return {{"name", text(name)}, {"until", to_time_text(until_ms)}, {"until_ms", until_ms}};
}

json::object describe_revocation(const std::string& name, const registry::revocation_report& report) {
  constexpr std::array reasons{"unconfirmed", "absent"};
  auto out = summarise_revocation(name, report.until_ms);
  out["known"] = report.is_known;
  out["was_server"] = report.was_server;
  out["spares_last_certificate"] = report.spares_last_certificate;
  auto& programs = out["programs"].emplace_array();
  for (const auto& [application, server] : report.programs) {
    programs.emplace_back(json::object{{"application", text(application)}, {"server", text(server)}});
  }
  auto& pending = out["pending"].emplace_array();
  for (const auto& one : report.pending) {
    pending.emplace_back(json::object{
        {"kind", one.kind}, {"name", text(one.name)}, {"reason", reasons.at(static_cast<std::size_t>(one.cause))}});
  }
  return out;
}

}  // namespace

json::array nodes_of(const call& asked) {
  json::array nodes;
  const auto names = asked.replica.administration->node_names();
  for (const auto& name : names) nodes.emplace_back(summarise_node(*asked.state, name));
  return nodes;
}

void list_nodes(const call& asked) { asked.answer(nodes_of(asked)); }

void describe_node(const call& asked) {
  const auto known = asked.replica.administration->host_of({registry::process_kind::node, asked.name});
  if (!known) return asked.refuse(known.error().cause);
  auto out = summarise_node(*asked.state, asked.name);
  if (const auto* node = asked.state->nodes.nodes.find(asked.name)) {
    out["system"] = text(fmt::format("{} {} {}", node->facts.os, node->facts.release, node->facts.machine));
    out["processors"] = node->facts.processors;
    out["data_directory"] = text(node->facts.data_directory);
  }
  const auto* host = asked.state->services.find_host(asked.name);
  out["zone"] = text_or_null(host != nullptr ? daemon::zone_in(host->meta) : "");
  auto& registered = out["registered"].emplace_array();
  for (const auto* one : asked.state->services.instances_on(asked.name)) {
    if (one->source != services::source::registered) continue;
    registered.emplace_back(json::object{{"service", text(one->record->instance.name)},
                                         {"id", text(one->id())},
                                         {"port", one->port()},
                                         {"health", to_string(one->verdict.status)}});
  }
  out["problems"] = problems_of(asked, "node");
  asked.answer(out);
}

void forget_node(const call& asked) {
  asked.replica.administration->forget_agent(asked.caller, asked.name, asked.then(list_nodes));
}

void revoke_node(const call& asked) {
  const auto until_ms = config::parse_integer(asked.parameter("until"));
  if (!until_ms && asked.target.parameters.contains("until")) {
    return asked.refuse({errc::invalid_argument, "the parameter 'until' must be a time in milliseconds since 1970"});
  }
  asked.replica.runtime.trust().revoke(asked.caller, asked.name, until_ms, [asked](const auto& report) {
    report ? asked.answer(describe_revocation(asked.name, *report)) : asked.refuse(report.error());
  });
}

void list_revocations(const call& asked) {
  json::array out;
  if (const auto* own = asked.state->replicas->find(asked.replica.settings.replica_name)) {
    for (const auto& [name, until_ms] : own->revoked) out.emplace_back(summarise_revocation(name, until_ms));
  }
  asked.answer(out);
}

void drain_node(const call& asked) {
  const auto delay = parse_delay(asked.parameter("delay", "5s"));
  if (!delay) return asked.refuse(delay.error());
  const auto is_forced = asked.flag("force");
  if (!is_forced) return asked.refuse(is_forced.error());
  asked.replica.administration->drain_node(asked.caller, asked.name, {.is_drained = true, .delay = *delay}, *is_forced,
                                           asked.then(describe_node));
}

void resume_node(const call& asked) {
  asked.replica.administration->drain_node(asked.caller, asked.name, {.is_drained = false}, /*is_forced=*/false,
                                           asked.then(describe_node));
}

}  // namespace muster::grid::front_end::api
