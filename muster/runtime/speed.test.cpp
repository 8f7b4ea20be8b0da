#include <algorithm>
#include <atomic>
#include <cstdio>
#include <semaphore>

#include "muster/net/socket_transport.hpp"
#include "muster/os/clock.hpp"
#include "muster/runtime/programs.test.hpp"

namespace muster::cluster::testing {
namespace {

struct product {
  static constexpr std::string_view message_name = "test.product";
  std::string name;
};

const service_key<product> product_key{"products"};

double median_us(std::vector<duration>& latencies) {
  const auto middle = latencies.begin() + static_cast<std::ptrdiff_t>(latencies.size() / 2);
  std::ranges::nth_element(latencies, middle);
  return std::chrono::duration<double, std::micro>{*middle}.count();
}

/// Sends each frame to `forward_to`. If `forward_to` is empty, records and signals the frame's arrival instead.
class echo final : public transport_receiver {
 public:
  void handle_frame(bytes frame, std::string_view) override {
    if (forward_to.empty()) {
      arrival_time = os::now();
      arrival_signal.release();
    } else {
      (void)own_transport->send(forward_to, channel::gossip, std::make_shared<const bytes>(std::move(frame)));
    }
  }
  void handle_connection_lost(std::string_view) override {}
  void handle_connection_refused(std::string_view) override {}

  std::shared_ptr<transport> own_transport;
  std::string forward_to;
  std::atomic<instant> arrival_time{};
  std::binary_semaphore arrival_signal{0};
};

/// The one-way latency between two transports: half a round trip.
double one_way_us() {
  tests::event_recorder log;
  const auto sender = std::make_shared<echo>();
  const auto reflector = std::make_shared<echo>();
  std::string peer_address;  // first the sender's address, then the reflector's
  for (const auto& side : {sender, reflector}) {
    side->own_transport = *net::make_socket_transport({.now = os::now}, log, /*poller=*/nullptr);
    const auto address = side->own_transport->start(side);
    if (side == sender) {
      peer_address = *address;
    } else {
      sender->forward_to = {};
      reflector->forward_to = peer_address;
      peer_address = *address;
    }
  }
  const auto frame = std::make_shared<const bytes>(100);  // 100 bytes
  std::vector<duration> latencies;
  for (int i = 0; i < 3000; ++i) {
    const instant start_time = os::now();
    (void)sender->own_transport->send(peer_address, channel::gossip, frame);
    sender->arrival_signal.acquire();
    latencies.push_back((sender->arrival_time.load() - start_time) / 2);
  }
  for (const auto& side : {sender, reflector}) {
    side->own_transport->stop();
    side->own_transport = nullptr;
  }
  return median_us(latencies);
}

/// The median time from a registration on one node until a subscriber on another node gets the listing.
double register_to_listing_us() {
  std::atomic<instant> arrival_time{};
  // Counting the listings would not do: a node that has just joined sends one more when its listing becomes complete.
  std::atomic<bool> is_listed{false};
  program a{"a"};
  program b{"b", {.seeds = {a.node->address()}}};
  EXPECT_TRUE(are_one_cluster(a, b));
  const auto subscriber = b.system->spawn<listing<product>>("", [&](const listing<product>& update) {
    arrival_time = os::now();
    is_listed = !update.refs.empty();
    is_listed.notify_one();
  });
  b.services->tell(receptionist::subscribe{product_key, subscriber});
  const auto service = a.system->spawn<product>("", [](const product&) {});
  std::vector<duration> latencies;
  for (int i = 0; i < 2000; ++i) {
    const instant start_time = os::now();
    a.services->tell(receptionist::register_{product_key, service});
    is_listed.wait(false);
    latencies.push_back(arrival_time.load() - start_time);
    a.services->tell(receptionist::deregister{product_key, service});
    is_listed.wait(true);
  }
  return median_us(latencies);
}

// Checks only that a registration waits for no timer. `./dev bench` measures the latency.
TEST(speed, a_registration_is_in_the_listing_of_another_node_without_waiting_for_any_interval) {
  const double transport_us = one_way_us();
  const double listing_us = register_to_listing_us();
  std::printf("transport latency: %.1f us; registration to remote listing: %.1f us (p50); ratio %.2f\n", transport_us,
              listing_us, listing_us / transport_us);
  RecordProperty("one_way_us", std::to_string(transport_us));
  RecordProperty("register_to_listing_us", std::to_string(listing_us));
  EXPECT_LT(listing_us, 20'000.0);
}

}  // namespace
}  // namespace muster::cluster::testing
