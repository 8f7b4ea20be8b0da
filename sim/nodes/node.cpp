#include "sim/nodes/node.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace muster::sim::nodes {
namespace {

/// The longest chain of timeouts for one request: a stop (4 s), a kill that has no effect (10 s), and a start (5 s).
constexpr duration answer_time_max = std::chrono::seconds{20};

std::string server_of(const grid::node::protocol::command& command) {
  using namespace grid::node::protocol;
  return std::visit(
      []<typename Command>(const Command& content) {
        if constexpr (std::is_same_v<Command, activate_adapter> || std::is_same_v<Command, start_server> ||
                      std::is_same_v<Command, stop_server> || std::is_same_v<Command, enable_server> ||
                      std::is_same_v<Command, signal_server>) {
          return content.server;
        } else {
          return std::string{};
        }
      },
      command);
}

}  // namespace

node::node(run_state& run, const history& catalog_history, replica_list& replicas, network& net, std::size_t number)
    : run_{run},
      replicas_{replicas},
      network_{net},
      index_{run.settings.replicas + number},
      machine_{run, catalog_history, replicas, number, [this](const auto& ended) { handle_process_ended(ended); }},
      timer_{run.clock, [this] { turn(); }} {}

// --- Start and stop ---

void node::start() {
  run_.log_line(machine_.name(), "** starts");
  grid::node::options settings{.facts = {.name = machine_.name(), .data_directory = "/data"},
                               .incarnation = uuid::random(run_.random),
                               .wait_time = std::chrono::seconds{4},
                               .disable_on_failure = run_.settings.disable_on_failure,
                               .traces_servers = true,
                               .traces_adapters = true,
                               .traces_replicas = true,
                               .grid = machine_.grid()};
  core_ = std::make_unique<grid::node::node>(std::move(settings), machine_.scan(), run_.random, run_.clock.now());
  turn();
  if (run_.defect != sabotage::overlooks_leftovers) check_adoption();  // that one tests another check
}

void node::check_adoption() {
  const auto statuses = core_->statuses();
  for (const auto& [server, pid] : std::exchange(active_at_end_, {})) {
    if (!machine_.is_running(server, pid)) continue;
    const auto found = std::ranges::find(statuses, pid, &grid::node::protocol::server_status::pid);
    if (found == statuses.end() || found->state != grid::node::protocol::server_state::active ||
        found->adapters.empty()) {
      run_.report_violation("{} has not adopted {} with its endpoints", machine_.name(), server);
    }
  }
}

void node::stop() {
  if (!core_) return;
  is_stopping_ = is_stopping_ || run_.random.chance(1, 2);
  run_.log_line(machine_.name(), "** is told to {}", is_stopping_ ? "stop" : "reload");
  is_stopping_ ? core_->handle_stop(run_.clock.now()) : core_->handle_reload(run_.clock.now());
  expect_end();
  timer_.wake();
}

/// A node that is stopping may wait for each new action, but not for long.
void node::expect_end() {
  input_at(run_.clock.now() + answer_time_max, [this, number = ++end_expectations_] {
    if (number == end_expectations_) run_.report_violation("{} does not end", machine_.name());
  });
}

void node::kill() {
  if (!core_) return;
  run_.log_line(machine_.name(), "** ends");
  is_stopping_ = false;
  for (const auto& status : core_->statuses()) {
    if (status.state == grid::node::protocol::server_state::active) active_at_end_[status.id] = status.pid;
  }
  core_.reset();
  ++incarnation_;
  for (const auto& [link, entry] : std::exchange(links_, {})) entry.conn->to_replica.close();
  run_.clock.after(run_.delay(std::chrono::milliseconds{run_.random.chance(1, 2) ? 20 : 6000}), [this] { start(); });
}

void node::lose_power() {
  run_.log_line(machine_.name(), "** loses power");
  machine_.lose_power();
  links_.clear();
  kill();
}

void node::hang_files(const std::string& server, duration length) {
  if (hangs(server)) return;
  run_.log_line(machine_.name(), "** the files of {} hang", server);
  auto& last_time = run_.random.chance(1, 2) ? last_action_times_[server] : last_event_times_[server];
  hangs_until_[server] = last_time = std::max(last_time, run_.clock.now() + length);
}

bool node::hangs(const std::string& server) const {
  // The delayed actions and their results need a moment after the hang.
  const auto found = hangs_until_.find(server);
  return found != hangs_until_.end() && run_.clock.now() <= found->second + 2 * run_.settings.host_delay_max;
}

bool node::has_hanging_files() const {
  return std::ranges::any_of(hangs_until_, [this](const auto& entry) { return hangs(entry.first); });
}

void node::turn() {
  if (!core_) return;
  auto effects = core_->poll_ready(run_.clock.now());
  run_.log_events(machine_.name(), effects.events);
  for (const auto& record : effects.records) {
    input_in_order(last_action_times_[record.server], [this, record] { machine_.store(record); });
  }
  for (const auto& action : effects.actions) {
    input_in_order(last_action_times_[action.server], [this, action] {
      const auto done = machine_.perform(action);
      input_in_order(last_event_times_[action.server],
                     [this, done] { core_->handle_action_done(done, run_.clock.now()); });
    });
  }
  if (is_stopping_ && !effects.actions.empty()) expect_end();
  for (auto& message : effects.messages) send(std::move(message));
  for (const auto& call : effects.calls) {
    const instant start_time = std::max(run_.clock.now(), last_action_times_[call.server]);
    input_at(start_time + run_.delay(run_.settings.host_delay_max),
             [this, call] { core_->handle_call_done(machine_.perform(call), run_.clock.now()); });
  }
  for (const auto link : effects.closed_links) {
    if (const auto entry = links_.extract(link)) entry.mapped().conn->to_replica.close();
  }
  for (const auto& request : effects.new_links) connect(request);
  if (effects.wants_search) search_replicas();
  timer_.wake_at(core_->next_deadline());
  if (!core_->has_stopped()) return;
  if (!core_->failure().empty()) run_.report_violation("{} gives up: {}", machine_.name(), core_->failure());
  const auto could_be_stopped = [this](const auto& process) { return !hangs(process.first); };
  if (is_stopping_ && std::ranges::any_of(machine_.processes(), could_be_stopped)) {
    run_.report_violation("{} has stopped but left a process running", machine_.name());
  }
  kill();
}

void node::handle_process_ended(const grid::node::process_ended& ended) {
  if (core_) {
    input_in_order(last_event_times_[ended.server],
                   [this, ended] { core_->handle_process_ended(ended, run_.clock.now()); });
  }
}

void node::input_at(instant time, task input) {
  run_.clock.at(time, [this, incarnation = incarnation_, input = std::move(input)]() mutable {
    if (incarnation != incarnation_) return;
    input();
    timer_.wake();
  });
}

void node::input_in_order(instant& last_time, task input) {
  last_time = std::max(last_time, run_.clock.now() + run_.delay(run_.settings.host_delay_max));
  input_at(last_time, std::move(input));
}

// --- Links ---

void node::search_replicas() {
  for (node_index peer = 0; peer < replicas_.size(); ++peer) {
    if (!replicas_[peer].is_running() || network_.cuts().is_cut(index_, peer)) continue;
    input_at(run_.clock.now() + run_.delay(run_.settings.network_delay_max), [this, peer] {
      core_->handle_replica_found(replicas_[peer].address(), grid::node::found_by::configuration, run_.clock.now());
    });
  }
}

void node::connect(const grid::node::new_link& request) {
  const auto peer = std::ranges::find(replicas_, request.replica, &replica::address);
  auto& conn = network_.connect(index_, static_cast<node_index>(peer - replicas_.begin()));
  links_.emplace(request.link, open_link{&conn});
  conn.to_node.receiver = [this, link = request.link, incarnation = incarnation_](auto message) {
    if (incarnation == incarnation_) receive(link, std::move(message));
  };
  if (peer->is_running()) {
    peer->accept(conn);
    input_at(run_.clock.now(), [this, link = request.link] { core_->handle_connected(link, run_.clock.now()); });
  } else {
    conn.to_node.close();
  }
}

void node::receive(grid::node::protocol::link_id link, std::optional<grid::node::protocol::to_node> message) {
  if (!links_.contains(link)) return;
  timer_.wake();
  if (!message) {
    links_.extract(link).mapped().conn->to_replica.close();
    core_->handle_closed(link, "the connection has closed", run_.clock.now());
    return;
  }
  if (const auto* request = std::get_if<grid::node::protocol::request>(&*message)) expect_answer(link, *request);
  core_->handle_message(link, *std::move(message), run_.clock.now());
}

void node::expect_answer(grid::node::protocol::link_id link, const grid::node::protocol::request& request) {
  const auto server = server_of(request.content);
  links_.at(link).unanswered.emplace(request.id, server);
  if (!hangs(server)) return;
  input_at(run_.clock.now() + answer_time_max, [=, this, id = request.id, until = hangs_until_.at(server)] {
    if (run_.clock.now() < until && links_.contains(link) && links_.at(link).unanswered.contains(id)) {
      run_.report_violation("{} does not answer request {} for {}, whose files hang", machine_.name(), id, server);
    }
  });
}

void node::send(grid::node::outgoing message) {
  const auto found = links_.find(message.link);
  if (found == links_.end()) return;
  const auto* reply = std::get_if<grid::node::protocol::reply>(&message.message);
  if (reply != nullptr && run_.defect == sabotage::waits_for_files && hangs(found->second.unanswered[reply->request])) {
    return;
  }
  if (reply != nullptr && found->second.unanswered.erase(reply->request) == 0) {
    run_.report_violation("{} answers request {} twice", machine_.name(), reply->request);
  }
  found->second.conn->to_replica.send(std::move(message.message));
}

bool node::has_unanswered_requests() const {
  return std::ranges::any_of(links_, [](const auto& entry) { return !entry.second.unanswered.empty(); });
}

}  // namespace muster::sim::nodes
