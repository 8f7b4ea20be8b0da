// A program written against release 0.3.0. It uses what this release added to the library, and includes no standard
// header of its own. It links muster::actors and muster::testing, and so needs no Ice. Never edit it: if it fails, the
// library has broken its promise.

#include "muster/discovery/discovery.hpp"
#include "muster/muster.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/runtime/node.hpp"
#include "muster/testing/simulated_cluster.hpp"

#ifdef ICE_INT_VERSION
#error "the headers of muster::actors include Ice"
#endif

using namespace std::chrono_literals;

struct quote {
  static constexpr std::string_view message_name = "shop.quote";
  using reply = int;
  std::string article;
};

struct order {
  static constexpr std::string_view message_name = "shop.order";
  using reply = int;
  std::string article;
  int count{0};
};

struct deposit {
  static constexpr std::string_view message_name = "shop.deposit";
  int cents{0};
};

struct withdraw {
  static constexpr std::string_view message_name = "shop.withdraw";
  using reply = int;
  int cents{0};
};

struct reset {
  static constexpr std::string_view message_name = "shop.reset";
  using reply = void;
  int cents{0};
};

namespace {

const muster::cluster_key<quote> prices{"prices"};
const muster::cluster_key<order> orders{"orders"};
const muster::cluster_key<withdraw> withdrawals{"withdrawals"};
const muster::cluster_key<reset> resets{"resets"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

int price_of(const quote& asked) {
  if (asked.article.empty()) throw std::invalid_argument{"no article"};
  return static_cast<int>(asked.article.size()) * 100;
}

class account : public muster::actor_of<deposit, withdraw, reset> {
 public:
  explicit account(int cents) : opening_cents_{cents} {}

  void on_start(context& /*self*/) override { balance_ = opening_cents_; }
  void on_stop(context& /*self*/) override { balance_ = 0; }

  void receive(deposit paid) { balance_ += paid.cents; }
  muster::result<int> receive(withdraw wanted) {
    if (wanted.cents > balance_) return muster::fail(muster::errc::conflict, "there are only {} cents", balance_);
    return balance_ -= wanted.cents;
  }
  void receive(context& /*self*/, reset wanted) { balance_ = wanted.cents; }

 private:
  int opening_cents_;
  int balance_{0};
};

void use_services(const muster::node& shop, const muster::node& client) {
  auto early = client.service(prices).ask(quote{"tea"}, 60s);  // it waits for the offer
  const muster::actor_ref<quote> offered = shop.offer(prices, [](const quote& asked) { return price_of(asked); });
  expect(early.get().value() == 300 && shop.system().ask(offered, quote{"tea"}, 60s).get().value() == 300);
  expect(!client.service(prices).ask(quote{""}, 60s).get());
  expect(client.service(prices).ask(quote{"rum"}).get().value() == 300);

  client.offer(orders, {.coroutines_max = 100}, [&client](auto& self, order wanted) -> muster::awaitable<int> {
    auto price = self.ask(client.service(prices), quote{wanted.article}, 60s);
    co_await price;
    if (!price) co_return muster::fail(price.error());
    const int cents = *price;
    co_return cents* wanted.count;
  });
  expect(shop.service(orders).ask(order{"tea", 2}, 60s).get().value() == 600);

  const auto nobody = client.service(muster::cluster_key<quote>{"nobody"}).ask(quote{"tea"}, 10ms).get();
  expect(nobody.error().code == muster::errc::unavailable);
}

void use_actor_of(const muster::node& shop, const muster::node& client) {
  const auto savings = shop.spawn<account>("savings", 20);
  savings.tell(deposit{80});
  expect(shop.system().ask(savings, withdraw{70}, 60s).get().value() == 30);

  shop.offer(withdrawals, savings);
  shop.offer(resets, savings);
  const auto refusal = client.service(withdrawals).ask(withdraw{70}, 60s).get().error();
  expect(refusal.code == muster::errc::conflict && refusal.message == "there are only 30 cents");
  expect(client.service(resets).ask(reset{500}, 60s).get().has_value());

  const muster::path_router<withdraw> accounts{client.system(), client.cluster(),
                                               muster::well_known_path<withdraw>{"/user/savings"}};
  expect(accounts.ask(withdraw{70}, 60s).get().value() == 430);
}

// No replica has joined this cluster, so no listing comes.
void use_wake(const muster::node& client) {
  const auto services = muster::discovery::start(client.system(), client.receptionist());
  const auto pool = client.spawn<muster::discovery::service_listing>(
      "pool", [](const muster::discovery::service_listing& now) { expect(now.instances.empty()); });
  services.wake("postgres", pool);
  services.unsubscribe("postgres", pool);
}

void use_nodes() {
  const char* const words[] = {"shop", "--name", "anna", "--listen", "127.0.0.1:0", "stock.db"};
  muster::node shop{6, words};
  expect(shop.name() == "anna" && shop.arguments() == std::vector<std::string>{"stock.db"});
  muster::node client{{.name = "bert", .seeds = {shop.address()}}};
  use_services(shop, client);
  use_actor_of(shop, client);
  use_wake(client);
  client.stop();
  expect(client.run() == 0);

  muster::node other{1, words, {.name = "carl", .cluster = "other"}};
  expect(other.name() == "carl");
}

void use_service_host() {
  std::optional<int> price;
  const auto program = [&](muster::testing::simulated_node& node) {
    const muster::service_host host{node.system, node.cluster};
    if (node.name == "anna") {
      host.offer(prices, [](const quote& asked) { return price_of(asked); });
      return;
    }
    const auto buyer = host.spawn<std::string>("buyer", [&price, host](auto& self, std::string article) -> void {
      auto answer = self.ask(host.service(prices), quote{article}, 60s);
      co_await answer;
      price = *answer;
    });
    buyer.tell("biscuit");
  };
  muster::testing::simulated_cluster nodes{{"anna", "bert"}, program};
  expect(nodes.run_until([&] { return price.has_value(); }, 60s) && price == 700);
}

}  // namespace

int main() {
  use_nodes();
  use_service_host();
  expect(muster::to_string(muster::dead_letter_reason::may_have_arrived) == "may_have_arrived");
  fmt::print("done\n");
}
