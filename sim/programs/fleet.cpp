#include "sim/programs/fleet.hpp"

#include <algorithm>

#include "muster/cluster/listed_seeds.hpp"
#include "muster/testing/attach.hpp"

namespace muster::sim::programs {
namespace {

class traced_log final : public event_log {
 public:
  traced_log(run_state& run, const process& source) noexcept : run_{run}, source_{source} {}
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }
  void write(const event& entry) override {
    if (source_.state == process::lifecycle::killed) return;
    std::string fields;
    for (const auto& item : entry.fields) fields += fmt::format(" {}={}", item.key, item.value);
    run_.log.line(run_.clock.now(), source_.name, "{}{}", entry.name, fields);
  }

 private:
  run_state& run_;
  const process& source_;
};

}  // namespace

fleet::fleet(run_state& run, workload& work)
    : run_{run}, workload_{work}, network_{std::make_shared<process_executor>(run.clock, /*seed=*/0), run.random()} {
  network_.bytes_per_second = run_.bytes_per_second;
  for (char place = 'A'; seeds_.size() < run_.node_count; ++place) seeds_.push_back(seed_of(place));
  for (char place = 'A'; current_.size() < run_.node_count; ++place) {
    current_.push_back(start(place, std::string(1, place)));
  }
}

fleet::~fleet() {
  for (process* latest : current_) kill(*latest);
  // The nodes' transports refer to `network_`, so destroy the nodes first.
  for (process& ended : run_.processes) {
    ended.system.reset();
    ended.node.reset();
  }
}

std::string fleet::seed_of(char place) const { return fmt::format("{}{}", run_.has_pods ? "seed-" : "", place); }

process* fleet::start(char place, const std::string& name) {
  if (run_.has_pods) network_.set_alias(seed_of(place), name);
  process& started = run_.processes.emplace_back();
  started.place = place;
  started.name = name;
  // Nodes that do not know of each other form clusters apart, which only an arbiter makes harmless.
  if (run_.has_listed_seeds && run_.has_arbiter()) {
    started.listed_from = run_.clock.now() + std::chrono::milliseconds{run_.random.below(4000)};
  }
  started.executor = std::make_shared<process_executor>(run_.clock, run_.random());
  started.log = std::make_unique<traced_log>(run_, started);
  started.system =
      std::make_unique<actor_system>(name, actor_system_options{.runs_on = started.executor, .log = started.log.get()});
  join(started);
  workload_.start(started);
  return &started;
}

void fleet::join(process& target) {
  run_.log.line(run_.clock.now(), target.name, "joins");
  cluster::options settings;
  settings.cluster = "sim";
  settings.seeds = seeds_;
  settings.rejoin = run_.rejoins;
  if (run_.has_arbiter()) settings.arbiter_lease = run_.arbiter_lease;
  settings.roles = workload_.roles_of(target);
  settings.membership.keep_majority = run_.keeps_majority;
  settings.membership.majority_delay = majority_delay;
  settings.membership.removal_timeout = removal_timeout;
  settings.membership.heal_interval = std::chrono::seconds{1};
  auto dependencies = attach(network_, target.name, run_.clock.now(), run_.random());
  if (run_.has_listed_seeds) {
    const cluster::listed_seeds::source agent{
        .seed = "service:sim",
        .list = [this](const std::string& own_address) { return instances_for(own_address); },
        .names_of = [](const std::string& address) { return std::vector{address}; }};
    const auto wrap = [agent](auto inner) { return std::make_shared<cluster::listed_seeds>(std::move(inner), agent); };
    settings.seeds = {agent.seed};
    settings.membership.join_retry_max = std::chrono::seconds{1};
    dependencies.over = wrap(dependencies.over);
    dependencies.make_transport = [wrap, make = dependencies.make_transport] { return wrap(*make()); };
  }
  dependencies.arbiter = workload_.arbiter_of(target);
  target.node = cluster::join(*target.system, std::move(settings), std::move(dependencies));
}

std::vector<std::string> fleet::instances_for(const std::string& viewer) const {
  std::vector<std::string> out;
  for (const process& known : run_.processes) {
    if (known.name == viewer || known.listed_from <= run_.clock.now()) out.push_back(known.name);
  }
  return out;
}

void fleet::stop(process& target) {
  if (target.state != process::lifecycle::running) return;
  run_.log.line(run_.clock.now(), target.name, "shuts down");
  target.state = process::lifecycle::stopping;
  target.system->begin_shutdown();
}

void fleet::kill(process& target) {
  run_.log.line(run_.clock.now(), target.name, "is killed");
  target.state = process::lifecycle::killed;
  network_.kill(target.name);
  // The actors must still be stopped. Peers do not notice this, because the process is already off the network.
  target.system->begin_shutdown();
}

void fleet::vanish(process& target) {
  run_.log.line(run_.clock.now(), target.name, "vanishes");
  network_.vanish(target.name);
  target.state = process::lifecycle::killed;
  target.system->begin_shutdown();
  std::erase(current_, &target);
}

void fleet::replace(const process& vanished) {
  const auto count = std::ranges::count(run_.processes, vanished.place, &process::place);
  current_.push_back(
      start(vanished.place, run_.has_pods ? fmt::format("{}{}", vanished.place, count + 1) : vanished.name));
}

process& fleet::add() {
  const auto place = static_cast<char>('A' + current_.size());
  return *current_.emplace_back(start(place, fmt::format("{}{}", place, run_.processes.size())));
}

void fleet::retire_added() {
  for (; current_.size() > run_.node_count; current_.pop_back()) stop(*current_.back());
}

void fleet::repair() {
  for (process*& latest : current_) {
    if (latest->state == process::lifecycle::killed || latest->system->has_stopped()) {
      latest = start(latest->place, latest->name);
    } else if (!run_.rejoins && latest->state == process::lifecycle::running &&
               !latest->system->find("/system/cluster/node")) {
      join(*latest);
    }
  }
}

bool fleet::is_healthy() const {
  return std::ranges::all_of(current_, [&](const process* viewer) {
    const auto view = viewer->node->members();
    const auto is_reachable_peer = [&](const process* other) {
      const cluster::member* const found = view->find(other->node->self());
      return found != nullptr && found->is_reachable;
    };
    return viewer->state == process::lifecycle::running && !viewer->executor->is_paused() && view->serves &&
           view->phase == cluster::phase::joined && std::ranges::all_of(current_, is_reachable_peer) &&
           std::ranges::none_of(view->members, &cluster::member::has_broken_link);
  });
}

bool fleet::has_removed_all_others() const {
  return std::ranges::all_of(
      current_, [&](const process* viewer) { return viewer->node->members()->members.size() == current_.size(); });
}

}  // namespace muster::sim::programs
