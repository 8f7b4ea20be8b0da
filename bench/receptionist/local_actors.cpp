#include "bench/receptionist/local_actors.hpp"

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "bench/receptionist/await_actor.hpp"
#include "bench/receptionist/local_cases.hpp"
#include "bench/receptionist/repeated_asks.hpp"

namespace muster::bench {
namespace {

class idle_actor final : public actor<work> {
 public:
  explicit idle_actor(countdown started) : started_{std::move(started)} {}
  void on_start(context&) override { started_.count(); }
  void receive(context&, work) override {}

 private:
  countdown started_;
};

struct local_request {
  static constexpr std::string_view message_name = "bench.local_request";
  std::uint64_t number{0};
  actor_ref<work> reply_to{};
};

class muster_library {
 public:
  using ref = actor_ref<work>;

  muster_library(muster_node& host, service_actors kind) : node_{host}, kind_{kind} {}

  static void tell(const ref& to, std::uint64_t value) { to.tell({value}); }
  ref spawn(auto handler) {
    return node_.system().spawn<work>("", [call = std::move(handler)](work message) mutable { call(message.number); });
  }
  ref spawn_service(const auto& handler) { return offer(spawn(handler)); }
  actor_ref<local_request> spawn_answerer() {
    return offer(node_.system().spawn<local_request>(
        "", [](const local_request& request) { request.reply_to.tell(work{request.number}); }));
  }

 private:
  template <typename Message>
  actor_ref<Message> offer(const actor_ref<Message>& service) {
    if (kind_ == service_actors::plain) return service;
    const service_key<Message> key{"local-" + std::to_string(service.address().incarnation.value())};
    node_.services().tell(receptionist::register_{key, service});
    return await_actor(node_, key);
  }

  muster_node& node_;
  const service_actors kind_;
};

std::int64_t time_actor_starts(actor_system& system, std::uint64_t count) {
  const countdown started{count};
  std::vector<actor_ref<work>> actors;
  actors.reserve(count);
  return time_until(started, [&] {
    for (std::uint64_t i = 0; i < count; ++i) actors.push_back(system.spawn<idle_actor>("", started));
  });
}

}  // namespace

std::int64_t run_local_case(muster_node& node, std::string_view name, std::uint64_t count, service_actors kind) {
  muster_library library{node, kind};
  if (name == "start-actors") return time_actor_starts(node.system(), count);
  if (name == "local-asks") return time_asks(node.system(), library.spawn_answerer(), count);
  if (name == "busy-sender") return latency_beside_busy_sender(library, count);
  throw std::runtime_error{"there is no case " + std::string{name}};
}

}  // namespace muster::bench
