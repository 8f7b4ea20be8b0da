#include "sim/nodes/node.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::nodes {

node::node(run_state& context, const history& committed, replica_list& replicas, network& net, std::size_t number)
    : site_{context},
      replicas_{replicas},
      network_{net},
      index_{context.settings.replicas + number},
      machine_{context, committed, replicas, number, [this](const auto& ended) { handle_ended(ended); }},
      timer_{context.clock, [this] { turn(); }} {}

// --- Start and stop ---

void node::start() {
  site_.log_line(machine_.name(), "** starts");
  grid_node::options settings{.facts = {.name = machine_.name(), .data_directory = "/data"},
                              .incarnation = uuid::random(site_.random),
                              .wait_time = std::chrono::seconds{4},
                              .disable_on_failure = site_.settings.disable_on_failure,
                              .traces_servers = true,
                              .traces_adapters = true,
                              .traces_replicas = true};
  core_ = std::make_unique<grid_node::node>(std::move(settings), machine_.scan(), site_.random, site_.clock.now());
  timer_.wake();
}

void node::stop() {
  if (!core_) return;
  site_.log_line(machine_.name(), "** is told to stop");
  core_->handle_stop(site_.clock.now());
  timer_.wake();
}

void node::kill() {
  if (!core_) return;
  site_.log_line(machine_.name(), "** ends");
  core_.reset();
  ++life_;
  for (const auto& [link, open] : std::exchange(links_, {})) open.wire->to_replica.close();
  site_.clock.after(site_.delay(std::chrono::milliseconds{site_.random.chance(1, 2) ? 20 : 6000}), [this] { start(); });
}

void node::lose_power() {
  site_.log_line(machine_.name(), "** loses power");
  machine_.lose_power();
  links_.clear();
  kill();
}

void node::turn() {
  if (!core_) return;
  auto effects = core_->poll_ready(site_.clock.now());
  site_.log_events(machine_.name(), effects.events);
  for (const auto& action : effects.actions) {
    input_in_order(actions_[action.server], [this, action] {
      const auto done = machine_.perform(action);
      input_in_order(events_[action.server], [this, done] { core_->handle_action_done(done, site_.clock.now()); });
    });
  }
  for (auto& message : effects.messages) send(std::move(message));
  for (const auto& call : effects.calls) {
    input_at(site_.clock.now() + site_.delay(site_.settings.host_delay_max),
             [this, call] { core_->handle_call_done(machine_.perform(call), site_.clock.now()); });
  }
  for (const auto link : effects.closed_links) {
    if (const auto open = links_.extract(link)) open.mapped().wire->to_replica.close();
  }
  for (const auto& wanted : effects.new_links) connect(wanted);
  if (effects.wants_search) search();
  timer_.wake_at(core_->next_deadline());
  if (!core_->has_stopped()) return;
  if (!core_->failure().empty()) site_.violate("{} gives up: {}", machine_.name(), core_->failure());
  if (!machine_.processes().empty()) site_.violate("{} has stopped but left a process running", machine_.name());
  kill();
}

void node::handle_ended(const grid_node::process_ended& ended) {
  if (core_) {
    input_in_order(events_[ended.server], [this, ended] { core_->handle_process_ended(ended, site_.clock.now()); });
  }
}

void node::input_at(instant when, task input) {
  site_.clock.at(when, [this, life = life_, input = std::move(input)]() mutable {
    if (life != life_) return;
    input();
    timer_.wake();
  });
}

void node::input_in_order(instant& queue, task input) {
  queue = std::max(queue, site_.clock.now() + site_.delay(site_.settings.host_delay_max));
  input_at(queue, std::move(input));
}

// --- Links ---

void node::search() {
  for (node_index peer = 0; peer < replicas_.size(); ++peer) {
    if (!replicas_[peer].is_running() || network_.cuts().is_cut(index_, peer)) continue;
    input_at(site_.clock.now() + site_.delay(site_.settings.network_delay_max),
             [this, peer] { core_->handle_replica_found(replicas_[peer].address(), site_.clock.now()); });
  }
}

void node::connect(const grid_node::new_link& wanted) {
  const auto peer = std::ranges::find(replicas_, wanted.replica, &replica::address);
  auto& wire = network_.connect(index_, static_cast<node_index>(peer - replicas_.begin()));
  links_.emplace(wanted.link, open_link{&wire});
  wire.to_node.receiver = [this, link = wanted.link, life = life_](auto message) {
    if (life == life_) receive(link, std::move(message));
  };
  if (peer->is_running()) {
    peer->accept(wire);
    input_at(site_.clock.now(), [this, link = wanted.link] { core_->handle_connected(link, site_.clock.now()); });
  } else {
    wire.to_node.close();
  }
}

void node::receive(node_protocol::link_id link, std::optional<node_protocol::to_node> message) {
  if (!links_.contains(link)) return;
  timer_.wake();
  if (!message) {
    links_.extract(link).mapped().wire->to_replica.close();
    core_->handle_closed(link, "the connection has closed", site_.clock.now());
    return;
  }
  if (const auto* request = std::get_if<node_protocol::request>(&*message)) {
    links_.at(link).unanswered.insert(request->id);
  }
  core_->handle_message(link, *std::move(message), site_.clock.now());
}

void node::send(grid_node::outgoing message) {
  const auto open = links_.find(message.link);
  if (open == links_.end()) return;
  const auto* reply = std::get_if<node_protocol::reply>(&message.message);
  if (reply != nullptr && open->second.unanswered.erase(reply->request) == 0) {
    site_.violate("{} answers request {} twice", machine_.name(), reply->request);
  }
  open->second.wire->to_replica.send(std::move(message.message));
}

bool node::has_unanswered_requests() const {
  return std::ranges::any_of(links_, [](const auto& open) { return !open.second.unanswered.empty(); });
}

}  // namespace muster::sim::nodes
