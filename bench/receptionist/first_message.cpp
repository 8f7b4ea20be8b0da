#include "bench/receptionist/first_message.hpp"

#include <chrono>
#include <stdexcept>
#include <string_view>
#include <vector>

#include "bench/receptionist/await_actor.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/report.hpp"

namespace muster::bench {
namespace {

struct arrival {
  static constexpr std::string_view message_name = "bench.arrival";
  std::int64_t time_ns{0};
};
struct clock_request {
  static constexpr std::string_view message_name = "bench.clock_request";
  actor_ref<arrival> reply_to;
};

constexpr std::string_view clock_key = "clock";

}  // namespace

void register_clock_actor(muster_node& node) {
  const auto clock = node.system().spawn<clock_request>(
      "clock", [](const clock_request& request) { request.reply_to.tell(arrival{now_ns()}); });
  node.services().tell(receptionist::register_{service_key<clock_request>{clock_key}, clock});
}

message_times time_messages(muster_node& node) {
  constexpr int messages = 101;
  const auto clock = await_actor(node, service_key<clock_request>{clock_key});
  const auto make_request = [](const actor_ref<arrival>& reply_to) { return clock_request{reply_to}; };
  std::vector<double> one_way;
  std::vector<double> round_trip;
  for (int i = 0; i < messages; ++i) {
    const auto start_ns = now_ns();
    const auto answer = node.system().ask<arrival>(clock, make_request, std::chrono::seconds{30}).get();
    if (!answer) throw std::runtime_error{answer.error().message};
    round_trip.push_back(static_cast<double>(now_ns() - start_ns));
    one_way.push_back(static_cast<double>(answer->time_ns - start_ns));
  }
  const auto median_of_later = [](const std::vector<double>& samples) {
    return static_cast<std::int64_t>(median({samples.begin() + 1, samples.end()}));
  };
  return {static_cast<std::int64_t>(one_way.front()), median_of_later(one_way), median_of_later(round_trip)};
}

}  // namespace muster::bench
