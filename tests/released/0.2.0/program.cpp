// A program written against release 0.2.0. It uses each name that this release added to the reference, and includes no
// standard header of its own. It links muster::actors, muster::arbiter and muster::testing, and so needs no Ice. Never
// edit it: if it fails, the library has broken its promise.

#include "muster/actor/coroutine.hpp"
#include "muster/actor/room.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/base/service_instance.hpp"
#include "muster/config/arbiter_options.hpp"
#include "muster/discovery/discovery.hpp"
#include "muster/muster.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/routing/topic.hpp"
#include "muster/testing/simulated_cluster.hpp"

#ifdef ICE_INT_VERSION
#error "the headers of muster::actors include Ice"
#endif

namespace receptionist = muster::receptionist;
using namespace std::chrono_literals;

struct quote {
  std::string article;
  muster::actor_ref<int> reply_to{};
};

struct order {
  std::vector<std::string> articles;
  muster::actor_ref<int> reply_to{};
};

struct where {
  static constexpr std::string_view message_name = "shop.where";
  muster::actor_ref<std::string> reply_to{};
};

namespace {

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

int with_tax(int cents, int percent) { return cents + cents * percent / 100; }

void answer_quote(const quote& asked) { asked.reply_to.tell(static_cast<int>(asked.article.size()) * 100); }

class checkout : public muster::actor<order> {
 public:
  explicit checkout(muster::actor_ref<quote> prices) : prices_{std::move(prices)} {}

  void on_start(context& self) override {
    auto pause = self.sleep(1ms);
    co_await pause;
    auto postage = self.ask<int>(
        prices_,
        [](auto reply_to) {
          return quote{"p", reply_to};
        },
        60s);
    co_await postage;
    postage_ = *postage;
  }

  void receive(context& self, order message) override {
    auto net = sum(self, message.articles);
    co_await net;
    if (!net) {
      message.reply_to.tell(net.error().code == muster::errc::invalid_argument ? 0 : -1);
      co_return;
    }
    auto gross = self.run_blocking(with_tax, *net, 10);
    co_await gross;
    message.reply_to.tell(*gross + postage_);
  }

 private:
  muster::awaitable<int> sum(context& self, std::vector<std::string> articles) {
    if (articles.empty()) co_return muster::fail(muster::errc::invalid_argument, "the order is empty");
    std::vector<muster::awaitable<int>> answers;
    for (const std::string& article : articles) answers.push_back(self.ask(prices_, quote{article}, 60s));
    int cents = 0;
    for (auto& answer : answers) {
      co_await answer;
      cents += *answer;
    }
    co_return cents;
  }

  muster::actor_ref<quote> prices_;
  int postage_{0};
};

struct office : muster::actor<where> {
  office() = default;
  explicit office(const std::string& /*key*/) {}
  void receive(context& self, where request) override { request.reply_to.tell(self.self().address().node.name); }
};

void use_coroutines(muster::actor_system& system) {
  const auto prices = system.spawn<quote>("prices", answer_quote);
  const auto till = system.spawn<checkout>(muster::spawn_options{.name = "till", .coroutines_max = 100}, prices);
  expect(system.ask(till, order{{"tea", "biscuit"}}, 60s).get().value() == 1200);
  expect(system.ask(till, order{}, 60s).get().value() == 0);

  const auto agent = system.spawn<quote>("", [prices](auto& self, quote asked) -> void {
    auto price = self.ask(prices, quote{asked.article}, 60s);
    co_await price;
    asked.reply_to.tell(*price + 1);
  });
  expect(system.ask(agent, quote{"tea"}, 60s).get().value() == 301);
}

void use_back_pressure(muster::actor_system& system, const receptionist::handle& keys) {
  std::promise<void> gate;
  const auto slow = system.spawn<int>(muster::spawn_options{.mailbox = {.capacity = 1}},
                                      [opened = gate.get_future().share()](int /*number*/) { opened.wait(); });
  expect(slow.has_room() && slow.try_tell(1).has_value());
  // The actor takes at most one message before the gate opens, so one of these fills its mailbox.
  while (muster::wait_for_room(system, slow, 10ms)) slow.tell(2);

  std::promise<bool> has_room;
  const auto sender = system.spawn<int>("", [&](auto& self, int /*number*/) {
    muster::when_room(self, slow, 60s, [&](muster::result<void> room) { has_room.set_value(room.has_value()); });
  });
  sender.tell(0);
  gate.set_value();
  expect(has_room.get_future().get());

  std::promise<std::string> heard;
  const muster::topic<std::string> offers{keys, "offers"};
  const auto listener = system.spawn<std::string>("", [&](const std::string& offer) { heard.set_value(offer); });
  expect(offers.subscribe(listener).has_value());
  while (offers.node_count() == 0) std::this_thread::yield();
  expect(muster::wait_for_room(system, offers, 60s).has_value() && offers.try_publish("tea").value() == 1);
  expect(heard.get_future().get() == "tea");
}

// No replica has joined this cluster, so no listing comes.
void use_discovery(muster::actor_system& system, const receptionist::handle& keys) {
  const muster::discovery::handle services = muster::discovery::start(system, keys);
  const auto pool = system.spawn<muster::discovery::service_listing>(
      "pool", [](const muster::discovery::service_listing& now) { expect(now.name.empty() && now.instances.empty()); });
  services.offer(pool, {.name = "web", .port = 8080, .tags = {"v2"}});
  const muster::service_instance mail{
      .name = "mail", .port = 25, .address = "127.0.0.1", .id = "mail-1", .tags = {"v1"}, .meta = {{"zone", "a"}}};
  expect(services.try_offer(pool, mail).has_value());
  expect(services.try_offer(pool, {}).error().code == muster::errc::invalid_argument);
  services.subscribe("postgres", pool);
  services.unsubscribe("postgres", pool);
  services.withdraw(pool, "web");
}

// The join fails at the missing file, which only the linked arbiter opens. So nothing connects to the endpoint.
void use_arbiter_options(muster::actor_system& system) {
  const muster::arbiter::options etcd{.kind = "etcd",
                                      .endpoints = {"https://127.0.0.1:2379"},
                                      .key = "shop",
                                      .kubernetes_namespace = "",
                                      .ca_file = "/nonexistent/ca.pem",
                                      .cert_file = "",
                                      .key_file = "",
                                      .user = "",
                                      .password_file = "",
                                      .token_file = "",
                                      .timeout = 2s};
  const auto node = muster::cluster::try_join(system, {.name = "anna", .arbiter = etcd, .arbiter_lease = 10s});
  expect(!node && node.error().message.find(etcd.ca_file) != std::string::npos);
}

void use_test_system() {
  muster::testing::test_system env{"test", 7};
  muster::testing::probe<int> answers{env.system};
  const auto till = env.system.spawn<checkout>("till", env.system.spawn<quote>("prices", answer_quote));
  till.tell({{"tea"}, answers.ref()});
  env.run();
  expect(answers.messages().empty());
  env.advance(5s);
  expect(answers.messages() == std::vector{430});
}

void use_simulated_cluster() {
  std::map<std::string, muster::actor_ref<where>> offices;
  std::map<std::string, muster::actor_ref<where>> carts;
  const auto program = [&](muster::testing::simulated_node& node) {
    const auto keys = receptionist::start(node.system, node.cluster);
    const muster::cluster::singleton handle{node.system, node.cluster, keys, muster::service_key<where>{"office"}};
    handle.host<office>();
    offices[node.name] = handle.ref();
    const muster::entities<where> all_carts{node.system, node.cluster, "cart"};
    all_carts.host<office>();
    carts[node.name] = all_carts.ref("4711");
  };
  muster::testing::simulation_options options{.seed = 3};
  options.nodes.membership.keep_majority = true;
  muster::testing::simulated_cluster nodes{{"anna", "bert", "carl"}, program, options};
  const auto office_of = [&](const std::string& name) { return nodes.ask(name, offices[name], where{}, 60s); };

  nodes.advance(60s);
  expect(office_of("carl") == "anna" && nodes.ask("bert", carts["bert"], where{}, 60s).has_value());
  nodes.partition({"anna"});
  nodes.advance(60s);
  expect(office_of("carl") == "bert");
  nodes.heal();
  nodes.restart("anna");
  nodes.add("dora");
  expect(nodes.run_until([&] { return nodes["dora"].cluster->members()->members.size() == 4; }, 60s));
  nodes.pause("dora", 100ms);
  nodes.network().link_faults = {.lost_percent = 1};
  nodes.advance(60s);
  nodes.network().link_faults = {};
  nodes.kill("bert");
  nodes.advance(60s);
  expect(office_of("dora") == "carl" && nodes["carl"].log.values("actor_failed", "actor").empty());
  nodes["dora"].system.begin_shutdown();
}

}  // namespace

int main() {
  muster::actor_system system{"shop", {.runs_on = *muster::os::actor_pool::make({.threads = 2})}};
  use_arbiter_options(system);
  const auto node = muster::cluster::join(system, {.name = "anna", .listen = "127.0.0.1:0", .rejoin = true});
  const auto keys = receptionist::start(system, node);
  use_coroutines(system);
  use_back_pressure(system, keys);
  use_discovery(system, keys);
  expect(node->metrics().find("muster_cluster_members") != std::string::npos && !node->members()->will_rejoin);
  expect(system.shutdown(60s).has_value());
  use_test_system();
  use_simulated_cluster();
  fmt::print("done\n");
}
