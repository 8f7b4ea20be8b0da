#include "bench/receptionist/remote_messages.hpp"

#include <chrono>
#include <future>
#include <optional>
#include <stdexcept>
#include <utility>

#include "bench/receptionist/await_actor.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/repeated_asks.hpp"
#include "bench/receptionist/tcp_counters.hpp"

namespace muster::bench {
namespace {

struct echo_request {
  static constexpr std::string_view message_name = "bench.echo";
  std::uint64_t number{0};                    ///< counts from 1 in each burst
  std::optional<actor_ref<work>> reply_to{};  ///< gets the number of messages since the last answer
};

constexpr std::string_view echo_key = "echo";
constexpr std::string_view integers_key = "integers";

class burst_sender final : public actor<work> {
 public:
  burst_sender(actor_ref<echo_request> echo, burst_plan plan, std::shared_ptr<std::promise<void>> done)
      : echo_{std::move(echo)}, plan_{plan}, done_{std::move(done)} {}

  void on_start(context& self) override { send_bursts(self); }
  void receive(context& self, work answer) override {
    if (answer.number != plan_.messages_per_burst) return self.stop();
    if (++answered_ < plan_.bursts) return send_bursts(self);
    done_->set_value();
    self.stop();
  }

 private:
  void send_bursts(context& self) {
    for (; sent_ < plan_.bursts && sent_ - answered_ < plan_.unanswered_max; ++sent_) {
      for (std::uint64_t number = 1; number < plan_.messages_per_burst; ++number) echo_.tell({number});
      echo_.tell({plan_.messages_per_burst, self.self()});
    }
  }

  actor_ref<echo_request> echo_;
  burst_plan plan_;
  std::shared_ptr<std::promise<void>> done_;
  std::size_t sent_{0};
  std::size_t answered_{0};
};

}  // namespace

void register_echo_actor(muster_node& node) {
  const auto echo =
      node.system().spawn<echo_request>("echo", [count = std::uint64_t{0}](const echo_request& request) mutable {
        ++count;
        if (request.reply_to) request.reply_to->tell(work{std::exchange(count, 0)});
      });
  node.services().tell(receptionist::register_{service_key<echo_request>{echo_key}, echo});
  const auto sink = node.system().spawn<work>("integers", [](const work&) {});
  node.services().tell(receptionist::register_{service_key<work>{integers_key}, sink});
}

std::int64_t time_bursts(muster_node& node, const burst_plan& plan) {
  const auto echo = await_actor(node, service_key<echo_request>{echo_key});
  const auto done = std::make_shared<std::promise<void>>();
  const auto start_ns = now_ns();
  (void)node.system().spawn<burst_sender>("", echo, plan, done);
  if (done->get_future().wait_for(std::chrono::seconds{50}) != std::future_status::ready) {
    throw std::runtime_error{"a message was lost"};
  }
  return now_ns() - start_ns;
}

ask_totals time_remote_asks(muster_node& node, std::size_t count) {
  const auto echo = await_actor(node, service_key<echo_request>{echo_key});
  const auto segments_before = read_tcp_counters().segments;
  const auto elapsed_ns = time_asks(node.system(), echo, count);
  return {.elapsed_ns = elapsed_ns, .tcp_segments = read_tcp_counters().segments - segments_before};
}

std::int64_t count_bytes_of_integers(muster_node& node, std::size_t count) {
  constexpr std::size_t burst_size = 2'000;
  const auto echo = await_actor(node, service_key<echo_request>{echo_key});
  const auto sink = await_actor(node, service_key<work>{integers_key});
  const auto bytes_before = read_tcp_counters().bytes;
  for (std::size_t number = 1; number <= count; ++number) {
    if (const auto sent = sink.try_tell(work{number}); !sent) throw std::runtime_error{sent.error().message};
    // The ask follows the burst through the connection, so its answer shows that the burst has left.
    if (number % burst_size == 0 || number == count) (void)time_asks(node.system(), echo, /*count=*/1);
  }
  return read_tcp_counters().bytes - bytes_before;
}

}  // namespace muster::bench
