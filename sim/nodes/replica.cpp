#include "sim/nodes/replica.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::nodes {
namespace {

// Every call must be answered within this time. It exceeds the longest timeout of `node_tracker`, 70 s. That timeout
// applies to starting or stopping a server whose node has not yet reported the server's own timeouts.
constexpr duration answer_timeout = std::chrono::seconds{90};

grid::catalog::encoded_proxy proxy_of(const grid::locator::locate_result& answer) {
  return answer.is_found() ? grid::catalog::encoded_proxy::read(answer.proxy).value() : grid::catalog::encoded_proxy{};
}

}  // namespace

replica::replica(run_state& run, const history& catalog_history, node_index index)
    : run_{run},
      history_{catalog_history},
      index_{index},
      name_{fmt::format("r{}", index)},
      address_{proxy_at(static_cast<std::int32_t>(index))},
      timer_{run.clock, [this] { turn(); }} {}

// --- Start and stop ---

void replica::start() {
  if (is_running()) return;
  run_.log_line(name_, "** starts");
  tracker_ = std::make_unique<grid::deployment::node_tracker>(grid::deployment::options{
      .replica_name = name_, .logs_nodes = true, .session_timeout = run_.settings.session_timeout});
  if (history_.master() == index_) {
    catch_up(history_.last_serial());
    return;
  }
  publish_catalog();
  run_.clock.after(run_.delay(run_.settings.slave_lag_max), [this] { catch_up(history_.last_serial()); });
}

void replica::stop() {
  if (!is_running()) return;
  tracker_->handle_stop(run_.clock.now());
  turn();
  if (has_open_calls()) run_.report_violation("{} has stopped and left a call without an answer", name_);
  kill();
}

void replica::kill() {
  if (!is_running()) return;
  run_.log_line(name_, "** ends");
  tracker_.reset();
  grid_state_ = {};
  observer_.handle_grid_state(grid_state_);
  view_ = {};
  for (const auto& [link, conn] : std::exchange(links_, {})) conn->to_node.close();
  for (const auto& [caller, done] : std::exchange(calls_, {})) done(/*has_succeeded=*/false);
}

void replica::catch_up(std::uint64_t serial) {
  if (!is_running()) return;
  position_.term = history_.term();
  position_.serial = std::max(position_.serial, serial);
  publish_catalog();
}

void replica::publish_catalog() {
  const bool is_master = history_.master() == index_;
  view_.state = history_.state_at(position_.serial);
  tracker_->handle_replica_state({.catalog = view_.state,
                                  .status = {is_master, position_, {{name_, address_}}},
                                  .is_serving = true,
                                  .accepts_changes = is_master},
                                 run_.clock.now());
  turn();
}

// --- Links ---

void replica::accept(connection& conn) {
  const grid::node::protocol::link_id link{++last_number_};
  links_.emplace(link, &conn);
  conn.to_replica.receiver = [this, link](auto message) { receive(link, std::move(message)); };
}

void replica::receive(grid::node::protocol::link_id link, std::optional<grid::node::protocol::to_replica> message) {
  if (!links_.contains(link)) return;
  timer_.wake();
  if (!message) {
    links_.extract(link).mapped()->to_node.close();
    tracker_->handle_closed(link, run_.clock.now());
    return;
  }
  const bool is_report = std::holds_alternative<grid::node::protocol::report>(*message);
  if (is_report && run_.defect == sabotage::loses_reports && run_.random.chance(1, 5)) return;
  tracker_->handle_message(link, {fmt::format("link {}", link)}, *std::move(message), run_.clock.now());
}

void replica::turn() {
  if (!is_running()) return;
  auto effects = tracker_->poll_ready(run_.clock.now());
  if (effects.grid_state) {
    grid_state_ = *effects.grid_state;
    view_.activity = grid_state_.activity;
    observer_.handle_grid_state(grid_state_);
  }
  for (auto& message : effects.messages) send(std::move(message));
  for (const auto link : effects.links_to_close) {
    if (const auto entry = links_.extract(link)) entry.mapped()->to_node.close();
  }
  run_.log_events(name_, effects.events);
  for (const auto& [caller, outcome] : effects.answers) answer(caller, outcome.has_value());
  for (const auto& [caller, outcome] : effects.rollouts) answer(caller, outcome.unconfirmed.empty());
  timer_.wake_at(tracker_->next_deadline());
}

void replica::send(grid::deployment::outgoing message) {
  if (auto* assignment = std::get_if<grid::node::protocol::assignment>(&message.content)) {
    if (run_.defect == sabotage::loses_plans && !assignment->is_complete) assignment->servers.clear();
    if (run_.defect == sabotage::removes_dropped) {
      // A node keeps the data of a `dropped` server, but deletes that of a `removed` one.
      for (const auto& id : assignment->dropped) assignment->removed.push_back({id});
    }
  }
  if (const auto found = links_.find(message.link); found != links_.end()) {
    found->second->to_node.send(std::move(message.content));
  }
}

// --- Calls ---

void replica::request(const std::string& server, grid::node::protocol::command command, const call_done& done) {
  if (const auto* deployed = view_.state.find_server(server)) {
    tracker_->handle_request(register_call(done), deployed->entry.node, std::move(command), run_.clock.now());
  } else {
    done(/*has_succeeded=*/false);
  }
}

void replica::locate(const std::string& id, const locate_done& done) {
  bytes merge_buffer;
  auto lookup = resolver_.find_adapter(view_, id, grid::locator::encoding::v1_1, run_.random, merge_buffer);
  if (!lookup.should_wait()) {
    done(proxy_of(lookup));
    return;
  }
  const auto caller = register_call([this, id, done, first = lookup.to_activate.chosen()](bool /*has_succeeded*/) {
    bytes buffer;
    done(proxy_of(grid::locator::resolver::find_adapter_again(view_, id, grid::locator::encoding::v1_1, run_.random,
                                                              buffer, {first})));
  });
  tracker_->handle_locate(caller, id, std::move(lookup.to_activate), run_.clock.now());
}

void replica::await_applied() {
  tracker_->handle_await_applied(register_call([](bool) {}), position_.serial, run_.clock.now());
}

grid::deployment::ticket replica::register_call(call_done done) {
  const grid::deployment::ticket caller{++last_number_};
  calls_.emplace(caller, std::move(done));
  run_.clock.after(answer_timeout, [this, caller] {
    if (calls_.contains(caller)) run_.report_violation("{} has left call {} without an answer", name_, caller);
  });
  timer_.wake();
  return caller;
}

void replica::answer(grid::deployment::ticket caller, bool has_succeeded) {
  if (run_.defect == sabotage::loses_answers && run_.random.chance(1, 20)) return;
  const auto call = calls_.extract(caller);
  if (call.empty()) {
    run_.report_violation("{} answers call {} twice", name_, caller);
    return;
  }
  if (has_succeeded) ++successful_calls_;
  call.mapped()(has_succeeded);
}

replica* any_running(replica_list& replicas, prng& random) {
  const auto first = random.below(replicas.size());
  for (std::size_t offset = 0; offset < replicas.size(); ++offset) {
    if (auto& candidate = replicas[(first + offset) % replicas.size()]; candidate.is_running()) return &candidate;
  }
  return nullptr;
}

}  // namespace muster::sim::nodes
