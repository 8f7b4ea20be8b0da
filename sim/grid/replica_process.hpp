#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/registry/admin/administration.hpp"
#include "muster/grid/registry/stall_watch.hpp"
#include "sim/grid/disk.hpp"
#include "sim/grid/replica_links.hpp"
#include "sim/replicas/arbiter.hpp"

namespace muster::sim::grid {

/// What surrounds a machine's daemon.
struct surroundings {
  run_state& run;
  network& net;
  replicas::simulated_arbiter& arbiter;
  node_index machine;
  grid::disk& disk;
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

/// The registry of a server: the real `registry::service` with its administration. A write to a hanging disk blocks its
/// strand, so the object must outlast `halt` for as long as it `is_blocked`.
class replica_process final : private registry::listener,
                              private replication::store,
                              private registry::diverged_tail_files,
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

  [[nodiscard]] registry::service& service() { return *service_; }
  [[nodiscard]] registry::administration& administration() { return *administration_; }

 private:
  /// Blocks while the disk hangs.
  [[nodiscard]] result<void> write();
  [[nodiscard]] registry::kept_file keep(bytes database::* file);
  [[nodiscard]] registry::trust_ports trust_ports();
  void keep_watching();
  /// Takes the place of `ice::reachability_watch`, at its slowest.
  void probe_ports();
  void call_arbiter(arbiter::request request, const answer& done);

  void on_serving() override { service_->roles().handle_listening(); }
  void on_awaits_bootstrap(bool awaits) override { links_.set_awaits_bootstrap(awaits); }
  void on_exit_required(std::string reason) override;
  [[nodiscard]] result<void> commit(replication::commit&& step) override;
  [[nodiscard]] result<void> load(replication::load_visitor& visitor) override { return store_.load(visitor); }
  [[nodiscard]] std::optional<std::uint64_t> digest() const override { return store_.digest(); }
  [[nodiscard]] result<std::string> save(const replication::save_tail& tail) override;
  [[nodiscard]] result<std::vector<std::string>> find_undecided() override {
    return around_.disk.database.undecided_tails;
  }
  [[nodiscard]] result<std::string> save_database(const registry::backup&) override {
    return write().transform([] { return std::string{"before-rejoin"}; });
  }
  void read(answer done) override { call_arbiter({}, done); }
  void replace(arbiter::record next, answer done) override { call_arbiter({std::move(next)}, done); }

  const surroundings around_;
  const callbacks handlers_;
  const config::registry_settings settings_;
  replication::testing::memory_store store_;
  metrics::registry_metrics metrics_;
  strand strand_{around_.run, around_.booted_at};
  replica_links links_;
  std::unique_ptr<registry::service> service_;
  std::shared_ptr<registry::administration> administration_;
  std::optional<registry::stall_watch> stall_watch_;
  disk_probe probe_;
  std::map<std::string, instant> unreachable_since_;
};

}  // namespace muster::sim::grid
