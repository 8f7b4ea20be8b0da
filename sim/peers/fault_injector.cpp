#include "sim/peers/fault_injector.hpp"

#include <array>
#include <utility>
#include <vector>

#include "sim/faults.hpp"

namespace muster::sim::peers {

using std::chrono::microseconds;
using std::chrono::milliseconds;

void fault_injector::begin() {
  is_active_ = true;
  schedule_next();
}

duration fault_injector::random_length() { return fault_length(run_.random(), run_.settings().fault_length_max); }

void fault_injector::log_fault(std::string_view source, std::string_view text) {
  run_.log().line(run_.clock().now(), source, "** {}", text);
}

void fault_injector::schedule_next() {
  run_.clock().after(until_next_fault(run_.random(), run_.settings().fault_interval), [this] {
    if (!is_active_) return;
    inject();
    schedule_next();
  });
}

void fault_injector::inject() {
  const fault_weights& weights = run_.settings().faults;
  if (weights.total() == 0) return;
  const std::array<std::pair<std::uint32_t, void (*)(fault_injector&)>, 13> choices{{
      {weights.kill, [](fault_injector& self) { self.kill_one(); }},
      {weights.lose_host, [](fault_injector& self) { self.lose_host(); }},
      {weights.kill_many, [](fault_injector& self) { self.kill_many(); }},
      {weights.leave, [](fault_injector& self) { self.ask_to_leave(); }},
      {weights.pause, [](fault_injector& self) { self.pause_one(/*stops_clock=*/false); }},
      {weights.suspend, [](fault_injector& self) { self.pause_one(/*stops_clock=*/true); }},
      {weights.partition, [](fault_injector& self) { self.partition_network(); }},
      {weights.cut_link, [](fault_injector& self) { self.cut_link(); }},
      {weights.reset, [](fault_injector& self) { self.reset_connection(); }},
      {weights.degrade, [](fault_injector& self) { self.degrade_network(); }},
      {weights.clock_jump, [](fault_injector& self) { self.shift_clock(); }},
      {weights.move, [](fault_injector& self) { self.move_to_free_host(); }},
      {weights.swap, [](fault_injector& self) { self.swap_hosts_of_two(); }},
  }};
  run_random_action(choices, weights.total(), run_.random(), *this);
}

void fault_injector::excuse_losses(node_index first, node_index second) {
  run_.checks().messages().on_fault(first);
  run_.checks().messages().on_fault(second);
}

void fault_injector::kill_one() { run_.at(random_node()).kill(); }

void fault_injector::lose_host() { run_.at(random_node()).kill(/*host_goes_down=*/true); }

void fault_injector::kill_many() {
  const std::uint64_t percent = 20 + run_.random().below(81);
  for (node_index i = 0; i < run_.size(); ++i) {
    if (run_.random().chance(percent, 100)) run_.at(i).kill();
  }
}

void fault_injector::ask_to_leave() { run_.at(random_node()).leave(); }

void fault_injector::pause_one(bool stops_clock) {
  const node_index index = random_node();
  run_.at(index).pause(stops_clock);
  run_.clock().after(random_length(), [this, index] { run_.at(index).resume(); });
}

void fault_injector::partition_network() {
  // Splits the hosts into two random sides, or isolates one host. The cut blocks one direction or both.
  std::vector<bool> sides(run_.hosts());
  if (run_.random().chance(1, 3)) {
    sides[run_.at(random_node()).host()] = true;
  } else {
    for (auto&& side : sides) side = run_.random().chance(1, 2);
  }
  const bool is_one_way = run_.random().chance(1, 4);
  std::string sides_text;
  for (const bool side : sides) sides_text += side ? '1' : '0';
  log_fault("net", fmt::format("is partitioned: sides {}{}", sides_text, is_one_way ? ", one way" : ""));
  run_.checks().messages().on_fault_everywhere();
  for (node_index from = 0; from < run_.hosts(); ++from) {
    for (node_index to = 0; to < run_.hosts(); ++to) {
      if (sides[from] != sides[to] && (sides[from] || !is_one_way)) {
        run_.net().all_links().set_cut(from, to, /*cut=*/true);
      }
    }
  }
  run_.clock().after(random_length(), [this] {
    log_fault("net", "is healed");
    if (is_active_) run_.checks().messages().on_fault_everywhere();
    run_.net().all_links().heal_all();
  });
}

void fault_injector::cut_link() {
  const node_index first = random_node();
  const node_index second = random_node();
  const node_index from = run_.at(first).host();
  const node_index to = run_.at(second).host();
  const bool is_one_way = run_.random().chance(1, 2);
  excuse_losses(first, second);
  log_fault("net",
            fmt::format("is cut from {} to {}{}", host_name_of(from), host_name_of(to), is_one_way ? "" : " and back"));
  run_.net().all_links().set_cut(from, to, /*cut=*/true);
  if (!is_one_way) run_.net().all_links().set_cut(to, from, /*cut=*/true);
  run_.clock().after(random_length(), [this, first, second, from, to] {
    if (is_active_) excuse_losses(first, second);
    run_.net().all_links().set_cut(from, to, /*cut=*/false);
    run_.net().all_links().set_cut(to, from, /*cut=*/false);
  });
}

void fault_injector::reset_connection() {
  const node_index from = random_node();
  const node_index to = random_node();
  if (from == to) return;
  excuse_losses(from, to);
  if (run_.random().chance(1, 3) && run_.at(from).is_running()) {
    log_fault(name_of(from), fmt::format("is refused by {}'s host, for no reason", name_of(to)));
    run_.at(from).connection_refused(run_.at(to).host());
  } else {
    run_.net().break_connection(run_.at(from).host(), run_.at(to).host());
  }
}

void fault_injector::degrade_network() {
  link_quality quality = run_.settings().quality;
  quality.lost_per_thousand = static_cast<std::uint32_t>(run_.random().below(500));
  quality.duplicated_per_thousand = static_cast<std::uint32_t>(run_.random().below(200));
  quality.delay_max = quality.delay_min + microseconds{run_.random().below(1'000'000)};
  log_fault("net", fmt::format("loses {}/1000 frames, delays up to {} us", quality.lost_per_thousand,
                               std::chrono::duration_cast<microseconds>(quality.delay_max).count()));
  run_.net().all_links().set_quality(quality);
  run_.checks().messages().on_fault_everywhere();
  run_.clock().after(random_length(), [this] {
    log_fault("net", "is back to normal");
    if (!is_active_) return;
    run_.net().all_links().set_quality(run_.settings().quality);
    run_.checks().messages().on_fault_everywhere();
  });
}

void fault_injector::shift_clock() {
  constexpr std::array<std::uint64_t, 3> spans_ms{2'000, 600'000, 86'400'000};
  const node_index index = random_node();
  const std::uint64_t span = spans_ms[run_.random().below(spans_ms.size())];
  const auto forward_ms = static_cast<std::int64_t>(run_.random().below(2 * span)) - static_cast<std::int64_t>(span);
  log_fault(name_of(index), fmt::format("has its clock shifted by {} ms", forward_ms));
  run_.at(index).shift_wall_clock(forward_ms);
}

void fault_injector::move_to_free_host() {
  const node_index index = random_node();
  std::vector<node_index> free_hosts;
  bool other_seed_stays = false;
  for (node_index host = 0; host < run_.hosts(); ++host) {
    if (!run_.machine_at(host)) free_hosts.push_back(host);
    if (host < run_.settings().seeds && host != run_.at(index).host()) {
      other_seed_stays |= run_.machine_at(host).has_value();
    }
  }
  // At least one node must stay at a seed address.
  if (free_hosts.empty() || (run_.at(index).host() < run_.settings().seeds && !other_seed_stays)) return;
  const node_index to = free_hosts[run_.random().below(free_hosts.size())];
  run_.at(index).kill(/*host_goes_down=*/run_.random().chance(1, 2));
  log_fault(name_of(index), fmt::format("moves to {}", host_name_of(to)));
  run_.move(index, to);
}

void fault_injector::swap_hosts_of_two() {
  const node_index first = random_node();
  const node_index second = random_node();
  if (first == second) return;
  run_.at(first).kill();
  run_.at(second).kill();
  log_fault(name_of(first), fmt::format("swaps its address with {}", name_of(second)));
  run_.swap(first, second);
}

}  // namespace muster::sim::peers
