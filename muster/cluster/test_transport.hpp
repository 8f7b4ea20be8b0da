#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster::testing {

/// An in-memory network that runs in an executor's virtual time. It can lose, duplicate and delay frames and cut links.
/// The same seed and the same calls give the same run. The network must outlive its transports.
class memory_network {
 public:
  struct faults {
    std::uint64_t lost_percent{0};
    std::uint64_t duplicated_percent{0};
    duration delay_min{std::chrono::microseconds{100}};
    duration delay_max{std::chrono::milliseconds{1}};
    bool in_order{true};  ///< whether frames from one node to another on the same channel arrive in order
  };

  faults link_faults;
  /// The speed of the line from one node to another, for each channel; 0: no limit.
  std::uint64_t bytes_per_second{0};
  std::size_t in_flight_bytes_max{std::size_t{16} * 1024 * 1024};  ///< per sender, address and channel
  std::function<void(const std::string& from, const std::string& to, channel channel, const bytes& frame)> on_send;
  std::function<bool(channel channel, const bytes& frame)> drops;  ///< whether to lose this frame silently
  /// Called by `transport::disconnect`, which has no other effect in this network.
  std::function<void(const std::string& from, const std::string& to)> on_disconnect;
  std::uint64_t frames{0};  ///< the number of frames sent, including lost ones
  std::uint64_t sent_bytes{0};

  memory_network(std::shared_ptr<actor_executor> executor, std::uint64_t seed)
      : executor_{std::move(executor)}, random_{seed}, alarm_{std::make_shared<alarm>(*this)} {}
  memory_network(const memory_network&) = delete;
  memory_network& operator=(const memory_network&) = delete;
  ~memory_network() { executor_->wake_at(instant_never, alarm_); }

  /// Makes a transport for this address. Receivers see `authenticated_name` as the sender's name.
  [[nodiscard]] std::shared_ptr<transport> make_transport(std::string address, std::string authenticated_name = {}) {
    known_hosts_.insert(address);
    return std::make_shared<memory_transport>(*this, std::move(address), std::move(authenticated_name));
  }

  /// Simulates `kill -9` of the process at this address, which then sends and receives nothing. Its peers see their
  /// connections break, unless `quietly` is set.
  void kill(const std::string& address, bool quietly = false) {
    const auto listener = listeners_.find(address);
    if (listener == listeners_.end()) return;
    listener->second->receiver_ = nullptr;
    listeners_.erase(listener);
    if (quietly) return;
    for (const auto& [other, item] : listeners_) {
      if (connections_.contains(std::minmax(other, address))) report_connection_lost(other, address);
    }
  }

  /// The host at this address disappears: nothing answers there any more, not even with a refusal.
  void vanish(const std::string& address) {
    kill(address, /*quietly=*/true);
    known_hosts_.erase(address);
  }
  /// From now on, frames for `name` go to `address`, as if `name` were a DNS record.
  void set_alias(const std::string& name, std::string address) { aliases_[name] = std::move(address); }

  /// The process at this address reads no frames for this long, as on an overloaded machine.
  void stall(const std::string& address, duration time) { stalled_until_[address] = executor_->now() + time; }

  /// Silently drops all frames between the two addresses.
  void cut(const std::string& left, const std::string& right) { cuts_.insert(std::minmax(left, right)); }
  void heal(const std::string& left, const std::string& right) { cuts_.erase(std::minmax(left, right)); }
  /// Silently drops the frames that `from` sends to `to`, until `heal_all`.
  void cut_one_way(const std::string& from, const std::string& to) { one_way_cuts_.emplace(from, to); }
  void heal_all() {
    cuts_.clear();
    one_way_cuts_.clear();
  }
  [[nodiscard]] bool is_cut(const std::string& left, const std::string& right) const {
    return cuts_.contains(std::minmax(left, right));
  }
  /// Breaks the connection between two live nodes and drops its frames in flight.
  void break_connection(const std::string& left, const std::string& right) {
    // The predicate also calls `release_bytes` for each frame that it erases.
    std::erase_if(flights_, [&](const auto& entry) {
      return !entry.second.deliver_to.empty() && entry.second.is_between(left, right) &&
             (release_bytes(entry.second), true);
    });
    report_connection_lost(left, right);
    report_connection_lost(right, left);
  }

  /// Delivers raw bytes to a node.
  void inject(const std::string& to, bytes frame, std::string_view authenticated_name = {}) {
    const auto listener = listeners_.find(to);
    if (listener != listeners_.end()) listener->second->receiver_->handle_frame(std::move(frame), authenticated_name);
  }

 private:
  class memory_transport final : public transport {
   public:
    memory_transport(memory_network& network, std::string address, std::string authenticated_name)
        : network_{network}, address_{std::move(address)}, authenticated_name_{std::move(authenticated_name)} {}
    ~memory_transport() override { stop(); }

    result<std::string> start(std::shared_ptr<transport_receiver> receiver) override {
      if (!network_.listeners_.emplace(address_, this).second) {
        return fail(errc::already_exists, "the address {} is already in use", address_);
      }
      receiver_ = std::move(receiver);
      return address_;
    }
    void stop() override {
      if (receiver_ == nullptr) return;
      network_.listeners_.erase(address_);
      receiver_ = nullptr;
    }
    send_outcome send(const std::string& address, channel channel, const shared_frame& frame) override {
      if (receiver_ == nullptr) return send_outcome::accepted;  // stopped: drop it silently
      if (in_flight_bytes(address, channel) + frame->size() > network_.in_flight_bytes_max) {
        return send_outcome::refused;
      }
      const auto alias = network_.aliases_.find(address);
      network_.transmit(*this, alias != network_.aliases_.end() ? alias->second : address, channel, frame);
      return send_outcome::accepted;
    }
    std::size_t in_flight_bytes(const std::string& address, channel channel) const override {
      const auto found = in_flight_->find({address, channel});
      return found == in_flight_->end() ? 0 : found->second;
    }
    void disconnect(const std::string& address) override {
      if (network_.on_disconnect) network_.on_disconnect(address_, address);
    }

   private:
    friend class memory_network;
    memory_network& network_;
    const std::string address_;
    const std::string authenticated_name_;
    std::shared_ptr<transport_receiver> receiver_;
    std::set<std::string> accepted_by_;
    std::shared_ptr<std::map<std::pair<std::string, channel>, std::size_t>> in_flight_{
        std::make_shared<std::map<std::pair<std::string, channel>, std::size_t>>()};
  };

  using line = std::tuple<std::string, std::string, channel>;
  using byte_counts = std::map<std::pair<std::string, channel>, std::size_t>;

  /// A frame on its way, or a report that a connection to `from` was accepted, lost or refused. A report has
  /// `on_arrival` set.
  struct flight {
    std::string from{};
    std::string deliver_to{};  // empty in a report
    std::string authenticated_name{};
    channel channel_id{};
    shared_frame frame{};
    std::shared_ptr<byte_counts> in_flight_bytes{};
    std::function<void()> on_arrival{};

    [[nodiscard]] bool is_between(const std::string& left, const std::string& right) const {
      return (from == left && deliver_to == right) || (from == right && deliver_to == left);
    }
  };

  class alarm final : public runnable {
   public:
    explicit alarm(memory_network& network) : network_{network} {}
    void run() noexcept override { network_.deliver_due(); }

   private:
    memory_network& network_;
  };

  [[nodiscard]] duration random_delay() {
    const auto span = static_cast<std::uint64_t>((link_faults.delay_max - link_faults.delay_min).count());
    return link_faults.delay_min + duration{static_cast<duration::rep>(random_.below(span + 1))};
  }

  void schedule(instant arrival_time, flight flight) {
    flights_.emplace(std::pair{arrival_time, ++flight_count_}, std::move(flight));
    if (!is_delivering_) executor_->wake_at(flights_.begin()->first.first, alarm_);
  }

  void transmit(memory_transport& from, const std::string& to, channel channel, const shared_frame& frame) {
    ++frames;
    sent_bytes += frame->size();
    if (on_send) on_send(from.address_, to, channel, *frame);
    if (drops && drops(channel, *frame)) return;
    if (is_cut(from.address_, to) || one_way_cuts_.contains({from.address_, to})) return;
    connections_.insert(std::minmax(from.address_, to));
    if (!listeners_.contains(to)) {
      if (known_hosts_.contains(to)) {
        // The host exists, but no process listens.
        schedule(executor_->now() + random_delay(), {.from = to, .on_arrival = [this, sender = from.address_, to] {
                                                       const auto listener = listeners_.find(sender);
                                                       if (listener != listeners_.end() && !is_cut(sender, to)) {
                                                         listener->second->receiver_->handle_connection_refused(to);
                                                       }
                                                     }});
      }
      return;
    }
    if (to != from.address_ && from.accepted_by_.insert(to).second) report_accepted(from.address_, to);
    const instant sent_at = occupy_line({from.address_, to, channel}, frame->size());
    const std::uint64_t copies = random_.chance(link_faults.lost_percent, 100)         ? 0
                                 : random_.chance(link_faults.duplicated_percent, 100) ? 2
                                                                                       : 1;
    for (std::uint64_t i = 0; i < copies; ++i) {
      instant due = std::max(sent_at, stalled_until_[to]) + random_delay();
      if (link_faults.in_order) {
        instant& last = last_due_[{from.address_, to, channel}];
        last = due = std::max(due, last);
      }
      (*from.in_flight_)[{to, channel}] += frame->size();
      schedule(due, {.from = from.address_,
                     .deliver_to = to,
                     .authenticated_name = from.authenticated_name_,
                     .channel_id = channel,
                     .frame = frame,
                     .in_flight_bytes = from.in_flight_});
    }
  }

  /// Returns when the frame's last byte has left.
  instant occupy_line(const line& used, std::size_t frame_bytes) {
    if (bytes_per_second == 0) return executor_->now();
    const auto nanoseconds = frame_bytes * std::uint64_t{duration::period::den} / bytes_per_second;
    instant& free_at = line_free_at_[used];
    return free_at = std::max(free_at, executor_->now()) + duration{static_cast<duration::rep>(nanoseconds)};
  }

  void report_accepted(const std::string& observer, const std::string& peer) {
    schedule(executor_->now(), {.from = peer, .on_arrival = [this, observer, peer] {
                                  const auto listener = listeners_.find(observer);
                                  if (listener != listeners_.end()) {
                                    listener->second->receiver_->handle_connection_accepted(peer);
                                  }
                                }});
  }

  /// Stops counting the frame against its sender's `in_flight_bytes_max`.
  static void release_bytes(const flight& flight) {
    if (flight.in_flight_bytes) {
      (*flight.in_flight_bytes)[{flight.deliver_to, flight.channel_id}] -= flight.frame->size();
    }
  }

  void report_connection_lost(const std::string& observer, const std::string& peer) {
    if (is_cut(observer, peer)) return;
    schedule(executor_->now() + random_delay(), {.from = peer, .on_arrival = [this, observer, peer] {
                                                   const auto listener = listeners_.find(observer);
                                                   if (listener != listeners_.end()) {
                                                     listener->second->receiver_->handle_connection_lost(peer);
                                                   }
                                                 }});
  }

  void deliver_due() {
    is_delivering_ = true;
    while (!flights_.empty() && flights_.begin()->first.first <= executor_->now()) {
      const flight flight = std::move(flights_.extract(flights_.begin()).mapped());
      release_bytes(flight);
      if (flight.on_arrival) {
        flight.on_arrival();
        continue;
      }
      const auto listener = listeners_.find(flight.deliver_to);
      if (listener != listeners_.end() && !is_cut(flight.from, flight.deliver_to)) {
        listener->second->receiver_->handle_guest_connection_frame(flight.from, *flight.frame,
                                                                   flight.authenticated_name);
      }
    }
    is_delivering_ = false;
    if (!flights_.empty()) executor_->wake_at(flights_.begin()->first.first, alarm_);
  }

  const std::shared_ptr<actor_executor> executor_;
  prng random_;
  const std::shared_ptr<alarm> alarm_;
  std::map<std::string, memory_transport*> listeners_;
  std::set<std::string> known_hosts_;
  std::map<std::string, std::string> aliases_;
  std::set<std::pair<std::string, std::string>> connections_;
  std::set<std::pair<std::string, std::string>> cuts_;
  std::set<std::pair<std::string, std::string>> one_way_cuts_;
  std::map<std::pair<instant, std::uint64_t>, flight> flights_;
  std::map<line, instant> last_due_;
  std::map<line, instant> line_free_at_;
  std::map<std::string, instant> stalled_until_;
  std::uint64_t flight_count_{0};
  bool is_delivering_{false};
};

}  // namespace muster::cluster::testing
