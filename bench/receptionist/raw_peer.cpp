#include "bench/receptionist/raw_peer.hpp"

#include <condition_variable>
#include <cstdint>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "bench/receptionist/followed_keys.hpp"
#include "muster/base/event.hpp"
#include "muster/net/socket_transport.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"

namespace muster::bench {

namespace {

// The frame size for one registration with a key of 16 characters.
constexpr std::size_t frame_bytes = 90;

class frame_counter final : public cluster::transport_receiver {
 public:
  void handle_frame(bytes, std::string_view) override {
    const auto time = now_ns();
    {
      const std::lock_guard lock{mutex_};
      ++count_;
      last_arrival_ns_ = time;
    }
    changed_.notify_all();
  }
  void handle_connection_lost(std::string_view) override {}
  void handle_connection_refused(std::string_view) override {}

  [[nodiscard]] std::int64_t await(std::uint64_t count) {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [&] { return count_ >= count; });
    return last_arrival_ns_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t count_{0};
  std::int64_t last_arrival_ns_{0};
};

class silent_log final : public event_log {
 public:
  [[nodiscard]] bool wants(severity) const noexcept override { return false; }
  void write(const event&) override {}
};

}  // namespace

int serve_as_raw_peer() {
  silent_log log;
  const auto pool = os::actor_pool::make({}).value();
  const auto transport = net::make_socket_transport({.now = os::now}, log, pool->poller().value()).value();
  const auto counter = std::make_shared<frame_counter>();
  const auto address = transport->start(counter).value();
  const auto frame = std::make_shared<const bytes>(frame_bytes);
  std::string line;
  while (std::getline(std::cin, line)) {
    if (line == "address") {
      std::cout << "ok " << address << std::endl;
    } else if (line.starts_with("send ")) {
      const auto to = line.substr(5);
      const auto time = now_ns();
      const bool is_sent = transport->send(to, cluster::channel::gossip, frame) == cluster::send_outcome::accepted;
      std::cout << (is_sent ? fmt::format("ok {}", time) : "error refused") << std::endl;
    } else if (line.starts_with("await ")) {
      std::cout << fmt::format("ok {}", counter->await(std::stoull(line.substr(6)))) << std::endl;
    } else {
      std::cout << "error there is no such command" << std::endl;
    }
  }
  transport->stop();
  return 0;
}

}  // namespace muster::bench
