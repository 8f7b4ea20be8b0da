#include "sim/services/run.hpp"

#include <array>
#include <chrono>
#include <deque>
#include <map>
#include <utility>
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/services/monitor.hpp"
#include "muster/grid/services/view_builder.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/trace.hpp"

namespace muster::sim::services {
namespace {

namespace core = grid::services;
using grid::catalog::health;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// The log is one queue here. The world of replicas covers how it reaches the slaves.
class simulation {
 public:
  simulation(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        faults_end_{seconds{options.is_long ? 1800 : 300}},
        random_{seed},
        log_{options.trace} {
    outcome_.seed = seed;
  }

  run_outcome run() {
    for (auto left = 1 + random_.below(20); left != 0; --left) {
      const auto id = std::to_string(left);
      programs_[id] = {seconds{2 + random_.below(30)}, seconds{random_.below(20)}};
      act(id);
    }
    outcome_.scenario = fmt::format("{} programs", programs_.size());
    promote();
    inject_fault();
    run_until(faults_end_ + seconds{120});
    while (violation_.empty() && master_->pauses_removal()) {
      require(clock_.now() < faults_end_ + 2 * core::silence_count::memory, "removal is paused for ever");
      run_until(clock_.now() + seconds{60});
    }
    run_until(clock_.now() + seconds{60});
    check_recovery();
    finish_outcome(outcome_, violation_, clock_, log_);
    return outcome_;
  }

 private:
  struct program {
    seconds ttl;
    seconds remove_after;
    bool is_alive{true};
    instant heard_at{};  ///< by a master, or the start of the present one
  };

  void run_until(instant end) {
    while (violation_.empty() && clock_.now() < end) clock_.run_one();
  }
  void require(bool holds, const std::string& violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }
  [[nodiscard]] bool has_faults() const { return clock_.now() < faults_end_; }
  [[nodiscard]] bool is_master_running() const { return master_ != nullptr && clock_.now() >= stalled_until_; }

  // --- Programs ---

  void act(const std::string& id) {
    auto& self = programs_.at(id);
    clock_.after(milliseconds{self.ttl} / 3, [this, id] { act(id); });
    if (has_faults() && random_.chance(1, self.is_alive ? 30 : 12)) self.is_alive = !self.is_alive;
    if (!self.is_alive || !is_master_running() || clock_.now() < partition_until_) return;
    grid::catalog::service_edit edit = grid::catalog::report_check{id};
    if (stored_.services().find_instance(id) == nullptr) {
      grid::catalog::registration record{{.name = id.substr(0, 1), .address = "host", .id = id}};
      record.checks.push_back({{.id = id,
                                .interval_ms = milliseconds{self.ttl}.count(),
                                .remove_after_ms = milliseconds{self.remove_after}.count()}});
      edit = grid::catalog::register_instance{record};
    } else {
      self.heard_at = clock_.now();
      if (defect_ == sabotage::drops_renewals && core::is_renewal(stored_, edit)) return;
    }
    ++outcome_.work_done;
    if (auto proposed = master_->handle_request(edit, clock_.now())) propose(*std::move(proposed));
    turn();
  }

  // --- The master ---

  void turn() {
    if (!is_master_running()) return;
    master_->handle_state(stored_, /*is_master=*/true, clock_.now());
    master_->handle_tick(clock_.now());
    for (auto& proposed : master_->poll_ready().proposals) {
      const auto& subject = programs_.at(proposed.subject);
      require(clock_.now() >= subject.heard_at + subject.ttl, proposed.subject + " has not had its full TTL");
      propose(std::move(proposed));
    }
    const auto deadline = master_->next_deadline();
    if (deadline != instant_never && (deadline < wake_at_ || wake_at_ <= clock_.now())) {
      clock_.at(wake_at_ = deadline, [this] { turn(); });
    }
  }

  void propose(core::proposal proposed) {
    pending_.push_back(std::move(proposed));
    clock_.after(milliseconds{random_.below(has_faults() && random_.chance(1, 10) ? 4000 : 20)}, [this] { commit(); });
  }

  void commit() {
    if (pending_.empty()) return;
    if (!is_master_running()) return clock_.at(stalled_until_, [this] { commit(); });
    settle(/*is_stored=*/!has_faults() || !random_.chance(1, 10));
    turn();
  }

  void settle(bool is_stored) {
    const auto proposed = std::move(pending_.front());
    pending_.pop_front();
    const auto change =
        grid::catalog::decode(
            grid::catalog::encode(grid::catalog::change{grid::catalog::change_services{0, proposed.edit}}))
            .value();
    std::vector<grid::catalog::row> rows;
    is_stored = is_stored && grid::catalog::apply(stored_, change, ++serial_, rows);
    for (const auto& row : rows) disk_[row.key] = row;
    log_.line(clock_.now(), "log", "{} {}", is_stored ? "stores" : "loses", describe(change));
    if (defect_ != sabotage::drops_outcomes) master_->handle_outcome(proposed, is_stored, clock_.now());
    if (defect_ != sabotage::skips_view_updates || has_faults()) view_.update({stored_}, /*wall_clock_ms=*/0);
  }

  void promote() {
    grid::catalog::loader loader;
    for (const auto& [key, row] : disk_) {
      require(!row.value || loader.add(row.table, key, *row.value), "a row is damaged");
    }
    const auto loaded = loader.finish().value();
    require(std::exchange(stored_, loaded) == loaded, "the rows differ from the state");
    master_ = &replicas_[random_.below(replicas_.size())];
    log_.line(clock_.now(), "sim", "replica {} is master", master_ - replicas_.data());
    for (auto& [id, one] : programs_) one.heard_at = clock_.now();
    turn();
  }

  void inject_fault() {
    if (!has_faults()) return;
    const milliseconds length{random_.below(random_.chance(1, 2) ? 1000 : 40'000)};
    clock_.after(length + seconds{1 + random_.below(60)}, [this] { inject_fault(); });
    switch (random_.below(3)) {
      case 0: partition_until_ = clock_.now() + length; return;
      case 1: return clock_.at(stalled_until_ = clock_.now() + length, [this] { turn(); });
      default:
        for (bool survives = true; !pending_.empty();) settle(survives = survives && random_.chance(1, 2));
        if (defect_ != sabotage::keeps_old_deadlines) master_->handle_state(stored_, /*is_master=*/false, clock_.now());
        master_ = nullptr;
        clock_.after(length, [this] { promote(); });
    }
  }

  void check_recovery() {
    std::map<std::string, health> shown;
    for (const auto* service : view_.current().sorted()) {
      for (const auto* one : service->sorted()) shown[one->id()] = one->verdict.status;
    }
    for (const auto& [id, one] : programs_) {
      const auto* record = stored_.services().find_instance(id);
      const bool passes = record != nullptr && record->status() == health::passing;
      require(passes == one.is_alive, id + (passes ? " is dead, but passes" : " lives, but does not pass"));
      require(passes || record == nullptr || one.remove_after == seconds{0}, id + " is dead, but stays");
      require(record != nullptr ? shown.contains(id) && shown[id] == record->status() : !shown.contains(id),
              "the view is wrong about " + id);
    }
  }

  const sabotage defect_;
  const instant faults_end_;
  prng random_;
  scheduler clock_;
  trace log_;
  std::map<std::string, program> programs_;
  std::array<core::monitor, 2> replicas_{core::monitor{grid::daemon::service_settings{}},
                                         core::monitor{grid::daemon::service_settings{}}};
  core::monitor* master_{nullptr};
  instant stalled_until_{};
  instant partition_until_{};  ///< no program reaches the master
  instant wake_at_{};
  std::deque<core::proposal> pending_;
  grid::catalog::state stored_;
  std::map<std::uint64_t, grid::catalog::row> disk_;
  std::uint64_t serial_{0};
  core::view_builder view_{0};
  std::string violation_;
  run_outcome outcome_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none", "keeps_old_deadlines", "drops_renewals", "drops_outcomes", "skips_view_updates"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return simulation{seed, options}.run(); }

}  // namespace muster::sim::services
