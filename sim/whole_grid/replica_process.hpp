#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/registry/admin/administration.hpp"
#include "muster/grid/registry/stall_watch.hpp"
#include "sim/replicas/arbiter.hpp"
#include "sim/whole_grid/disk.hpp"
#include "sim/whole_grid/replica_links.hpp"

namespace muster::sim::whole_grid {

/// What surrounds a machine's daemon.
struct surroundings {
  run_state& run;
  network& net;
  replicas::simulated_arbiter& arbiter;
  node_index machine;
  whole_grid::disk& disk;
  event_log& log;
  const instant& booted_at;
  const std::vector<node_index>& locator;  ///< the machines of `--join`, and a server itself
  /// The properties in which this machine differs from the usual line. An empty value removes a property.
  const config::property_map& properties;
  replicas::simulated_arbiter& other_record;  ///< what a replica with its own Muster.Registry.Arbiter.Key calls
};

/// What an operator adds to a server's usual line for one start.
struct start_options {
  bool force{false};
  std::optional<std::string> initdb_from_replica{};
  bool takes_role{false};  ///< as a slave that is restarted under the name `Master`
};

/// The registry of a server: the real `grid::registry::replica_runtime` with its administration. A write to a hanging
/// disk blocks its strand, so the object must outlast `halt` for as long as it `is_blocked`.
class replica_process final : private grid::registry::listener,
                              private grid::replication::store,
                              private grid::registry::diverged_tail_files,
                              private arbiter::port {
 public:
  struct callbacks {
    std::function<void()> on_published;
    std::function<void(const std::string& reason)> on_failure;
    std::function<void(uuid, uuid)> on_other_database;
  };

  replica_process(const surroundings& around, const std::string& name, const start_options& start, callbacks handlers);
  ~replica_process() override { halt(); }

  /// Hands over if it can, and stops cleanly.
  void stop(const std::function<void()>& done);
  /// Ends at once.
  void halt();
  [[nodiscard]] bool is_blocked() const noexcept { return strand_.is_in_turn(); }

  [[nodiscard]] grid::registry::replica_runtime& runtime() { return *runtime_; }
  [[nodiscard]] grid::registry::administration& administration() { return *administration_; }

 private:
  /// Blocks while the disk hangs.
  [[nodiscard]] result<void> write();
  [[nodiscard]] grid::registry::state_store keep(bytes database::* file);
  [[nodiscard]] grid::registry::trust_ports trust_ports();
  void keep_watching();
  /// Takes the place of `grid::ice::reachability_watch`, at its slowest.
  void probe_ports();
  void call_arbiter(arbiter::request request, const answer& done);

  void on_serving() override { runtime_->roles().handle_listening(); }
  void on_awaits_bootstrap(bool awaits) override { links_.set_awaits_bootstrap(awaits); }
  void on_exit_required(std::string reason) override;
  [[nodiscard]] result<void> commit(grid::replication::commit&& step) override;
  [[nodiscard]] result<void> load(grid::replication::load_visitor& visitor) override { return store_.load(visitor); }
  [[nodiscard]] std::optional<std::uint64_t> digest() const override { return store_.digest(); }
  [[nodiscard]] result<std::string> save(const grid::replication::save_tail& tail) override;
  [[nodiscard]] result<std::vector<std::string>> find_undecided() override {
    return around_.disk.database.undecided_tails;
  }
  [[nodiscard]] result<std::string> save_database(const grid::registry::backup&) override {
    return write().transform([] { return std::string{"before-rejoin"}; });
  }
  void read(answer done) override { call_arbiter({}, done); }
  void replace(arbiter::record next, answer done) override { call_arbiter({std::move(next)}, done); }

  const surroundings around_;
  const callbacks handlers_;
  const grid::daemon::registry_settings settings_;
  grid::replication::testing::memory_store store_;
  grid::daemon::metrics::registry_metrics metrics_;
  strand strand_{around_.run, around_.booted_at};
  replica_links links_;
  std::unique_ptr<grid::registry::replica_runtime> runtime_;
  std::shared_ptr<grid::registry::administration> administration_;
  std::optional<grid::registry::stall_watch> stall_watch_;
  disk_probe probe_;
  std::map<std::string, instant> unreachable_since_;
};

}  // namespace muster::sim::whole_grid
