#include "sim/replicas/cluster.hpp"

#include <utility>

namespace muster::sim::replicas {

using std::chrono::milliseconds;

namespace {
// A run with more scheduler events counts as a livelock. The longest correct run needs far fewer.
constexpr std::uint64_t events_max = 20'000'000;
}  // namespace

cluster::cluster(const scenario& settings, sabotage defect, prng& random, trace& log)
    : settings_{settings},
      random_{random},
      log_{log},
      net_{{.nodes = settings.nodes,
            .style = settings.transport,
            .disconnects_reported_percent = settings.disconnects_reported_percent},
           clock_,
           random,
           *this},
      arbiter_{settings.nodes, defect, clock_, random, log},
      world_{.settings = settings_,
             .defect = defect,
             .clock = clock_,
             .net = net_,
             .log = log,
             .random = random,
             .observer = *this,
             .arbiter = arbiter_},
      checker_{nodes_, settings_, clock_},
      workload_{random, settings.names, settings.invalid_percent},
      desired_(settings.nodes) {
  net_.links().set_quality(settings.quality);
  for (node_index index = 0; index < settings.nodes; ++index) {
    nodes_.push_back(std::make_unique<node>(index, world_));
  }
}

cluster::~cluster() = default;

void cluster::start_now(node_index index) {
  if (nodes_[index]->is_running()) return;
  desired_state& state = desired_[index];
  const start_options options = state.options;
  state.options.force = false;
  state.options.copy_from.reset();
  nodes_[index]->start(options);
}

void cluster::start_later(node_index index, duration delay) {
  clock_.after(delay, [this, index] { start_now(index); });
}

void cluster::on_ended(node_index index, bool refused_to_start) {
  checker_.on_ended(index);
  commands_.on_ended(index);
  if (refused_to_start && on_refused_start_) {
    // Delay the callback, because the code of the ending process is still on the stack.
    clock_.after(milliseconds{1}, [this, index] { on_refused_start_(index); });
  }
  start_later(index, milliseconds{100 + static_cast<std::int64_t>(random_.below(3000))});
}

void cluster::on_completion(node_index index, ticket id, const result<grid::lineage::serial>& outcome) {
  log_.line(clock_.now(), nodes_[index]->name(), "answers call {}: {}", id,
            outcome ? fmt::format("serial {}", *outcome) : outcome.error().message);
  if (commands_.is_command(id)) return checker_.on_violation(commands_.on_completion(*nodes_[index], id, outcome));
  if (outcome) succeeded_.insert(id);
  checker_.on_completion(index, id, outcome);
}

void cluster::on_effects(node_index index, const grid::replication::ready& effects) {
  checker_.on_effects(index, effects);
  checker_.on_violation(commands_.on_effects(*nodes_[index], effects, arbiter_));
}

void cluster::issue(node_index index, const command& issued) {
  if (!nodes_[index]->is_running()) return;
  const ticket id{++last_ticket_};
  has_had_commands_ = true;
  commands_.on_command(index, id, issued);
  nodes_[index]->execute(id, issued);
}

void cluster::on_event(node_index, const grid::replication::event& event) {
  const auto kind = static_cast<std::size_t>(event.kind);
  if (event_counts_.size() <= kind) event_counts_.resize(kind + 1);
  ++event_counts_[kind];
}

ticket cluster::call(node_index index) {
  generated_change change = workload_.next();
  const bool is_repeated =
      is_calling_ && settings_.repeated_percent != 0 && random_.chance(settings_.repeated_percent, 100);
  if (is_repeated) change.unique = false;
  const ticket id = send_call(index, change);
  if (is_repeated) repeat_unless_done(id, change);
  return id;
}

void cluster::repeat_unless_done(ticket id, const generated_change& change) {
  clock_.after(milliseconds{20 + static_cast<std::int64_t>(random_.below(1000))}, [this, id, change] {
    const auto masters = targets(/*takes_any=*/false);
    if (!is_calling_ || succeeded(id) || masters.empty()) return;
    const ticket again = send_call(masters[random_.below(masters.size())], change);
    if (random_.chance(1, 2)) repeat_unless_done(again, change);
  });
}

std::vector<node_index> cluster::targets(bool takes_any) const {
  std::vector<node_index> out;
  for (const auto& node : nodes_) {
    if (node->is_running() && (takes_any || node->replica()->basic_status().accepts_changes)) {
      out.push_back(node->index());
    }
  }
  return out;
}

ticket cluster::send_call(node_index index, const generated_change& change) {
  const ticket id{++last_ticket_};
  log_.line(clock_.now(), nodes_[index]->name(), "call {}: {}", id, change.description);
  checker_.on_proposal(index, id, change);
  nodes_[index]->propose(id, change.encoded);
  return id;
}

void cluster::begin_calls() {
  is_calling_ = true;
  schedule_calls();
}

void cluster::schedule_calls() {
  const auto mean_interval = static_cast<std::uint64_t>(settings_.change_interval.count());
  clock_.after(duration{static_cast<duration::rep>(mean_interval / 4 + random_.below(mean_interval * 3 / 2))}, [this] {
    if (!is_calling_) return;
    schedule_calls();
    const auto candidates = targets(/*takes_any=*/random_.chance(settings_.misdirected_percent, 100));
    if (candidates.empty()) return;
    const node_index target = candidates[random_.below(candidates.size())];
    for (std::size_t remaining = 1 + random_.below(settings_.burst_max); remaining > 0 && nodes_[target]->is_running();
         --remaining) {
      if (random_.chance(settings_.barrier_percent, 100)) {
        const ticket id{++last_ticket_};
        checker_.on_barrier(target, id);
        nodes_[target]->barrier(id);
      } else {
        call(target);
      }
    }
  });
}

bool cluster::step() {
  if (clock_.events_run() > events_max) {
    checker_.on_violation(
        fmt::format("the run has not ended after {} events, so the cluster is in a livelock", events_max));
  }
  return checker_.violation().empty() && clock_.run_one();
}

}  // namespace muster::sim::replicas
