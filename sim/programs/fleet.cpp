#include "sim/programs/fleet.hpp"

#include <algorithm>

#include "muster/message/inbound.hpp"

namespace muster::sim::programs {
namespace {

class traced_log final : public event_log {
 public:
  traced_log(run_state& run, const process& source) noexcept : site_{run}, source_{source} {}
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }
  void write(const event& entry) override {
    if (source_.state == process::lifecycle::killed) return;
    std::string fields;
    for (const auto& item : entry.fields) fields += fmt::format(" {}={}", item.key, item.value);
    site_.log.line(site_.clock.now(), source_.name, "{}{}", entry.name, fields);
  }

 private:
  run_state& site_;
  const process& source_;
};

}  // namespace

fleet::fleet(run_state& run, workload& work)
    : site_{run}, workload_{work}, network_{std::make_shared<process_executor>(run.clock, 0), run.random()} {
  for (std::size_t i = 0; i < site_.node_count; ++i) names_.emplace_back(1, static_cast<char>('A' + i));
  for (const std::string& name : names_) current_.push_back(start(name));
}

fleet::~fleet() {
  for (process* last : current_) kill(*last);
  // The transports refer to the network, so they must be destroyed first.
  for (process& ended : site_.processes) {
    ended.system.reset();
    ended.node.reset();
  }
}

process* fleet::start(const std::string& name) {
  process& started = site_.processes.emplace_back();
  started.name = name;
  started.executor = std::make_shared<process_executor>(site_.clock, site_.random());
  started.log = std::make_unique<traced_log>(site_, started);
  started.system =
      std::make_unique<actor_system>(name, actor_system_options{.runs_on = started.executor, .log = started.log.get()});
  join(started);
  workload_.start(started);
  return &started;
}

void fleet::join(process& target) {
  site_.log.line(site_.clock.now(), target.name, "joins");
  cluster::options settings;
  settings.cluster = "sim";
  settings.seeds = names_;
  settings.roles = workload_.roles_of(target);
  settings.membership.keep_majority = site_.keeps_majority;
  settings.membership.majority_delay = std::chrono::seconds{3};
  settings.membership.removal_timeout = std::chrono::seconds{8};
  settings.membership.heal_interval = std::chrono::seconds{1};
  const auto since_start = std::chrono::duration_cast<std::chrono::milliseconds>(site_.clock.now().time_since_epoch());
  target.node = cluster::join(*target.system, std::move(settings),
                              {.over = network_.make_transport(target.name),
                               .codecs = message::inbound_messages(),
                               .wall_clock_ms = 1'000'000 + static_cast<std::uint64_t>(since_start.count()),
                               .seed = site_.random()});
}

void fleet::stop(process& target) {
  if (target.state != process::lifecycle::running) return;
  site_.log.line(site_.clock.now(), target.name, "shuts down");
  target.state = process::lifecycle::stopping;
  target.system->begin_shutdown();
}

void fleet::kill(process& target) {
  site_.log.line(site_.clock.now(), target.name, "is killed");
  target.state = process::lifecycle::killed;
  network_.kill(target.name);
  target.system->begin_shutdown();
}

void fleet::repair() {
  for (process*& last : current_) {
    if (last->state == process::lifecycle::killed || last->system->has_stopped()) {
      last = start(last->name);
    } else if (last->state == process::lifecycle::running && !last->system->find("/system/cluster/node")) {
      join(*last);
    }
  }
}

bool fleet::is_healthy() const {
  return std::ranges::all_of(current_, [&](const process* viewer) {
    const auto view = viewer->node->members();
    const auto is_reached = [&](const process* other) {
      const cluster::member* const found = view->find(other->node->self());
      return found != nullptr && found->is_reachable;
    };
    return viewer->state == process::lifecycle::running && !viewer->executor->is_paused() && view->serves &&
           view->phase == cluster::phase::joined && std::ranges::all_of(current_, is_reached);
  });
}

}  // namespace muster::sim::programs
