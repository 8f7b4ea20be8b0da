#pragma once

#include <memory>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/release.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/services/problems/findings.hpp"

namespace muster::grid::registry {

/// What only this replica knows about itself and its slaves, in addition to its published state.
struct local_status {
  std::string status_message{};
  bool has_storage_refusal{false};
  std::string lost_address{};                   ///< a published address that the machine no longer has
  std::vector<std::string> connected_slaves{};  ///< includes the slaves that are still catching up
};

/// Holds the reports of all replicas, including this one's. It answers which replicas are active, which one was the
/// master, and which releases they run. Sans-IO, and owned by one strand.
class replica_directory {
 public:
  using views = std::vector<services::problems::replica_view>;

  /// `own.published.name` is this replica's name.
  explicit replica_directory(replica_report own);

  /// Replaces this replica's report. Call `update_active` afterwards.
  void set_own(replica_report own);
  /// Sets the replicas that this one remembers, oldest report first. It is cheap if they have not changed.
  void set_known(const std::vector<replication::replica_info>& known);
  /// Rebuilds the list of active replicas from `serving`, which may be null. `is_master` is this replica's role in that
  /// list. Returns a warning for each report that cannot be read.
  [[nodiscard]] std::vector<event> update_active(const replication::replica_set* serving, bool is_master);
  /// Guesses the last master from the known replicas, because its name is not stored. Call it after a restart.
  void guess_last_master(bool was_slave);
  /// Records the current master. An empty name changes nothing.
  void set_master(const std::string& name);

  [[nodiscard]] const std::shared_ptr<const replica_report>& own() const noexcept { return own_; }
  [[nodiscard]] const std::shared_ptr<const replica_list>& active() const noexcept { return active_; }
  /// This replica and the known ones, sorted by name.
  [[nodiscard]] const auto& members() const noexcept { return members_; }
  [[nodiscard]] const std::string& last_master_name() const noexcept { return last_master_name_; }
  /// Returns the last report of a known replica. Null if there is none, or it cannot be read.
  [[nodiscard]] const replica_report* find_known(const std::string& name) const;
  [[nodiscard]] bool has_inactive() const;
  /// Whether any replica's agent requires tokens. A replica that is down counts until an operator retires it.
  [[nodiscard]] bool requires_token() const;

  /// Fails with `incompatible` unless all other replicas and all connected nodes run at least the release `needed`. A
  /// master also considers the slaves that it only remembers. Ask it before using a feature that `oldest_peer` lacks.
  [[nodiscard]] result<void> check_all_run(release needed, const published_state& state) const;

  /// The active replicas and this one. A master adds the other slaves that it remembers.
  [[nodiscard]] views active_views(const published_state& state, const local_status& local) const;
  /// Like `active_views`, but a slave also adds the replicas that it remembers.
  [[nodiscard]] views known_views(const published_state& state, const local_status& local) const;
  /// The replicas for an operator's list. A slave takes the missing ones from its master's report.
  [[nodiscard]] views listed_views(const published_state& state, const local_status& local) const;
  /// The input for detecting problems: `active_views`, combined with the master's report about its slaves.
  [[nodiscard]] views examined_views(const published_state& state, const local_status& local) const;

 private:
  struct known_replica {
    std::string name;
    result<replica_report> report;
  };

  [[nodiscard]] const std::string& name() const noexcept { return own_->published.name; }
  void add_inactive(views& listed, const local_status& local) const;
  void update_members();

  std::shared_ptr<const replica_report> own_;
  std::shared_ptr<const replica_list> active_{std::make_shared<const replica_list>()};
  std::vector<replication::replica_info> encoded_known_;
  std::vector<known_replica> known_;  ///< `encoded_known_`, decoded
  std::shared_ptr<const std::vector<node::protocol::member>> members_;
  std::string last_master_name_;  ///< the current master, or else the last known one
};

}  // namespace muster::grid::registry
