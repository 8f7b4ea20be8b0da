#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/net/transport_options.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/eventually.hpp"

namespace muster::net::testing {

using cluster::channel;

inline constexpr std::chrono::seconds wait_timeout{20};

inline instant steady_now() {
  return instant{std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch())};
}

using tests::eventually;

using made_transport = result<std::shared_ptr<counting_transport>>;
/// transport.test.cpp and trust.test.cpp are part of two test programs. One defines this function for Muster's own
/// transport, and the other for Ice's.
made_transport make_tested_transport(transport_options options, event_log& log);

/// Records the frames and failures that a transport reports, and lets a test wait for them.
class inbox final : public cluster::transport_receiver {
 public:
  struct received_frame {
    bytes frame;
    std::string name;
  };

  void handle_frame(bytes frame, std::string_view authenticated_name) override {
    update([&] { received_.push_back({std::move(frame), std::string{authenticated_name}}); });
  }
  void handle_connection_lost(std::string_view address) override {
    update([&] { lost_addresses_.emplace_back(address); });
  }
  void handle_connection_refused(std::string_view address) override {
    update([&] { refused_addresses_.emplace_back(address); });
  }
  [[nodiscard]] bool wants_pause_after(byte_view) const override { return wants_pauses; }

  std::atomic<bool> wants_pauses{false};

  [[nodiscard]] bool wait_for_frames(std::size_t count) const {
    return wait([&] { return received_.size() >= count; });
  }
  [[nodiscard]] bool wait_for_loss(const std::string& address) const {
    return wait([&] { return std::ranges::find(lost_addresses_, address) != lost_addresses_.end(); });
  }
  [[nodiscard]] bool wait_for_refusal(const std::string& address) const {
    return wait([&] { return std::ranges::find(refused_addresses_, address) != refused_addresses_.end(); });
  }
  [[nodiscard]] std::vector<received_frame> received() const {
    const std::lock_guard lock{mutex_};
    return received_;
  }
  [[nodiscard]] std::size_t refusals() const {
    const std::lock_guard lock{mutex_};
    return refused_addresses_.size();
  }
  [[nodiscard]] std::size_t losses() const {
    const std::lock_guard lock{mutex_};
    return lost_addresses_.size();
  }

 private:
  template <typename Change>
  void update(const Change& change) {
    const std::lock_guard lock{mutex_};
    change();
    changed_.notify_all();
  }
  template <typename Condition>
  bool wait(const Condition& condition) const {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, wait_timeout, condition);
  }

  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::vector<received_frame> received_;
  std::vector<std::string> lost_addresses_;
  std::vector<std::string> refused_addresses_;
};

/// A listening transport with its inbox and log.
struct test_node {
  explicit test_node(transport_options settings = {},
                     const std::function<made_transport(transport_options, event_log&)>& make = make_tested_transport) {
    if (!settings.now) settings.now = steady_now;
    auto created = make(std::move(settings), log);
    if (!created) {
      ADD_FAILURE() << created.error().message;
      return;
    }
    transport = *std::move(created);
    auto started = transport->start(receiver);
    EXPECT_TRUE(started) << (started ? "" : started.error().message);
    if (started) address = *started;
  }

  cluster::send_outcome send(const std::string& to, const std::string& text, channel kind = channel::gossip) const {
    return transport->send(to, kind, frame_of(text));
  }
  [[nodiscard]] std::string port() const { return address.substr(address.rfind(' ') + 1); }
  static cluster::shared_frame frame_of(const std::string& text) {
    return std::make_shared<const bytes>(text.begin(), text.end());
  }

  tests::event_recorder log;
  std::shared_ptr<inbox> receiver = std::make_shared<inbox>();
  std::shared_ptr<counting_transport> transport;
  std::string address;
};

inline std::string text_of(const inbox::received_frame& frame) { return {frame.frame.begin(), frame.frame.end()}; }

/// A plain TCP server that never reads. It accepts or closes a connection only when the test calls `accept` or
/// `hang_up`.
class raw_peer {
 public:
  raw_peer() : listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    sockaddr_in socket_address{};
    socket_address.sin_family = AF_INET;
    socket_address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof socket_address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&socket_address), size), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);  // a backlog of 8 connections
    EXPECT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&socket_address), &size), 0);
    address_ = fmt::format("tcp -h 127.0.0.1 -p {}", ntohs(socket_address.sin_port));
  }
  raw_peer(const raw_peer&) = delete;
  raw_peer& operator=(const raw_peer&) = delete;
  ~raw_peer() {
    hang_up();
    stop_listening();
  }

  [[nodiscard]] const std::string& address() const noexcept { return address_; }

  /// Accepts a connection and sends Ice's opening message.
  void accept() {
    hang_up();
    connection_ = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    ASSERT_GE(connection_, 0);
    // The bytes of Ice's "validate connection" message: the magic "IceP", protocol 1.0, encoding 1.0, message type 3,
    // no compression, and the message size 14.
    static constexpr std::array<std::uint8_t, 14> hello{'I', 'c', 'e', 'P', 1, 0, 1, 0, 3, 0, 14, 0, 0, 0};
    ASSERT_EQ(::send(connection_, hello.data(), hello.size(), 0), 14);
  }
  /// Closes the socket abruptly, as a dying process does.
  void hang_up() {
    if (connection_ >= 0) ::close(std::exchange(connection_, -1));
  }
  void stop_listening() {
    if (listener_ >= 0) ::close(std::exchange(listener_, -1));
  }

 private:
  int listener_{-1};
  int connection_{-1};
  std::string address_;
};

}  // namespace muster::net::testing
