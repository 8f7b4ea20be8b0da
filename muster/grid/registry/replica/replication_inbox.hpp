#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/registry/replica/replication_driver.hpp"

namespace muster::registry {

/// Passes the transport's inputs to the replication core. Any thread may call it.
class replication_inbox {
 public:
  replication_inbox(executor& strand, replication_driver& driver) : strand_{strand}, driver_{driver} {}

  void handle_message(replication::peer_id from, replication::message message) {
    strand_.post(
        [this, from, message = std::move(message)]() mutable { driver_.handle_message(from, std::move(message)); });
  }
  void handle_peer_gone(replication::peer_id peer) {
    strand_.post([this, peer] { driver_.replica().handle_peer_gone(peer, strand_.now()); });
  }

  // The next four functions report on a search for other replicas (`transport::discover`).

  /// Gives the addresses to which the locators have resolved.
  void handle_locators(std::vector<std::string> addresses, std::uint64_t round) {
    strand_.post([this, round, found = std::move(addresses)] { driver_.replica().handle_locators(found, round); });
  }
  void handle_contact(replication::contact outcome, std::uint64_t round) {
    strand_.post([this, round, outcome = std::move(outcome)] { driver_.replica().handle_contact(outcome, round); });
  }
  void handle_slow_lookup(std::uint64_t round) {
    strand_.post([this, round] { driver_.replica().handle_slow_lookup(round); });
  }
  /// Ends the search: each replica has answered or is unreachable.
  void handle_discovery_complete(std::uint64_t round) {
    strand_.post([this, round] { driver_.replica().handle_discovery_complete(round, strand_.now()); });
  }

  /// Forgets the address of a known replica, because a replica of another database has answered there.
  void forget_address(replication::replica_info replica) {
    strand_.post([this, replica = std::move(replica)] { driver_.replica().forget_address(replica, strand_.now()); });
  }

 private:
  executor& strand_;
  replication_driver& driver_;
};

}  // namespace muster::registry
