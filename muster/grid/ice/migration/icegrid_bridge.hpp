#pragma once

#include <Ice/Ice.h>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "muster/actor/kernel/guarded.hpp"
#include "muster/grid/ice/locate/icegrid_client.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Calls IceGrid's registry during a migration. It also pings that registry, to distinguish a slow server activation
/// from an outage. Thread-safe. It must outlive the communicator.
class icegrid_bridge final : public icegrid_client {
 public:
  explicit icegrid_bridge(const std::shared_ptr<Ice::ObjectPrx>& locator);

  void call(request asked, wait_limit wait, answer_done done) override;
  void when_reached(std::function<void()> open) override;
  void note_lost_registration(std::string server, const std::optional<answer>& given) override;

  /// Makes `when_reached` delay its callbacks until IceGrid has answered for the first time. `remember` runs just
  /// before those callbacks, to record that first contact.
  void await_first_contact(std::function<void()> remember);
  /// Describes the current problem with IceGrid. Empty while IceGrid answers and rejects nothing.
  [[nodiscard]] std::string status_message() const { return *status_message_.load(); }
  /// Whether IceGrid's port for registrations has answered the last ping.
  [[nodiscard]] bool takes_registrations() const { return takes_registrations_; }
  /// Returns and clears the set of servers whose registrations could not be delivered to IceGrid.
  [[nodiscard]] std::set<std::string> take_unregistered() {
    return unregistered_.with([](auto& servers) { return std::exchange(servers, {}); });
  }
  /// Fails all pending calls to IceGrid. Call this before the communicator is destroyed.
  void stop();

 private:
  struct open_call {
    answer_done done;
    instant deadline;
    std::function<bool()> is_obsolete;
  };

  /// Wraps `done`, so that each answer is cached, and the cached answer is used while IceGrid's registry is
  /// unreachable. IceGrid's servers most likely keep running during such an outage.
  [[nodiscard]] answer_done with_cache(const bytes& params, const answer_done& done);
  void send(std::uint64_t id, const request& asked);
  void finish(std::uint64_t id, std::optional<answer> given);
  void tick();
  void ping();
  void ping_registrations();
  void note_ping(bool is_muster, const std::string& failure);
  void note_refusal(std::string sentence);
  void publish_status_message();

  const std::shared_ptr<Ice::LocatorPrx> locator_;
  const std::shared_ptr<Ice::LocatorPrx> pinged_;
  std::atomic<std::shared_ptr<const std::string>> status_message_{std::make_shared<const std::string>()};
  std::atomic<bool> takes_registrations_{false};
  actor_kernel::guarded<std::set<std::string>> unregistered_;
  // Only `strand_` uses the following members.
  /// Callbacks that wait for IceGrid's first answer. The list is empty unless that answer is still awaited.
  std::vector<std::function<void()>> on_first_contact_;
  std::string ping_failure_;
  std::string registration_failure_;
  std::string refusal_;  ///< describes the last call to IceGrid that was rejected or failed
  instant refused_at_{};
  bool is_pinging_registrations_{false};
  std::map<std::uint64_t, open_call> calls_;
  /// Cached answers, keyed by the request's parameters. The size is bounded, because only deployed adapters are looked
  /// up.
  std::map<bytes, answer> last_answers_;
  std::uint64_t last_id_{0};
  instant silent_since_{instant_never};  ///< the time of the first failed call or unanswered ping
  bool is_pinging_{false};
  bool is_muster_{false};
  os::strand strand_{{.name = "icegrid bridge"}};
};

}  // namespace muster::grid::ice
