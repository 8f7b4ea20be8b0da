#pragma once

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/node/node.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid::node {

/// Returns the proxy "x:tcp -h `host` -p `port`".
inline catalog::encoded_proxy proxy_at(std::uint8_t port, std::uint8_t host = 'h') {
  const bytes encoded{1, 'x', 0, 0, 0, 0,    1,    0, 1, 1, 1, 1, 0, 17, 0,
                      0, 0,   1, 1, 1, host, port, 0, 0, 0, 1, 0, 0, 0,  0};
  return catalog::encoded_proxy::read(encoded).value();
}

/// Describes how to run server "s", which has one adapter, "a".
inline catalog::descriptor::server_plan test_plan(
    catalog::descriptor::activation_mode mode = catalog::descriptor::activation_mode::on_demand) {
  return {.id = "s",
          .executable = "server",
          .activation = mode,
          .activation_timeout_s = 10,
          .deactivation_timeout_s = 20,
          .adapters = {{"a", "A"}},
          .communicators = {{"", {{"Color", "red"}}}}};
}

/// The surroundings of one part of server "s", for tests of that part without a node.
struct test_context {
  explicit test_context(options settings = {}) : shared{std::move(settings), random} {}

  prng random{1};
  context shared;
  server_effects effects{"s", shared};
};

/// A grid node in virtual time. Its actions on the machine, such as spawning a process, are simulated and finish
/// immediately. The test acts as the replicas and the server "s".
class test_node {
 public:
  explicit test_node(options settings = {}, const std::vector<found_server>& directories = {})
      : core{std::move(settings), directories, random, now} {}

  /// Opens a session with the replica at `port`, which is the master by default. Sets `link` to the new connection.
  link_id connect(std::uint8_t port, protocol::replica_status status = {.is_master = true},
                  duration session_timeout = {}, found_by origin = found_by::configuration, std::string name = {}) {
    core.handle_replica_found(proxy_at(port), origin, now);
    turn();
    link = new_links.back().link;
    core.handle_connected(link, now);
    receive(
        protocol::welcome{.replica = std::move(name), .session_timeout = session_timeout, .status = std::move(status)});
    return link;
  }
  void receive(protocol::to_node message) {
    core.handle_message(link, std::move(message), now);
    turn();
  }
  void assign(catalog::descriptor::server_plan plan) {
    if (new_links.empty()) connect(/*port=*/1);
    receive(protocol::assignment{.is_complete = true, .servers = {std::move(plan)}});
  }
  /// Sends the node a request, and returns the request's id.
  std::uint64_t ask(protocol::command command) {
    receive(protocol::request{++last_request_, std::move(command)});
    return last_request_;
  }
  void register_server() {
    ask(protocol::register_process{"s", proxy_at(100)});
    ask(protocol::register_adapter{"s", "a", proxy_at(101)});
  }
  void run_server(catalog::descriptor::server_plan plan) {
    assign(std::move(plan));
    ask(protocol::start_server{"s"});
    register_server();
    steps_.clear();
  }
  /// Assigns the plan as `syncApplicationWithoutRestart` does.
  void assign_live(catalog::descriptor::server_plan plan) {
    receive(protocol::update_notice{.live = {plan.id}});
    assign(std::move(plan));
  }
  void end_process(int exit_code = 0, bool has_leftovers = false) {
    core.handle_process_ended(
        {"s", exit_code != 0, fmt::format("exit code {}", exit_code), exit_code == 0, has_leftovers}, now);
    turn();
  }
  /// Completes the node's latest remote call. For a `map_user` call, `account` is the answer: the operating system
  /// account that runs the server.
  void finish_call(std::optional<error> failure = {}, std::string account = {}) {
    core.handle_call_done({"s", calls.back().ticket, std::move(failure), std::move(account)}, now);
    turn();
  }
  /// Completes the oldest write of a drain or a resume. Unlike other actions, these wait for the test.
  void finish_drain(std::optional<error> failure = {}) {
    core.handle_action_done({.ticket = drain_tickets_.at(finished_drains_++), .failure = std::move(failure)}, now);
    turn();
  }
  /// Ends the hang that `hanging_step` has caused, and performs the actions that have waited.
  void recover() {
    hanging_step.clear();
    for (const auto& action : std::exchange(hung_actions, {})) perform(action);
    turn();
  }
  void advance_time(duration time) {
    const auto end_time = now + time;
    while (core.next_deadline() <= end_time) {
      now = core.next_deadline();
      turn();
    }
    now = end_time;
  }

  /// Polls the node, records its output and simulates its actions. Repeats until the node asks for no more actions.
  void turn() {
    auto effects = core.poll_ready(now);
    for (auto& message : effects.messages) messages_.push_back(std::move(message));
    for (auto& entry : effects.new_links) new_links.push_back(std::move(entry));
    for (const auto closed_link : effects.closed_links) closed_links.push_back(closed_link);
    for (const auto& entry : effects.events) events.emplace_back(entry.name);
    for (auto& call : effects.calls) {
      // The names stand for the alternatives of `remote_call::content`.
      steps_.emplace_back(
          std::array{"shutdown", "properties", "map", "ping", "check", "read"}.at(call.content.index()));
      calls.push_back(std::move(call));
    }
    for (const auto& action : effects.actions) perform(action);
    if (!effects.actions.empty()) turn();
  }

  /// The node's actions and remote calls since the last `take_steps`, for example "install spawn".
  std::string take_steps() { return fmt::format("{}", fmt::join(std::exchange(steps_, {}), " ")); }
  /// The node's answer to a request: "done", the error message, or "waits" if there is no answer yet.
  [[nodiscard]] std::string outcome(std::uint64_t request) const {
    for (const auto& reply : sent<protocol::reply>(link)) {
      if (reply.request == request) return reply.failure ? reply.failure->message : "done";
    }
    return "waits";
  }
  template <typename Message>
  [[nodiscard]] std::vector<Message> sent(link_id to) const {
    std::vector<Message> out;
    for (const auto& outbound : messages_) {
      if (outbound.link == to && std::holds_alternative<Message>(outbound.message)) {
        out.push_back(std::get<Message>(outbound.message));
      }
    }
    return out;
  }
  [[nodiscard]] protocol::server_status reported() const { return sent<protocol::report>(link).back().servers.at(0); }
  [[nodiscard]] bool subscribes_to(link_id replica) const {
    const auto subscriptions = sent<protocol::subscription>(replica);
    return !subscriptions.empty() && subscriptions.back().is_wanted;
  }

  prng random{1};
  instant now{};
  node core;
  link_id link;              ///< the connection that `receive`, `ask`, `outcome` and `reported` use
  std::string failing_step;  ///< the name of an action that should fail, such as "spawn"
  std::string hanging_step;  ///< the name of an action that hangs until `recover`, as do the server's later actions
  std::vector<host_action> hung_actions;
  std::optional<protocol::known_grid> stored_grid;
  protocol::stored_plans plans;
  std::vector<remote_call> calls;
  std::vector<new_link> new_links;
  std::vector<link_id> closed_links;
  std::vector<std::string> events;  ///< the names of all logged events

 private:
  void perform(const host_action& action) {
    if (const auto* store = std::get_if<store_grid>(&action.content)) {
      const bool fails = failing_step == "store grid";
      if (!fails) stored_grid = protocol::decode_known_grid(store->content).value();
      return core.handle_action_done(
          {.ticket = action.ticket, .failure = fails ? std::optional{error{errc::storage_full, "full"}} : std::nullopt},
          now);
    }
    if (const auto* store = std::get_if<store_plans>(&action.content)) {
      plans = protocol::decode_stored_plans(store->content).value();
      return core.handle_action_done({.ticket = action.ticket}, now);
    }
    if (std::holds_alternative<store_drained>(action.content)) return drain_tickets_.push_back(action.ticket);
    std::string step = std::array{"install", "erase", "store", "spawn", "", ""}[action.content.index()];
    action_done done{.server = action.server, .ticket = action.ticket, .pid = 4711};
    if (const auto* signal = std::get_if<signal_process>(&action.content)) {
      step = signal->signal + std::array{"", ":helpers", ":all"}[static_cast<std::size_t>(signal->scope)];
    }
    if (const auto* erase = std::get_if<erase_data>(&action.content)) step += ":" + erase->service;
    if (const auto* spawn = std::get_if<spawn_process>(&action.content); spawn && !spawn->plan->user.empty()) {
      step += ":" + spawn->plan->user;
    }
    if (!hanging_step.empty() && (step == hanging_step || !hung_actions.empty())) return hung_actions.push_back(action);
    if (step.empty()) return core.handle_action_done(done, now);  // `note_registration`
    if (step == failing_step) done.failure = error{errc::io_error, "cannot " + step};
    steps_.push_back(step);
    core.handle_action_done(done, now);
  }

  std::vector<outgoing> messages_;
  std::vector<std::string> steps_;
  std::vector<std::uint64_t> drain_tickets_;
  std::size_t finished_drains_{0};
  std::uint64_t last_request_{0};
};

}  // namespace muster::grid::node
