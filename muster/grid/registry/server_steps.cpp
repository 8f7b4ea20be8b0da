#include "muster/grid/registry/server_steps.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <IceGrid/Descriptor.h>

namespace muster::registry {
namespace {

bool has_old_node(const published_state& state, const descriptor::server_entry& server) {
  const auto* node = state.nodes.nodes.find(server.node);
  return node != nullptr && !node->condition;
}

/// A problem's message is the better one, because it has the error output.
error explain_failure(const published_state& state, const std::string& server, const error& cause) {
  const auto* reported = state.nodes.servers.find(server);
  const auto found = reported != nullptr ? problems::examine_server(*reported) : problems::findings{};
  return {errc::conflict,
          found.empty() ? fmt::format("server '{}' does not serve: {}", server, cause.message) : found.front().message};
}

struct server_batch : std::enable_shared_from_this<server_batch> {
  void advance() {
    constexpr std::size_t running_max = 256;
    for (; outcome && running < running_max && next < servers.size(); ++running) {
      step(servers[next++], [self = shared_from_this()](const admin_result<void>& stepped) {
        if (self->outcome) self->outcome = stepped;
        --self->running;
        self->advance();
      });
    }
    if (running == 0) answer(outcome);
  }

  std::vector<std::string> servers;
  server_step step;
  admin_answer<void> answer;
  admin_result<void> outcome;
  std::size_t next{0};
  std::size_t running{0};
};

}  // namespace

bool runs_or_fails(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  if (reported == nullptr) return false;
  if (!problems::examine_server(*reported).empty()) return true;
  return reported->status.pid != 0 && reported->status.state != node_protocol::server_state::deactivating;
}

bool is_member(const published_state& state, const std::string& server) {
  const auto* deployed = state.view.state.find_server(server);
  if (deployed == nullptr) return false;
  const auto& properties = deployed->entry.server->propertySet.properties;
  const auto names_service = [](const auto& entry) {
    return entry.name == "Muster.Service.Name" && !entry.value.empty();
  };
  if (std::ranges::any_of(properties, names_service)) return true;
  const auto& adapters = state.view.state.find_application(deployed->application->text())->owned->adapters;
  return std::ranges::any_of(
      adapters, [&](const auto& adapter) { return adapter.server == server && !adapter.replica_group.empty(); });
}

bool should_run(const published_state& state, const std::string& server, bool was_running, bool is_wanted) {
  const auto* deployed = state.view.state.find_server(server);
  if (deployed == nullptr) return false;
  const auto& mode = deployed->entry.server->activation;
  return mode == "always" || (was_running && mode != "session") || (is_wanted && mode == "on-demand");
}

void withdraw(service& replica, const std::string& server, duration delay, const std::function<void()>& then) {
  const auto state = replica.current();
  auto& strand = replica.sessions().strand();
  const auto* reported = state->nodes.servers.find(server);
  if (reported == nullptr || !is_member(*state, server) ||
      has_old_node(*state, state->view.state.find_server(server)->entry)) {
    strand.post(then);
    return;
  }
  replica.nodes().send(reported->node, node_protocol::withdraw_server{server, delay},
                       [&strand, then](const deployment::request_outcome&) { strand.post(then); });
}

void prove(service& replica, const std::string& server, const admin_answer<void>& answer) {
  const auto conclude = [&replica, server, answer](const deployment::request_outcome& outcome) {
    admin_result<void> verdict;
    if (!outcome && outcome.error().cause.code != errc::conflict) {  // `conflict`: it is active already
      verdict = refuse(explain_failure(*replica.current(), server, outcome.error().cause));
    }
    replica.sessions().strand().post([answer, verdict] { answer(verdict); });
  };
  const auto state = replica.current();
  const auto* deployed = state->view.state.find_server(server);
  if (deployed == nullptr) return conclude({});
  const auto& node = deployed->entry.node;
  if (!has_old_node(*state, deployed->entry)) {
    return replica.nodes().send(node, node_protocol::prove_server{server}, conclude);
  }
  const auto* reported = state->nodes.servers.find(server);
  if (reported != nullptr && !reported->status.is_enabled) return conclude({});
  replica.nodes().send(node, node_protocol::start_server{server}, conclude);
}

void for_all_servers(std::vector<std::string> servers, server_step step, admin_answer<void> answer, executor& strand) {
  const auto batch = std::make_shared<server_batch>();
  batch->servers = std::move(servers);
  batch->step = std::move(step);
  batch->answer = std::move(answer);
  strand.post([batch] { batch->advance(); });
}

}  // namespace muster::registry
