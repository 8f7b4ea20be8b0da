#include "sim/agents/sessions.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::sim::agents {
namespace {

using event_kind = session_event::kind;

constexpr duration ping_interval = std::chrono::seconds{1};

side other_than(side where) { return where == at_agent ? at_replica : at_agent; }

}  // namespace

sessions::sessions(scheduler& clock, prng& random, std::array<std::size_t, 2> counts, duration timeout,
                   receiver receive)
    : clock_{clock},
      random_{random},
      timeout_{timeout},
      receive_{std::move(receive)},
      is_up_{std::vector<bool>(counts[at_agent]), std::vector<bool>(counts[at_replica])},
      routes_(counts[at_agent] * counts[at_replica]),
      in_use_(routes_.size()) {
  for (std::size_t i = 0; i < routes_.size(); ++i) {
    clock_.after(std::chrono::milliseconds{random_.below(1000)}, [this, i] { tick(i); });
  }
}

std::size_t sessions::index_at(side where, std::size_t route_index) const {
  const auto replicas = is_up_[at_replica].size();
  return where == at_agent ? route_index / replicas : route_index % replicas;
}

void sessions::start(side where, std::size_t index) {
  is_up_.at(where).at(index) = true;
  for (std::size_t i = 0; i < routes_.size(); ++i) {
    if (index_at(where, i) == index) routes_[i].changed_at = clock_.now();
  }
}

void sessions::stop(side where, std::size_t index, bool has_machine) {
  is_up_.at(where).at(index) = false;
  for (std::size_t i = 0; i < routes_.size(); ++i) {
    if (index_at(where, i) != index) continue;
    routes_[i].changed_at = clock_.now();
    for (const auto number : in_use_[i]) {
      if (!std::exchange(connections_[number].is_open.at(where), false)) continue;
      if (has_machine) {
        post(number, other_than(where), {event_kind::closed});
      } else {
        connections_[number].towards.at(other_than(where)).clear();
      }
    }
  }
}

void sessions::set_cut(std::size_t agent, std::size_t replica, std::array<bool, 2> towards) {
  auto& path = routes_.at(agent * is_up_[at_replica].size() + replica);
  if (path.is_cut_towards != towards) path = {towards, clock_.now()};
}

void sessions::send(side from, link_id link, const bytes& content) {
  const auto number = link.value() - 1;
  if (connections_.at(number).is_open.at(from)) post(number, other_than(from), {event_kind::data, content});
}

void sessions::tick(std::size_t route_index) {
  clock_.after(ping_interval, [this, route_index] { tick(route_index); });
  auto& numbers = in_use_[route_index];
  std::erase_if(numbers, [this](auto number) { return connections_[number].is_open == std::array{false, false}; });
  for (const auto number : numbers) {
    auto& one = connections_[number];
    for (const auto where : {at_agent, at_replica}) {
      deliver(number, where);  // what a cut has held back
      if (one.is_open.at(where) && clock_.now() >= one.heard_at.at(where) + timeout_) close(number, where);
    }
    if (!one.is_open[at_replica]) continue;
    if (clock_.now() > one.heard_at[at_replica] + 3 * ping_interval) note_silence(number, at_replica);
    post(number, at_agent, /*sent=*/{});
  }
  if (std::ranges::none_of(numbers, [this](auto number) { return connections_[number].is_open[at_agent]; })) {
    connect(route_index);
  }
}

void sessions::connect(std::size_t route_index) {
  for (const auto where : {at_agent, at_replica}) {
    if (!is_up_.at(where).at(index_at(where, route_index)) || routes_[route_index].is_cut_towards.at(where)) return;
  }
  for (const auto number : in_use_[route_index]) {
    if (connections_[number].is_open[at_replica]) close(number, at_replica);
  }
  const auto number = connections_.size();
  connections_.push_back({.route_index = route_index, .heard_at = {clock_.now(), clock_.now()}});
  in_use_[route_index].push_back(number);
  tell(number, at_agent, event_kind::opened);
  await_silence(number);
}

void sessions::note_silence(std::size_t number, side where) {
  if (!std::exchange(connections_[number].hears_silence.at(where), true)) tell(number, where, event_kind::silent);
}

void sessions::await_silence(std::size_t number) {
  clock_.after(grid::node::protocol::replica_silence_max, [this, number, heard_at = clock_.now()] {
    const auto& one = connections_[number];
    if (one.is_open[at_agent] && one.heard_at[at_agent] == heard_at) note_silence(number, at_agent);
  });
}

void sessions::close(std::size_t number, side where) {
  connections_[number].is_open.at(where) = false;
  post(number, other_than(where), {event_kind::closed});
  tell(number, where, event_kind::closed);
}

void sessions::post(std::size_t number, side to, packet sent) {
  auto& queue = connections_[number].towards.at(to);
  queue.push_back(std::move(sent));
  if (queue.size() > 1) return;
  clock_.after(std::chrono::microseconds{100 + random_.below(20'000)}, [this, number, to] { deliver(number, to); });
}

void sessions::deliver(std::size_t number, side to) {
  auto& one = connections_[number];
  if (routes_[one.route_index].is_cut_towards.at(to)) return;
  for (auto& [what, content] : std::exchange(one.towards.at(to), {})) {
    if (!one.is_open.at(to)) {
      // A machine that has started again resets the connection.
      const bool resets = what != event_kind::closed && is_up_.at(to).at(index_at(to, one.route_index));
      if (resets) post(number, other_than(to), {event_kind::closed});
      continue;
    }
    one.heard_at.at(to) = clock_.now();
    one.is_open.at(to) = what != event_kind::closed;
    const bool ends_silence = one.is_open.at(to) && (to == at_agent || !what);
    if (ends_silence && std::exchange(one.hears_silence.at(to), false)) tell(number, to, event_kind::responsive);
    if (to == at_agent) await_silence(number);
    if (to == at_agent && !what) post(number, at_replica, /*sent=*/{});
    if (what) tell(number, to, *what, std::move(content));
  }
}

void sessions::tell(std::size_t number, side where, event_kind what, bytes content) {
  const auto route_index = connections_[number].route_index;
  const auto peer = other_than(where);
  const bool has_link = where == at_agent || what == event_kind::data;
  receive_(where, index_at(where, route_index),
           {what, link_id{has_link ? number + 1 : 0},
            name_of(has_servers_ ? at_agent : peer, index_at(peer, route_index)), std::move(content)});
}

}  // namespace muster::sim::agents
