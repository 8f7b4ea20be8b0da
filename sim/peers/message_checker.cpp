#include "sim/peers/message_checker.hpp"

#include <algorithm>
#include <chrono>

namespace muster::sim::peers {

// --- faults ---

void message_checker::on_fault(node_index index) {
  nodes_[index].last_fault = clock_.now();
  has_had_fault_ = true;
}

void message_checker::on_fault_everywhere() {
  for (node_index i = 0; i < nodes_.size(); ++i) on_fault(i);
}

void message_checker::on_paused(node_index index) {
  on_fault(index);
  nodes_[index].is_paused = true;
}

void message_checker::on_resumed(node_index index) {
  on_fault(index);
  nodes_[index].is_paused = false;
}

void message_checker::on_declared_down(node_index accuser, node_index subject) {
  if (!has_had_fault_) return;
  on_fault(accuser);
  on_fault(subject);
}

void message_checker::on_left(node_index index) {
  if (is_settled_) {
    nodes_[index].has_left = true;
  } else {
    on_fault(index);
  }
}

void message_checker::on_ended(node_index index) {
  if (!nodes_[index].has_left) on_fault(index);
  nodes_[index].has_left = false;
  nodes_[index].is_paused = false;
}

void message_checker::on_settled() {
  has_had_fault_ = false;
  is_settled_ = true;
  for (machine& machine : nodes_) machine.last_fault = {};
}

// --- messages ---

bool message_checker::on_sent(node_index from, const actor_node& sender, std::uint64_t number, const actor_address& to,
                              instant reachable_since) {
  const auto receiver = index_of_name(to.node.name);
  if (!receiver || nodes_[from].is_paused || nodes_[*receiver].is_paused) return false;
  tracked_message message{from, *receiver, to, reachable_since, clock_.now()};
  if (is_excused(message)) return false;
  deadlines_.emplace_back(clock_.now() + delivery_timeout, message_id{sender, number});
  in_flight_.emplace(deadlines_.back().second, std::move(message));
  return true;
}

bool message_checker::is_excused(const tracked_message& message) const {
  return std::max(nodes_[message.from].last_fault, nodes_[message.to].last_fault) >= message.reachable_since;
}

void message_checker::check() {
  while (!deadlines_.empty() && deadlines_.front().first <= clock_.now()) {
    const auto overdue = in_flight_.extract(deadlines_.front().second);
    deadlines_.pop_front();
    if (overdue.empty() || is_excused(overdue.mapped())) continue;
    const tracked_message& lost = overdue.mapped();
    const auto ms = [](duration value) { return std::chrono::duration_cast<std::chrono::milliseconds>(value).count(); };
    on_violation_(lost.from, fmt::format("message {} to {}, which it listed as reachable, has not arrived after {} ms",
                                         overdue.key().second, lost.target, ms(clock_.now() - lost.sent_at)));
  }
}

}  // namespace muster::sim::peers
