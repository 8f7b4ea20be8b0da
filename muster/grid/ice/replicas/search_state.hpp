#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/ice/peers/peer_address.hpp"
#include "muster/grid/replication/checks/foreign_replicas.hpp"
#include "muster/grid/replication/checks/server_count.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"

namespace muster::grid::ice {

/// Records the requests and answers of one search for replicas, and recognises addresses that belong to the same
/// replica. The class does no I/O itself.
///
/// A search asks each address of a locator which replica runs there, and then asks that replica to describe itself. A
/// replica's *key* is the text of its internal endpoints.
class search_state {
 public:
  using address_origin = replication::address_origin;
  /// The key that stands for the local replica, which runs the search.
  static inline const std::string own_key{};
  /// The maximum number of addresses, and of replicas, in one search. It is far more than a grid has, and limits the
  /// work that a malicious answer can cause.
  static constexpr std::size_t entries_max = 1024;

  struct failure {
    std::string address;
    std::string cause;
    bool is_rejection{false};
  };

  /// With `counts_servers`, a forwarded address is reported as such. Otherwise an answer at any address counts, as it
  /// may where an arbiter prevents a second grid.
  explicit search_state(bool counts_servers = false) : counts_servers_{counts_servers} {}

  /// Records a locator's address, and returns its index if it should be asked. Returns nullopt if the address is
  /// already recorded, or if there are too many. An address is recorded separately with and without `is_configured`,
  /// because only a configured locator's answer can be trusted.
  [[nodiscard]] std::optional<std::size_t> add_locator(const peer_address& address, bool is_configured,
                                                       const address_origin& way);
  void handle_locator_answer(std::size_t locator, const std::string& key) { locators_.at(locator).replica = key; }
  void handle_locator_failure(std::size_t locator, failure cause) { locators_.at(locator).failed = std::move(cause); }

  /// Records a replica, and returns whether it should be asked to describe itself. Each replica is asked once, but a
  /// replica of another grid (a *foreign replica*) is asked again when a configured locator first names it.
  [[nodiscard]] bool add_replica(const std::string& key, const address_origin& way);
  [[nodiscard]] const address_origin& origin_of(const std::string& key) const { return replicas_.at(key).way; }
  /// Records that the replica has answered.
  void handle_description(const std::string& key);
  /// Records one of the replica's published client endpoints, or an address to which its host name resolves. The
  /// port is 0 if only the host is known.
  void handle_advertised(const std::string& key, const std::string& host, int port);
  /// Records the addresses of all interfaces of the replica's machine.
  void handle_machine(const std::string& key, const std::vector<std::string>& addresses);
  void handle_foreign_replica(const std::string& key, const uuid& database) { foreign_replicas_[key] = database; }
  /// Records that one address of the replica has failed. The replica may still answer at another address.
  void handle_replica_failure(const std::string& key, failure cause);
  /// Stops waiting for the replica. If the replica is known to be down, pass its unresponsive hosts as `dead_hosts`, so
  /// that the search stops waiting for locators there too.
  void give_up(const std::string& key, const std::set<std::string>& dead_hosts = {});

  /// Whether the search is complete: no pending answer could reveal another replica.
  [[nodiscard]] bool is_settled() const;
  /// Returns the addresses of the default locator. Without `counts_servers`, a single address is normally omitted,
  /// because it may be a load balancer in front of any number of replicas. It is still returned if it has rejected the
  /// search or is an unresolved name.
  [[nodiscard]] std::vector<std::string> listed_addresses() const;
  /// The outcome so far for each address of the default locator, and for each known replica.
  [[nodiscard]] std::vector<replication::contact> contacts() const;
  /// The failed addresses, except those of replicas that have answered at another address.
  [[nodiscard]] std::vector<failure> failures() const;
  /// Whether no client port of the replica has answered, or it advertises an address of the default locator that has
  /// not. A starting replica answers at its internal endpoints first, so the search cannot tell yet whether the
  /// configuration leads to it.
  [[nodiscard]] bool may_be_listed(const std::string& key) const;
  /// The replicas that turned out to belong to other grids: maps their internal endpoints to their database ids.
  [[nodiscard]] const std::map<std::string, uuid>& foreign_replicas() const noexcept { return foreign_replicas_; }

 private:
  struct locator_entry {
    peer_address address;
    bool is_configured{false};
    address_origin way{};
    std::optional<std::string> replica{};
    std::optional<failure> failed{};
  };
  enum class progress : std::uint8_t { asked, answered, given_up };
  struct replica_entry {
    address_origin way;
    progress state{progress::asked};
    std::vector<failure> failures;
    replication::server_claims claims;
  };

  /// Whether the search need not wait for the address `silent`, because it belongs to a replica that has answered at a
  /// different address.
  [[nodiscard]] bool is_alias(const locator_entry& silent) const;
  [[nodiscard]] replication::server_survey survey() const;
  /// The outcome so far for a locator's address or for a replica. Both overloads leave the peer's name in the result
  /// empty.
  [[nodiscard]] replication::contact outcome_of(const locator_entry& locator,
                                                const replication::server_survey& servers) const;
  [[nodiscard]] replication::contact outcome_of(const std::string& key) const;

  const bool counts_servers_;
  std::vector<locator_entry> locators_;
  std::map<std::string, replica_entry> replicas_;
  std::map<std::string, uuid> foreign_replicas_;
  std::set<std::string> dead_hosts_;
};

}  // namespace muster::grid::ice
