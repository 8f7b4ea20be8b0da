#include "muster/grid/services/sources.hpp"

#include <IceGrid/Descriptor.h>
#include <algorithm>
#include <utility>
#include "muster/base/utf8.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/descriptor/service_properties.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/services/idle.hpp"

namespace muster::grid::services {
namespace {

using node::protocol::server_state;

constexpr std::string_view disabled_reason = "its server is disabled, or its node is drained";

verdict failing(std::string_view reason) { return {health::critical, catalog::to_check_output(reason)}; }
verdict idle(std::string reason) { return {health::critical, std::move(reason), /*is_idle=*/true}; }

/// Makes a registration, and escapes invalid UTF-8 in it. Ice's names may contain any bytes, but the front ends need
/// valid UTF-8.
std::shared_ptr<const catalog::registration> record_of(service_instance described) {
  for (auto* text : {&described.name, &described.id, &described.address}) *text = escape_invalid_utf8(*text);
  return std::make_shared<const catalog::registration>(catalog::registration{std::move(described)});
}

/// Sets the instance's address and port from the proxy's first TCP-based endpoint, preferring one that is not a
/// loopback address.
void set_endpoint(service_instance& described, byte_view proxy) {
  for (const auto& endpoint : catalog::ip_endpoints_of(catalog::trusted_view(proxy))) {
    if (!endpoint.uses_tcp() || (is_loopback(endpoint.host) && !described.address.empty())) continue;
    described.address = endpoint.host;
    described.port = static_cast<std::uint16_t>(endpoint.port);
    if (!is_loopback(endpoint.host)) return;
  }
}

verdict judge_running(const node::protocol::server_condition& condition) {
  if (!condition.check_failure.empty()) return failing("its server fails its check: " + condition.check_failure);
  if (condition.is_withdrawn) return idle("its server is restarting");
  return condition.awaits_check ? idle("its server has not passed its check yet") : verdict{};
}

/// Computes the health of a deployed instance. `adapter` is null if the instance is the server's own port rather than
/// an Ice adapter.
verdict judge_deployed(const catalog::descriptor::server_entry& server,
                       const catalog::descriptor::adapter_entry* adapter, bool can_be_demanded,
                       const deployment::grid_state& grid) {
  if (!server.problem.empty()) return failing("its server is invalid");
  const auto* node = grid.activity.nodes.find(server.node);
  if (node == nullptr || node->presence == locator::node_presence::silent) return failing("its node is down");
  const auto* reported = grid.servers.find(server.id);
  if (reported == nullptr) return idle("its node has not reported it yet");
  const auto& status = reported->status;
  if (!status.is_enabled) return failing(disabled_reason);
  const bool is_active = status.state == server_state::active;
  if (adapter != nullptr ? grid.activity.adapters.find(adapter->id) != nullptr : is_active) {
    return judge_running(status.condition);
  }
  if (!status.condition.install_failure.empty()) return failing("its server is not installed");
  if (status.condition.fault != node::protocol::server_fault::none) return failing("its server has failed");
  if (is_active) return failing("its server runs without this adapter");
  const bool is_starting = status.state == server_state::activating || server.server->activation == "always";
  if (is_starting || status.condition.is_withdrawn) return idle("its server is starting");
  if (can_be_demanded) {
    return {.status = health::critical,
            .reason = std::string{node::protocol::on_demand_reason},
            .is_idle = true,
            .is_asleep = true};
  }
  if (status.state == server_state::activation_timed_out) return failing("its server has not started in time");
  return failing(has_last_run_failed(status.condition) ? "its server has failed" : "its server is stopped");
}

/// Whether a server that is not serving is starting, or could be started. This includes a server whose last run failed.
bool can_start(const catalog::descriptor::server_entry& server, const verdict& judged,
               const deployment::grid_state& grid) {
  if (judged.status == health::passing || judged.is_idle) return judged.is_idle;
  const auto* node = grid.activity.nodes.find(server.node);
  const auto* reported = grid.servers.find(server.id);
  if (!server.problem.empty() || reported == nullptr || !reported->status.is_enabled) return false;
  const auto state = reported->status.state;
  return node != nullptr && node->presence != locator::node_presence::silent && state != server_state::active &&
         state != server_state::activation_timed_out;
}

catalog::descriptor::program_traits traits_of(const catalog::descriptor::server_entry& server) {
  if (!catalog::descriptor::has_service_properties(*server.server)) return {};
  const catalog::descriptor::property_index properties{server.server->propertySet.properties};
  return catalog::descriptor::read_program_traits([&](const std::string& name) { return properties[name]; });
}

service_instance declared_by(const catalog::descriptor::server_entry& server, const deployment::active_node* node,
                             const catalog::host* agent) {
  if (!catalog::descriptor::has_service_properties(*server.server)) return {};
  const auto resolved =
      node != nullptr ? resolved_descriptor(server, node->facts).value_or(server.server) : server.server;
  auto out = catalog::descriptor::read_service_properties(*resolved).value_or(service_instance{});
  if (node == nullptr) {
    out.address.clear();
  } else if (out.address.empty()) {
    out.address = agent != nullptr ? agent->address : config::without_port(node->address);
  }
  return out;
}

/// Derives an instance's health from its worst check. `subject`, "it" or "its node", is used in the text of the reason.
verdict judge_by(const catalog::service_check& worst, std::string_view subject) {
  const auto& [check, last] = worst;
  constexpr std::size_t excerpt_bytes = 200;
  const bool is_maintenance = check.kind == catalog::check_kind::maintenance;
  auto excerpt = std::string_view{is_maintenance ? check.notes : last.output}.substr(0, excerpt_bytes);
  excerpt = excerpt.substr(0, std::min(utf8_prefix_length(excerpt), excerpt.find_first_of("\r\n")));
  const auto cause = is_maintenance ? fmt::format("{} is in maintenance", subject)
                                    : fmt::format("check '{}' {}", check.id,
                                                  last.is_initial                  ? "has not passed yet"
                                                  : last.status == health::warning ? "warns"
                                                                                   : "fails");
  return {last.status, fmt::format("{}{}{}", cause, excerpt.empty() ? "" : ": ", excerpt)};
}

/// Fails a passing instance that is listed at a loopback address, if other machines would get that address.
instance for_callers(instance one, audience callers) {
  if (callers == audience::one_machine || one.verdict.status != health::passing || !is_loopback(one.address())) {
    return one;
  }
  one.verdict =
      failing(fmt::format("it is listed only on loopback ({}), so other machines cannot call it", one.address()));
  // This is no problem for an adapter, because Ice clients on its machine still get it from the locator.
  one.may_fail |= one.source == source::ice;
  return one;
}

/// Applies a node's finding that its program answers only at another address than the listed one. A program on loopback
/// is then listed there, and only callers on one machine can use it.
void apply_warning(const std::string& warning, audience callers, service_instance& described, verdict& judged) {
  const auto found_at = node::protocol::listening_address_in(warning);
  if (found_at.empty() || judged.status != health::passing) return;
  if (is_loopback(found_at)) described.address = found_at;
  if (!is_loopback(found_at) || callers == audience::several_machines) judged = failing(warning);
}

void add_named_ports(service_instance& described, named_ports chosen) {
  if (chosen.empty()) return;
  chosen[catalog::descriptor::default_port_name] = described.port;
  auto with_ports = described;
  set_ports(with_ports, chosen);
  if (check_limits(with_ports)) described = std::move(with_ports);
}

}  // namespace

bool is_loopback(std::string_view host) {
  const auto address = config::parse_ip_address(host);
  return address && address->is_loopback();
}

instance instance_of(const std::shared_ptr<const catalog::registration>& record) {
  return {source::registered, record,
          record->status() == health::passing ? verdict{} : judge_by(*record->worst_check(), "it")};
}

instance instance_of_replica(const std::string& name, const service_instance& described) {
  return {source::replicas, record_of(described), verdict{}, escape_invalid_utf8(name)};
}

instance on_host(instance one, const std::shared_ptr<const catalog::host>& host) {
  if (!host) return one;
  one.host = host;
  one.node = host->name;
  const auto* worst = catalog::worst_of(host->checks);
  if (worst != nullptr && worst->last.status > one.verdict.status) one.verdict = judge_by(*worst, "its node");
  return one;
}

void for_each_hosted_change(const catalog::hosted* before, const catalog::hosted* after,
                            const std::function<void(std::optional<instance>, std::optional<instance>)>& visit) {
  const catalog::hosted none;
  const auto& old_side = before != nullptr ? *before : none;
  const auto& new_side = after != nullptr ? *after : none;
  const auto in = [](const catalog::hosted& side, std::string_view id) -> std::optional<instance> {
    const auto* found = side.instances.get(id);
    if (found == nullptr) return std::nullopt;
    return on_host(instance_of(found->content), side.host);
  };
  const auto visit_id = [&](std::string_view id, const auto*) { visit(in(old_side, id), in(new_side, id)); };
  deployment::observation::for_each_changed(old_side.instances, new_side.instances, visit_id);
  if (old_side.host == new_side.host) return;
  for (const auto& entry : new_side.instances) {
    if (old_side.instances.find(entry.name) == &entry) visit_id(entry.name, &entry);
  }
}

instance instance_of(const actor_offer& offer) {
  return {source::actors, record_of(offer.instance),
          offer.is_reachable ? verdict{} : failing("its node is unreachable"), offer.node};
}

instance instance_of(const catalog::adapter& adapter, const catalog::withdrawal* withdrawn, audience callers) {
  const auto name = adapter.replica_group().empty() ? adapter.id() : adapter.replica_group();
  service_instance described{.name = std::string{name}, .id = std::string{adapter.id()}};
  set_endpoint(described, adapter.proxy());
  const auto judged = withdrawn != nullptr ? failing(withdrawn->reason) : verdict{};
  return for_callers({source::ice, record_of(std::move(described)), judged}, callers);
}

std::vector<instance> instances_of(const catalog::descriptor::server_entry& server,
                                   const std::vector<const catalog::descriptor::adapter_entry*>& adapters,
                                   const deployment::grid_state& grid, const catalog::host* agent, bool has_failed,
                                   audience callers) {
  auto declared = declared_by(server, grid.nodes.find(server.node), agent);
  const auto traits = traits_of(server);
  // A server starts on demand if a lookup of its service name can start it (`wakes_by_name`), or if it has adapters
  // that an Ice locate request or an allocation can activate.
  const bool can_be_demanded =
      traits.wakes_by_name ||
      (!adapters.empty() && (server.server->activation == "on-demand" || has_session_activation(server)));
  const auto judge = [&](const catalog::descriptor::adapter_entry* adapter) {
    auto judged = judge_deployed(server, adapter, can_be_demanded, grid);
    judged.can_wake = traits.wakes_by_name && can_start(server, judged, grid);
    if (!has_failed || !judged.is_idle) return judged;
    return verdict{.status = health::critical, .reason = "its server has failed", .can_wake = judged.can_wake};
  };
  const bool may_fail = can_be_demanded && !has_failed;
  std::vector<instance> out;
  for (const auto* adapter : adapters) {
    const bool is_member = !adapter->replica_group.empty();
    service_instance described{.name = is_member ? adapter->replica_group : adapter->id,
                               .id = adapter->id,
                               .tags = declared.tags,
                               .meta = declared.meta};
    if (const auto* active = grid.activity.adapters.find(adapter->id)) set_endpoint(described, active->proxy());
    out.push_back(for_callers(
        {source::ice, record_of(std::move(described)), judge(adapter), server.node, server.id, may_fail || is_member},
        callers));
  }
  if (declared.name.empty()) return out;
  declared.id = server.id;
  auto judged = judge(/*adapter=*/nullptr);
  const bool serves = judged.status == health::passing;
  const catalog::descriptor::property_index properties{server.server->propertySet.properties};
  const bool is_unchecked =
      catalog::descriptor::is_unchecked([&](const std::string& name) { return properties[name]; });
  if (const auto* reported = grid.servers.find(server.id); reported != nullptr) {
    if (traits.has_chosen_port) declared.port = reported->status.port.number;
    add_named_ports(declared, reported->status.port.named);
    if (!is_unchecked) apply_warning(reported->status.warning.text, callers, declared, judged);
  }
  // A program that has started on demand and serves can only fail for its address, and no later start would fix that.
  instance own_port{source::deployed,   record_of(std::move(declared)), judged, server.node, server.id,
                    may_fail && !serves};
  out.push_back(is_unchecked ? std::move(own_port) : for_callers(std::move(own_port), callers));
  return out;
}

instance as_reported(instance deployed, const node::protocol::server_status& status) {
  auto described = deployed.record->instance;
  bool serves = status.state == server_state::active;
  if (deployed.source == source::ice) {
    const auto adapter =
        std::ranges::find(status.adapters, described.id, [](const auto& one) { return escape_invalid_utf8(one.id); });
    serves = adapter != status.adapters.end();
    if (serves) {
      described.address.clear();
      set_endpoint(described, adapter->proxy.content());
    }
  } else {
    if (status.port.number != 0) described.port = status.port.number;
    add_named_ports(described, status.port.named);
  }
  if (described != deployed.record->instance) deployed.record = record_of(std::move(described));
  if (!status.is_enabled) {
    deployed.verdict = failing(disabled_reason);
  } else {
    deployed.verdict = serves ? judge_running(status.condition) : failing("its server does not run");
  }
  return deployed;
}

bool has_manual_activation(const catalog::descriptor::server_entry& server) {
  return server.server->activation.empty() || server.server->activation == "manual";
}

}  // namespace muster::grid::services
