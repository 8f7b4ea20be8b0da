#include "sim/placement/run.hpp"

#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "sim/placement/checker.hpp"
#include "sim/placement/faulty_arbiter.hpp"
#include "sim/programs/run.hpp"

namespace muster::sim::placement {
namespace {

using programs::process;

struct numbered_message {
  static constexpr std::string_view message_name = "sim.placement.numbered";
  std::uint64_t number{0};
  std::string padding{};
};
constexpr std::uint64_t timer_marker = UINT64_MAX;  // the `number` in the messages from an actor's own timer
constexpr std::uint64_t entity_count = 8;

/// An actor that informs the checker of each of its actions.
class reporting_actor final : public actor<numbered_message> {
 public:
  reporting_actor(const std::string& key, checker* checks, const process* host)
      : checker_{*checks}, actor_number_{checks->handle_start(key, *host)} {}
  ~reporting_actor() override { checker_.handle_end(actor_number_); }

  void on_start(context& self) override { self.every(std::chrono::milliseconds{300}, {timer_marker}); }
  void receive(context&, numbered_message received) override {
    checker_.handle_turn(actor_number_);
    if (received.number != timer_marker) checker_.handle_receipt(actor_number_, received.number);
  }
  void on_stop(context&) override { checker_.handle_turn(actor_number_); }

 private:
  checker& checker_;
  const std::size_t actor_number_;
};

void add_arbiter(programs::run_state& run) {
  // One lease is shorter than the detection of a failure, the other longer.
  run.arbiter_lease = std::chrono::seconds{run.random.chance(1, 2) ? 2 : 6};
  run.keeps_majority = run.random.chance(1, 8);
  if (!run.keeps_majority && run.random.chance(1, 100)) run.node_count = 12;
}

class placement_workload final : public programs::workload {
 public:
  placement_workload(programs::run_state& run, sabotage defect)
      : run_{run}, defect_{defect}, checker_{run}, arbiter_{run, defect} {
    options_.allows_split_brain = defect == sabotage::ignores_majority;
    if (options_.allows_split_brain) run.keeps_majority = false;
    run.pauses_stop_clocks = defect == sabotage::stops_clocks || defect == sabotage::stops_clocks_of_hosts;
    run.restarts_alone = defect == sabotage::restarts_alone;
    run.counts_hosts = !run.keeps_majority && !run.has_arbiter();
    options_.idle_timeout = std::chrono::milliseconds{run.random.chance(1, 2) ? 800 : 60'000};
  }

  void start(process& started) override {
    // Sometimes node E neither hosts actors nor sends messages, and sometimes node D only sends messages.
    if (started.place == 'E' && run_.random.chance(1, 3)) return;
    const auto services = receptionist::start(*started.system, started.node);
    // A seed that restarts alone behind a partition would form a second cluster. The other nodes never do.
    const bool is_seed = std::cmp_less(started.place - 'A', run_.node_count);
    const bool waits = run_.counts_hosts && is_seed && defect_ != sabotage::restarts_alone;
    options_.members_min = waits ? run_.node_count / 2 + 1 : 1;
    started.knows_hosts = true;
    const handles new_handles{services,
                              {*started.system, started.node, services, singleton_key_, options_},
                              {*started.system, started.node, "cart", options_}};
    handles_.emplace(&started, new_handles);
    if (started.place == 'D' && run_.random.chance(1, 3)) return;
    started.is_host = true;
    new_handles.singleton.host<reporting_actor>(std::string{singleton_key_.id()}, &checker_, &started);
    new_handles.carts.host<reporting_actor>(&checker_, &started);
  }

  void act(process& host) override { send(host, run_.random.below(entity_count + 3)); }

  void probe(process& from) override {
    for (std::uint64_t target = 0; target <= entity_count; ++target) send(from, target);
    if (!run_.is_fault_free(run_.clock.now(), run_.clock.now())) return;
    const auto found = handles_.find(&from);
    if (found != handles_.end() && found->second.services.lookup(singleton_key_).refs.size() != 1) {
      run_.report_violation("{} does not list exactly one singleton", from.name);
    }
  }

  void check_at_end() override { checker_.check_at_end(); }

  std::shared_ptr<arbiter::port> arbiter_of(const process& client) override {
    return run_.has_arbiter() ? arbiter_.port_of(client) : nullptr;
  }
  void disturb_arbiter(duration length) override {
    if (run_.has_arbiter()) arbiter_.disturb(length);
  }
  void check_served_since(instant start) override { checker_.check_served_since(start); }

 private:
  struct handles {
    receptionist::handle services;
    cluster::singleton<numbered_message> singleton;
    entities<numbered_message> carts;
  };

  /// Sends a message to entity number `target`, or to the singleton if `target >= entity_count`.
  void send(const process& from, std::uint64_t target) {
    const auto found = handles_.find(&from);
    if (found == handles_.end()) return;
    const bool is_entity = target < entity_count;
    const std::string key = is_entity ? fmt::format("cart-{}", target) : std::string{singleton_key_.id()};
    const auto to = is_entity ? found->second.carts.ref(key) : found->second.singleton.ref();
    const numbered_message sent{checker_.handle_send(key, from), run_.random_padding()};
    if (defect_ != sabotage::drops_messages || sent.number % 100 != 0) to.tell(sent);
    if (defect_ == sabotage::sends_twice) to.tell(sent);
  }

  programs::run_state& run_;
  const sabotage defect_;
  const service_key<numbered_message> singleton_key_{"singleton"};
  checker checker_;
  faulty_arbiter arbiter_;
  placement_options options_;
  std::map<const process*, handles> handles_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none",
          "ignores_majority",
          "stops_clocks",
          "sends_twice",
          "drops_messages",
          "stops_clocks_of_hosts",
          "restarts_alone",
          "ignores_versions",
          "removes_at_once",
          "trusts_new_record",
          "skips_roll_call"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) {
  return programs::run_cluster(seed, options, [&](programs::run_state& run) {
    const auto defect = static_cast<sabotage>(options.defect);
    const bool needs_hosts = defect == sabotage::stops_clocks_of_hosts || defect == sabotage::restarts_alone;
    if (needs_hosts || seed % 4 == 1) run.keeps_majority = false;
    if (!needs_hosts && (seed % 2 == 0 || defect >= sabotage::ignores_versions)) add_arbiter(run);
    return std::make_unique<placement_workload>(run, defect);
  });
}

}  // namespace muster::sim::placement
