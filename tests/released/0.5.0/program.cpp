// A program written against release 0.5.0. It uses what this release added to the library, and includes no standard
// header of its own. It links muster::actors and muster::client, and needs an agent at MUSTER_ADDR. Its argument is a
// free address for `cluster.http`. Never edit it: if it fails, the library has broken its promise.

#include "muster/client/agent.hpp"
#include "muster/client/discovery.hpp"
#include "muster/muster.hpp"

using namespace std::chrono_literals;

// The answer is the header `traceparent` of the handler, or "none".
struct which_trace {
  static constexpr std::string_view message_name = "shop.which_trace";
  using reply = std::string;
};

namespace {

constexpr auto patience = 60s;
constexpr std::string_view traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
const muster::cluster_key<which_trace> tracers{"tracers"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

void wait_until(const std::function<bool()>& holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    expect(std::chrono::steady_clock::now() < deadline, line);
    std::this_thread::sleep_for(10ms);  // tidy: allow, because it polls a condition
  }
}

void use_client() {
  const muster::client::agent_options options{
      .address = std::getenv("MUSTER_ADDR"), .token = "", .ca_file = "", .log = nullptr};
  const muster::client::agent agent{options};
  std::atomic<std::size_t> count{0};
  const muster::client::agent::callback on_change = [&](const muster::client::service_view& view) {
    count = view.instances.size();
  };
  const muster::client::service_watch watch = agent.follow("web", on_change);
  const std::shared_ptr<const muster::client::service_view> first = watch.await_answer(patience);
  expect(!first->is_stale && first->instances.empty());

  const muster::service_instance web{
      .name = "web", .port = 8080, .address = "127.0.0.1", .id = "web-1", .tags = {"v2"}, .meta = {{"zone", "a"}}};
  muster::client::registration listed = agent.offer(web, 1min);
  expect(listed.status(patience).has_value() && listed.status().has_value());
  wait_until([&] { return count == 1; });
  expect(watch.lookup()->instances == std::vector{web});

  const auto all = agent.follow("web", {}, muster::client::follow_options{.wakes = true, .includes_failing = true});
  expect(*all.await_answer(patience) == *watch.lookup());
  listed = {};
  wait_until([&] { return count == 0; });

  try {
    listed = agent.offer(web, 1ms);
    expect(false);
  } catch (const muster::refused& refusal) {
    expect(refusal.cause().code == muster::errc::invalid_argument);
  }
}

void use_client_from_actors() {
  using listing = muster::discovery::service_listing;
  std::atomic<std::size_t> count{0};
  const muster::node node;
  const muster::discovery::handle services = muster::discovery::start(node.system(), muster::client::agent{});
  const auto owner = node.spawn<listing>("owner", [](const listing&) {});
  services.offer(owner, {.name = "mail", .port = 25});
  services.wake("mail", owner);
  services.subscribe("mail", node.spawn<listing>("counter", [&](const listing& now) { count = now.instances.size(); }));
  wait_until([&] { return count == 1; });
  node.system().stop(owner);
  wait_until([&] { return count == 0; });
}

muster::trace_context parse_context() {
  expect(muster::trace_context::parse("nonsense").error().code == muster::errc::invalid_argument);
  const muster::trace_context context{
      .trace_id = {0x4bf92f3577b34da6, 0xa3ce929d0e0e4736}, .span_id = 0xf067aa0ba902b7, .flags = 1, .state = "shop=1"};
  expect(muster::trace_context::parse(traceparent, "shop=1").value() == context);
  expect(context.traceparent() == traceparent && context.state.size() <= muster::trace_context::state_bytes_max);
  return context;
}

// The two nodes find each other through the agent.
void use_traces_across_nodes(const std::string& http_address) {
  const muster::trace_context context = parse_context();
  std::atomic<int> spans{0};
  const auto on_start = [](muster::handler_span& span) {
    span.context.span_id = 7;
    span.data = std::make_shared<int>(42);
  };
  const auto on_end = [&](const muster::handler_span& span) {
    if (span.key != "tracers") return;
    expect(span.parent_span_id == context.span_id && span.context.state == context.state);
    expect(!span.actor.empty() && span.message == which_trace::message_name);
    expect(span.wait_time >= 0s && span.handler_time >= 0s && *std::static_pointer_cast<int>(span.data) == 42);
    expect(span.outcome == muster::request_outcome::handled);
    ++spans;
  };
  const muster::node shop{{.name = "anna", .properties = {{"cluster.slow-turn", "1h"}}, .http = http_address},
                          {.hooks = muster::trace_hooks{.on_start = on_start, .on_end = on_end}}};
  shop.offer(tracers, {.sheds = muster::shedding::never}, [](const which_trace&) {
    const std::optional<muster::trace_context> current = muster::current_trace();
    return current ? current->traceparent() : "none";
  });
  const auto seed = muster::client::agent{}.offer({.name = "shop", .port = shop.port(), .address = "127.0.0.1"});
  const muster::node client{{.name = "bert", .seeds = {"service:shop"}}};
  const auto ask = [&] { return client.service(tracers).ask(which_trace{}, patience).get().value(); };
  expect(ask() == "none");

  const muster::trace_scope traced{context};
  expect(muster::current_trace() == context);
  expect(ask() == "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000007-01");
  wait_until([&] { return spans == 1; });
  const muster::trace_scope untraced{std::nullopt};
  expect(ask() == "none");
}

void use_settings() {
  muster::actor_system_options system;
  system.hooks = muster::trace_hooks{};
  muster::os::actor_pool::options pool;
  pool.slow_turn = 200ms;
  muster::spawn_options actor;
  expect(actor.sheds == muster::shedding::early);
  actor.sheds = muster::shedding::expired;

  using enum muster::request_outcome;
  std::string names;
  for (const auto outcome : {handled, late, error, exception, cancelled, expired, overloaded, mailbox_full, stopped}) {
    names += fmt::format("{} ", muster::to_string(outcome));
  }
  expect(names == "handled late error exception cancelled expired overloaded mailbox_full stopped ");
}

}  // namespace

int main(int argc, char** argv) {
  expect(argc == 2);
  use_client();
  use_client_from_actors();
  use_traces_across_nodes(argv[1]);
  use_settings();
  fmt::print("done\n");
}
