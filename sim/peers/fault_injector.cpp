#include "sim/peers/fault_injector.hpp"

#include <array>
#include <utility>
#include <vector>

#include "sim/faults.hpp"

namespace muster::sim::peers {

using std::chrono::microseconds;
using std::chrono::milliseconds;

void fault_injector::begin() {
  active_ = true;
  schedule_next();
}

duration fault_injector::random_length() { return fault_length(site_.random(), site_.settings().fault_length_max); }

void fault_injector::note(std::string_view source, std::string_view text) {
  site_.log().line(site_.clock().now(), source, "** {}", text);
}

void fault_injector::schedule_next() {
  site_.clock().after(until_next_fault(site_.random(), site_.settings().fault_interval), [this] {
    if (!active_) return;
    inject();
    schedule_next();
  });
}

void fault_injector::inject() {
  const fault_weights& weights = site_.settings().faults;
  if (weights.total() == 0) return;
  const std::array<std::pair<std::uint32_t, void (*)(fault_injector&)>, 13> choices{{
      {weights.kill, [](fault_injector& self) { self.kill_some(); }},
      {weights.lose_host, [](fault_injector& self) { self.lose_host(); }},
      {weights.kill_many, [](fault_injector& self) { self.kill_many(); }},
      {weights.leave, [](fault_injector& self) { self.let_leave(); }},
      {weights.pause, [](fault_injector& self) { self.pause_some(false); }},
      {weights.suspend, [](fault_injector& self) { self.pause_some(true); }},
      {weights.partition, [](fault_injector& self) { self.partition_network(); }},
      {weights.cut_link, [](fault_injector& self) { self.cut_link(); }},
      {weights.reset, [](fault_injector& self) { self.reset_connection(); }},
      {weights.degrade, [](fault_injector& self) { self.degrade_network(); }},
      {weights.clock_jump, [](fault_injector& self) { self.set_clock(); }},
      {weights.move, [](fault_injector& self) { self.move_some(); }},
      {weights.swap, [](fault_injector& self) { self.swap_some(); }},
  }};
  run_random_action(choices, weights.total(), site_.random(), *this);
}

void fault_injector::touch(node_index first, node_index other) {
  site_.checks().messages().on_fault(first);
  site_.checks().messages().on_fault(other);
}

void fault_injector::kill_some() { site_.at(any()).kill(); }

void fault_injector::lose_host() { site_.at(any()).kill(true); }

void fault_injector::kill_many() {
  const std::uint64_t percent = 20 + site_.random().below(81);
  for (node_index i = 0; i < site_.size(); ++i) {
    if (site_.random().chance(percent, 100)) site_.at(i).kill();
  }
}

void fault_injector::let_leave() { site_.at(any()).leave(); }

void fault_injector::pause_some(bool clock_stands) {
  const node_index index = any();
  site_.at(index).pause(clock_stands);
  site_.clock().after(random_length(), [this, index] { site_.at(index).resume(); });
}

void fault_injector::partition_network() {
  // Splits the hosts into two random sides, or isolates one host. The cut blocks one direction or both.
  std::vector<bool> sides(site_.hosts());
  if (site_.random().chance(1, 3)) {
    sides[site_.at(any()).host()] = true;
  } else {
    for (auto&& side : sides) side = site_.random().chance(1, 2);
  }
  const bool one_way = site_.random().chance(1, 4);
  std::string shown;
  for (const bool side : sides) shown += side ? '1' : '0';
  note("net", fmt::format("is partitioned: sides {}{}", shown, one_way ? ", one way" : ""));
  site_.checks().messages().on_fault_everywhere();
  for (node_index from = 0; from < site_.hosts(); ++from) {
    for (node_index to = 0; to < site_.hosts(); ++to) {
      if (sides[from] != sides[to] && (sides[from] || !one_way)) site_.net().all_links().set_cut(from, to, true);
    }
  }
  site_.clock().after(random_length(), [this] {
    note("net", "is healed");
    if (active_) site_.checks().messages().on_fault_everywhere();
    site_.net().all_links().heal_all();
  });
}

void fault_injector::cut_link() {
  const node_index first = any();
  const node_index other = any();
  const node_index from = site_.at(first).host();
  const node_index to = site_.at(other).host();
  const bool one_way = site_.random().chance(1, 2);
  touch(first, other);
  note("net", fmt::format("is cut from {} to {}{}", host_name_of(from), host_name_of(to), one_way ? "" : " and back"));
  site_.net().all_links().set_cut(from, to, true);
  if (!one_way) site_.net().all_links().set_cut(to, from, true);
  site_.clock().after(random_length(), [this, first, other, from, to] {
    if (active_) touch(first, other);
    site_.net().all_links().set_cut(from, to, false);
    site_.net().all_links().set_cut(to, from, false);
  });
}

void fault_injector::reset_connection() {
  const node_index from = any();
  const node_index to = any();
  if (from == to) return;
  touch(from, to);
  if (site_.random().chance(1, 3) && site_.at(from).is_running()) {
    note(name_of(from), fmt::format("is refused by {}'s host, for no reason", name_of(to)));
    site_.at(from).connection_refused(site_.at(to).host());
  } else {
    site_.net().break_connection(site_.at(from).host(), site_.at(to).host());
  }
}

void fault_injector::degrade_network() {
  link_quality quality = site_.settings().quality;
  quality.lost_per_thousand = static_cast<std::uint32_t>(site_.random().below(500));
  quality.duplicated_per_thousand = static_cast<std::uint32_t>(site_.random().below(200));
  quality.delay_max = quality.delay_min + microseconds{site_.random().below(1'000'000)};
  note("net", fmt::format("loses {}/1000 frames, delays up to {} us", quality.lost_per_thousand,
                          std::chrono::duration_cast<microseconds>(quality.delay_max).count()));
  site_.net().all_links().set_quality(quality);
  site_.checks().messages().on_fault_everywhere();
  site_.clock().after(random_length(), [this] {
    note("net", "is back to normal");
    if (!active_) return;
    site_.net().all_links().set_quality(site_.settings().quality);
    site_.checks().messages().on_fault_everywhere();
  });
}

void fault_injector::set_clock() {
  constexpr std::array<std::uint64_t, 3> spans_ms{2'000, 600'000, 86'400'000};
  const node_index index = any();
  const std::uint64_t span = spans_ms[site_.random().below(spans_ms.size())];
  const auto forward_ms = static_cast<std::int64_t>(site_.random().below(2 * span)) - static_cast<std::int64_t>(span);
  note(name_of(index), fmt::format("has its clock shifted by {} ms", forward_ms));
  site_.at(index).set_wall_clock(forward_ms);
}

void fault_injector::move_some() {
  const node_index index = any();
  std::vector<node_index> free;
  bool other_seed_stays = false;
  for (node_index host = 0; host < site_.hosts(); ++host) {
    if (!site_.machine_at(host)) free.push_back(host);
    if (host < site_.settings().seeds && host != site_.at(index).host()) {
      other_seed_stays |= site_.machine_at(host).has_value();
    }
  }
  // Like a real operator, never move the last node that is at a seed address.
  if (free.empty() || (site_.at(index).host() < site_.settings().seeds && !other_seed_stays)) return;
  const node_index to = free[site_.random().below(free.size())];
  site_.at(index).kill(site_.random().chance(1, 2));
  note(name_of(index), fmt::format("moves to {}", host_name_of(to)));
  site_.move(index, to);
}

void fault_injector::swap_some() {
  const node_index first = any();
  const node_index other = any();
  if (first == other) return;
  site_.at(first).kill();
  site_.at(other).kill();
  note(name_of(first), fmt::format("swaps its address with {}", name_of(other)));
  site_.swap(first, other);
}

}  // namespace muster::sim::peers
