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

void message_checker::on_declared_down(node_index by, node_index about) {
  if (!has_had_fault_) return;
  on_fault(by);
  on_fault(about);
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

bool message_checker::on_sent(node_index from, const actor_node& as, std::uint64_t number, const actor_address& to,
                              instant found_since) {
  const auto there = index_of_name(to.node.name);
  if (!there || nodes_[from].is_paused || nodes_[*there].is_paused) return false;
  tracked_message made{from, *there, to, found_since, clock_.now()};
  if (is_excused(made)) return false;
  due_.emplace_back(clock_.now() + delivery_timeout, message_id{as, number});
  open_.emplace(due_.back().second, std::move(made));
  return true;
}

bool message_checker::is_excused(const tracked_message& message) const {
  return std::max(nodes_[message.from].last_fault, nodes_[message.to].last_fault) >= message.since;
}

void message_checker::check() {
  while (!due_.empty() && due_.front().first <= clock_.now()) {
    const auto late = open_.extract(due_.front().second);
    due_.pop_front();
    if (late.empty() || is_excused(late.mapped())) continue;
    const tracked_message& lost = late.mapped();
    const auto ms = [](duration value) { return std::chrono::duration_cast<std::chrono::milliseconds>(value).count(); };
    on_violation_(lost.from, fmt::format("message {} to {}, which it listed as reachable, has not arrived after {} ms",
                                         late.key().second, lost.target, ms(clock_.now() - lost.sent_at)));
  }
}

}  // namespace muster::sim::peers
