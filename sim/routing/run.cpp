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

struct numbered_job {
  static constexpr std::string_view message_name = "sim.routing.numbered";
  std::uint64_t number{0};
  std::string padding{};
};

class routing_workload final : public programs::workload {
 public:
  routing_workload(programs::run_state& run, sabotage defect) : run_{run}, defect_{defect}, checker_{run} {}

  [[nodiscard]] std::vector<std::string> roles_of(const process& joining) const override {
    return {has_worker_role(joining) ? "worker" : "client"};
  }

  void start(process& started) override {
    checker_.record_start(started, has_worker_role(started));
    const well_known_path<numbered_job> path{"/user/worker"};
    programs_.emplace(&started, program{.worker_router = {*started.system, started.node, path,
                                                          defect_ == sabotage::ignores_role ? "" : "worker"},
                                        .news_topic = {receptionist::start(*started.system, started.node), "news"}});
    for (std::size_t slot = 0; slot < slot_count; ++slot) {
      if (run_.random.chance(2, 3)) toggle(started, slot);
    }
  }

  void act(process& host) override {
    if (run_.random.chance(1, 8)) return toggle(host, run_.random.below(slot_count));
    run_.random.chance(1, 2) ? send_job(host) : publish(host);
  }

  void probe(process& from) override {
    const program& app = programs_.at(&from);
    checker_.check_when_settled(from, app.worker_router.routees().view().size(), app.news_topic.node_count());
    for (std::size_t i = 0; i < run_.node_count; ++i) send_job(from);
    publish(from);
  }

  void check_at_end() override {}  // the checker already schedules a check for each message

 private:
  static constexpr std::size_t slot_count = 3;
  struct program {
    path_router<numbered_job> worker_router;
    topic<numbered_job> news_topic;
    std::array<receiver*, slot_count> slots{};  ///< slot 0 holds the worker, the others hold subscribers
  };

  static bool has_worker_role(const process& host) { return host.place != 'C'; }

  /// If `slots[slot]` is empty, starts a worker or a subscriber there. Otherwise stops or unsubscribes the actor in
  /// that slot.
  void toggle(process& host, std::size_t slot) {
    program& app = programs_.at(&host);
    const bool is_worker = slot == 0;
    if (receiver* const retired = std::exchange(app.slots.at(slot), nullptr)) {
      run_.log.line(run_.clock.now(), host.name, "retires {}", retired->ref);
      retired->is_retired = true;
      if (is_worker || run_.random.chance(1, 2)) return host.system->stop(retired->ref);
      if (defect_ != sabotage::stays_subscribed) app.news_topic.unsubscribe(retired->ref);
      return;
    }
    if (is_worker && host.system->find("/user/worker")) return;  // the previous worker is still stopping
    receiver& added = checker_.add_receiver(host, is_worker);
    const auto ref = host.system->spawn<numbered_job>(
        is_worker && defect_ != sabotage::misnames_worker ? "worker" : "",
        [this, &added](const numbered_job& job) { checker_.record_receipt(added, job.number); });
    added.ref = ref;
    app.slots.at(slot) = &added;
    run_.log.line(run_.clock.now(), host.name, "starts {}", ref);
    if (!is_worker && !app.news_topic.subscribe(ref)) run_.report_violation("{} cannot subscribe", ref.address());
  }

  void send_job(const process& sender) {
    const auto& worker_router = programs_.at(&sender).worker_router;
    const auto routees = worker_router.routees().refs;
    checker_.check_routees(sender, std::vector<any_ref>{routees->begin(), routees->end()});
    const auto routee = worker_router.pick({});  // round robin ignores the message
    if (!routee) return;
    const std::uint64_t number = checker_.record_job(sender, routee);
    if (defect_ != sabotage::drops_jobs) routee.tell({number, run_.random_padding()});
  }

  void publish(const process& sender) {
    const auto send = [&news_topic = programs_.at(&sender).news_topic,
                       news = numbered_job{checker_.record_publication(sender), run_.random_padding()}] {
      news_topic.publish(news);
    };
    if (defect_ == sabotage::delays_news && run_.random.chance(1, 2)) {
      return run_.clock.at(run_.clock.now() + std::chrono::milliseconds{200}, send);
    }
    if (defect_ != sabotage::drops_news) send();
    if (defect_ == sabotage::publishes_twice) send();
  }

  programs::run_state& run_;
  const sabotage defect_;
  checker checker_;
  std::map<const process*, program> programs_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none",       "ignores_role",    "misnames_worker", "drops_jobs",
          "drops_news", "publishes_twice", "delays_news",     "stays_subscribed"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) {
  const auto defect = static_cast<sabotage>(options.defect);
  return programs::run_cluster(
      seed, options, [defect](programs::run_state& run) { return std::make_unique<routing_workload>(run, defect); });
}

}  // namespace muster::sim::routing
