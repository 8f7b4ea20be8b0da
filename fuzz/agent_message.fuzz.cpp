// Fuzzes the messages between agents and replicas, in both directions, and the cores that receive them.

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/services/agents/agent.hpp"
#include "muster/grid/services/agents/agent_sessions.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace fuzz_agent_message {
namespace {

namespace agents = muster::grid::services::agents;
using event_kind = agents::session_event::kind;

template <typename Decode>
bool check_round_trip(muster::byte_view input, Decode decode) {
  const auto message = decode(input);
  if (!message) return false;
  const auto encoded = agents::encode(*message);
  const auto round_trip = decode(encoded);
  MUSTER_INVARIANT(round_trip && agents::encode(*round_trip) == encoded, "a round trip gives the same value");
  return true;
}

/// An agent that has an instance and follows everything, and its source.
class agent_and_replica {
 public:
  agent_and_replica() {
    const muster::grid::catalog::registration record{{.name = "web", .id = "web"}};
    agent_.handle_edit(agents::ticket{1}, muster::grid::catalog::register_instance{record}, /*wall_clock_ms=*/1, now_);
    agent_.handle_want("web", now_);
    agent_.handle_session({event_kind::opened, link_, "replica"}, now_);
    exchange();
    agent_.handle_call({.id = 1});
  }

  void to_replica(const muster::bytes& content) {
    sessions_.handle_session({event_kind::data, link_, "a", content}, now_);
  }
  void to_agent(const muster::bytes& content) { agent_.handle_session({event_kind::data, link_, "", content}, now_); }

  /// Three rounds take a session from its first report to the first topics.
  void exchange() {
    for (int round = 0; round < 3; ++round) {
      now_ += std::chrono::milliseconds{500};
      for (const auto& message : agent_.poll_ready(/*wall_clock_ms=*/1, now_).messages) to_replica(message.content);
      sessions_.handle_tick(now_);
      view_.update({.agents = sessions_.reports().current()}, /*wall_clock_ms=*/1);
      for (const auto& message : sessions_.poll_ready(view_.current(), /*knows_services=*/true, {}, now_).messages) {
        MUSTER_INVARIANT(agents::decode_to_agent(message.content).has_value(), "agents can read what a hub sends");
        to_agent(message.content);
      }
    }
  }

 private:
  agents::link_id link_{1};
  muster::instant now_{};
  agents::agent agent_{
      {{.name = "a", .address = "10.0.0.1", .role = muster::grid::catalog::host_role::agent}}, {}, 1, now_};
  agents::agent_sessions sessions_{{.accepts_agents = true}};
  muster::grid::services::view_builder view_{1};
};

void run(const std::uint8_t* data, std::size_t size) {
  const bool is_from_agent = check_round_trip({data, size}, agents::decode_from_agent);
  const bool is_to_agent = check_round_trip({data, size}, agents::decode_to_agent);
  if (!is_from_agent && !is_to_agent) return;
  agent_and_replica both;
  if (is_from_agent) both.to_replica({data, data + size});
  if (is_to_agent) both.to_agent({data, data + size});
  both.exchange();
}

const fuzz::target registered{"agent_message", run};

}  // namespace
}  // namespace fuzz_agent_message
