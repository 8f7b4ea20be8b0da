#include "sim/peers/run_state.hpp"

#include <utility>

#include "muster/base/invariant.hpp"
#include "sim/peers/side_checker.hpp"

namespace muster::sim::peers {

namespace {
// Far more than the longest run needs.
constexpr std::uint64_t events_max = 50'000'000;
}  // namespace

run_state::run_state(const scenario& settings, sabotage defect, prng& random, trace& log)
    : settings_{settings},
      random_{random},
      log_{log},
      net_{{.hosts = settings.nodes + settings.spare_addresses,
            .keeps_order = settings.keeps_order,
            .disconnects_reported_percent = settings.disconnects_reported_percent,
            .sharing = {.leads_to = settings.sharing.leads_to,
                        .is_recognized = settings.sharing.is_recognized,
                        .is_trusted = defect == sabotage::trusts_shared_address}},
           clock_,
           random,
           *this},
      checker_{settings_, clock_},
      env_{.settings = settings_,
           .defect = defect,
           .clock = clock_,
           .net = net_,
           .log = log,
           .random = random,
           .checks = checker_,
           .on_ended =
               [this](node_index index) {
                 const auto ticks_max = static_cast<std::uint64_t>(restart_after_max_.count());
                 start_later(index, duration{static_cast<duration::rep>(random_.below(ticks_max + 1))});
               }},
      restart_after_max_{settings.restart_after_max},
      machines_by_host_(settings.nodes + settings.spare_addresses) {
  net_.all_links().set_quality(settings.quality);
  // A `node` is a simulated machine, and a host is a network address. Machine n begins at host n, but may move later.
  for (node_index index = 0; index < settings.nodes; ++index) {
    nodes_.push_back(std::make_unique<node>(index, env_));
    machines_by_host_[index] = index;
  }
  if (settings.misrouted_percent == 0) return;
  for (node_index from = 0; from < hosts(); ++from) {
    for (node_index to = 0; to < hosts(); ++to) {
      if (from != to && random.chance(settings.misrouted_percent, 100)) net_.addresses().misroute(from, to);
    }
  }
}

run_state::~run_state() = default;

void run_state::move(node_index index, node_index to_host) {
  MUSTER_INVARIANT(!machines_by_host_[to_host], "at most one machine has each address");
  machines_by_host_[at(index).host()].reset();
  at(index).set_host(to_host);
  machines_by_host_[to_host] = index;
}

void run_state::swap(node_index first, node_index second) {
  const node_index host = at(first).host();
  at(first).set_host(at(second).host());
  at(second).set_host(host);
  machines_by_host_[at(first).host()] = first;
  machines_by_host_[at(second).host()] = second;
}

void run_state::start_later(node_index index, duration delay) {
  clock_.after(delay, [this, index] {
    if (!nodes_[index]->is_running()) nodes_[index]->start();
  });
}

bool run_state::step() {
  if (clock_.events_run() > events_max) {
    checker_.on_violation(
        0, fmt::format("the run has not ended after {} events, so the cluster is in a livelock", events_max));
  }
  if (settings_.checks_sides) check_sides(*this);
  return checker_.violation().empty() && clock_.run_one();
}

}  // namespace muster::sim::peers
