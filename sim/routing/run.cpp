#include "sim/routing/run.hpp"

#include <array>

#include "muster/message/codec.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"
#include "sim/programs/run.hpp"
#include "sim/routing/checker.hpp"

namespace muster::sim::routing {
namespace {

using programs::process;

class routing_workload final : public programs::workload {
 public:
  routing_workload(programs::run_state& run, sabotage defect) : site_{run}, defect_{defect}, checker_{run} {}

  [[nodiscard]] std::vector<std::string> roles_of(const process& joining) const override {
    return {has_role(joining) ? "worker" : "client"};
  }

  void start(process& started) override {
    checker_.handle_start(started, has_role(started));
    const well_known_path<std::uint64_t> path{"/user/worker"};
    programs_.emplace(&started, program{.workers = {*started.system, started.node, path,
                                                    defect_ == sabotage::ignores_role ? "" : "worker"},
                                        .news = {receptionist::start(*started.system, started.node), "news"}});
    for (std::size_t slot = 0; slot < slot_count; ++slot) {
      if (site_.random.chance(2, 3)) toggle(started, slot);
    }
  }

  void act(process& on) override {
    if (site_.random.chance(1, 8)) return toggle(on, site_.random.below(slot_count));
    site_.random.chance(1, 2) ? send_job(on) : publish(on);
  }

  void probe(process& from) override {
    const program& own = programs_.at(&from);
    checker_.check_at_quiet(from, own.workers.routees().view().size(), own.news.node_count());
    for (std::size_t i = 0; i < site_.node_count; ++i) send_job(from);
    publish(from);
  }

  void check_at_end() override {}  // each message has a check of its own

 private:
  static constexpr std::size_t slot_count = 3;
  struct program {
    path_router<std::uint64_t> workers;
    topic<std::uint64_t> news;
    std::array<receiver*, slot_count> slots{};  ///< the worker, then subscribers
  };

  static bool has_role(const process& host) { return host.name != "C"; }

  /// Starts an actor in `slots[slot]` (the worker or a subscriber). If there is one already, stops or unsubscribes it
  /// instead.
  void toggle(process& host, std::size_t slot) {
    program& own = programs_.at(&host);
    const bool is_worker = slot == 0;
    if (receiver* const retired = std::exchange(own.slots.at(slot), nullptr)) {
      site_.log.line(site_.clock.now(), host.name, "retires {}", retired->ref);
      retired->is_retired = true;
      if (is_worker || site_.random.chance(1, 2)) return host.system->stop(retired->ref);
      if (defect_ != sabotage::stays_subscribed) own.news.unsubscribe(retired->ref);
      return;
    }
    if (is_worker && host.system->find("/user/worker")) return;  // its predecessor is still stopping
    receiver& added = checker_.add_receiver(host, is_worker);
    const auto ref = host.system->spawn<std::uint64_t>(
        is_worker && defect_ != sabotage::misnames_worker ? "worker" : "",
        [this, &added](std::uint64_t number) { checker_.handle_receipt(added, number); });
    added.ref = ref;
    own.slots.at(slot) = &added;
    site_.log.line(site_.clock.now(), host.name, "starts {}", ref);
    if (!is_worker && !own.news.subscribe(ref)) site_.violate("{} cannot subscribe", ref.address());
  }

  void send_job(const process& sender) {
    const auto& workers = programs_.at(&sender).workers;
    const auto routees = workers.routees().refs;
    checker_.check_routees(sender, std::vector<any_ref>{routees->begin(), routees->end()});
    const auto chosen = workers.pick(0);
    if (!chosen) return;
    const std::uint64_t number = checker_.handle_job(sender, chosen);
    if (defect_ != sabotage::drops_jobs) chosen.tell(number);
  }

  void publish(const process& sender) {
    const auto send = [&news = programs_.at(&sender).news, number = checker_.handle_publication(sender)] {
      news.publish(number);
    };
    if (defect_ == sabotage::delays_news && site_.random.chance(1, 2)) {
      return site_.clock.at(site_.clock.now() + std::chrono::milliseconds{200}, send);
    }
    if (defect_ != sabotage::drops_news) send();
    if (defect_ == sabotage::publishes_twice) send();
  }

  programs::run_state& site_;
  const sabotage defect_;
  checker checker_;
  std::map<const process*, program> programs_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none",       "ignores_role",    "misnames_worker", "drops_jobs",
          "drops_news", "publishes_twice", "delays_news",     "stays_subscribed"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& style) {
  const auto defect = static_cast<sabotage>(style.defect);
  return programs::run_cluster(
      seed, style, [defect](programs::run_state& run) { return std::make_unique<routing_workload>(run, defect); });
}

}  // namespace muster::sim::routing
