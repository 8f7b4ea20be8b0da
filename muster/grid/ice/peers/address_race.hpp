#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/grid/ice/peers/address_dialler.hpp"
#include "muster/grid/ice/peers/attempt_schedule.hpp"
#include "muster/grid/ice/peers/endpoint_resolver.hpp"

namespace muster::grid::ice {

/// Tries a peer's addresses concurrently for one call of `peer_connector::connect`, at the times that an
/// `attempt_schedule` chooses. Use it only on the strand.
class address_race : public std::enable_shared_from_this<address_race> {
 public:
  /// The address and the connection on which a peer last answered.
  struct winner {
    std::string address;
    std::weak_ptr<Ice::Connection> connection;
  };
  /// The race's dependencies, which outlive all tasks of the strand.
  struct ports {
    os::strand& strand;
    endpoint_resolver& resolver;
    address_dialler& dialler;
    std::map<std::string, winner>& winners;  ///< where each peer last answered, keyed by `peer_key_of`
  };

  address_race(ports dependencies, peer_request request, std::function<void(const peer_outcome&)> done);
  void start();

 private:
  void add(const std::vector<peer_address>& found);
  void proceed();
  void identify(const peer_contact& peer, const proxy_handler& done, const exception_handler& failed) const;
  void handle_outcome(std::size_t number, const attempt_outcome& outcome);
  void handle_failure(std::size_t number, const failed_attempt& failure);
  void give_up();
  void finish(const peer_outcome& outcome);

  const ports ports_;
  peer_request request_;
  std::function<void(const peer_outcome&)> done_;  ///< receives the race's outcome; null afterwards
  const std::string key_;
  const Ice::EndpointSeq endpoints_;
  const instant deadline_;
  winner last_winner_;
  attempt_schedule schedule_;
  std::vector<peer_address> addresses_;  ///< indexed by the candidate's number in `schedule_`
  /// The failure of each attempt, keyed by the candidate's number in `schedule_`. A running attempt is recorded as a
  /// timeout until it finishes.
  std::map<std::size_t, failed_attempt> failures_;
  bool is_peer_down_{false};
  os::strand::timer timer_;
};

}  // namespace muster::grid::ice
