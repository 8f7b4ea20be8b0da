#include "bench/receptionist/remote_messages.hpp"

#include <chrono>
#include <future>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

#include "bench/receptionist/await_actor.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/repeated_asks.hpp"
#include "bench/receptionist/tcp_counters.hpp"
#include "muster/actor/coroutine.hpp"

namespace muster::bench {
namespace {

struct echo_request {
  static constexpr std::string_view message_name = "bench.echo";
  std::uint64_t number{0};                    ///< counts from 1 in each burst
  std::optional<actor_ref<work>> reply_to{};  ///< gets the number of messages since the last answer
};

struct payload_reply {
  std::vector<std::uint8_t> content;
};

struct payload_request {
  static constexpr std::string_view message_name = "bench.payload_request";
  using reply = payload_reply;
  std::vector<std::uint8_t> content;
};

constexpr std::string_view echo_key = "echo";
constexpr std::string_view payloads_key = "payloads";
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

struct payload_plan {
  using reply = std::int64_t;  ///< nanoseconds
  std::size_t count{0};
  std::size_t payload_bytes{0};
};

class payload_asker final : public actor_of<payload_plan> {
 public:
  explicit payload_asker(actor_ref<payload_request> target) : target_{std::move(target)} {}

  /// Each request takes over the buffer of the previous reply, so the benchmark itself copies nothing.
  awaitable<std::int64_t> receive(context& self, payload_plan plan) {
    std::vector<std::uint8_t> content(plan.payload_bytes, 'x');
    const auto start_ns = now_ns();
    for (std::size_t i = 0; i < plan.count; ++i) {
      auto answer = self.ask(target_, payload_request{std::exchange(content, {})}, std::chrono::seconds{30});
      co_await answer;
      if (!answer) throw std::runtime_error{answer.error().message};
      content = std::move(answer->content);
      if (content.size() != plan.payload_bytes) throw std::runtime_error{"a reply has the wrong size"};
    }
    co_return now_ns() - start_ns;
  }

 private:
  actor_ref<payload_request> target_;
};

}  // namespace

void register_echo_actor(muster_node& node) {
  const auto echo =
      node.system().spawn<echo_request>("echo", [count = std::uint64_t{0}](const echo_request& request) mutable {
        ++count;
        if (request.reply_to) request.reply_to->tell(work{std::exchange(count, 0)});
      });
  node.services().tell(receptionist::register_{service_key<echo_request>{echo_key}, echo});
  const auto mirror = node.system().spawn<payload_request>(
      "payloads", [](payload_request request) { return payload_reply{std::move(request.content)}; });
  node.services().tell(receptionist::register_{service_key<payload_request>{payloads_key}, mirror});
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

std::int64_t time_payload_asks(muster_node& node, std::size_t count, std::size_t payload_bytes) {
  const auto target = await_actor(node, service_key<payload_request>{payloads_key});
  const auto asker = node.system().spawn<payload_asker>("", target);
  const auto elapsed_ns = node.system().ask(asker, payload_plan{count, payload_bytes}, std::chrono::seconds{50}).get();
  node.system().stop(asker);
  if (!elapsed_ns) throw std::runtime_error{elapsed_ns.error().message};
  return *elapsed_ns;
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
