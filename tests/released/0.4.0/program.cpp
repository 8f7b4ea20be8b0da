// A program written against release 0.4.0. It uses what this release added to the library, and includes no standard
// header of its own. It links muster::actors. Never edit it: if it fails, the library has broken its promise.

#include "muster/muster.hpp"

using namespace std::chrono_literals;

struct quote {
  static constexpr std::string_view message_name = "shop.quote";
  using reply = int;
  std::string article;
};

namespace {

const muster::cluster_key<quote> prices{"prices"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  fmt::print(stderr, "line {} does not hold\n", line);
  std::abort();
}

class stall : public muster::actor_of<quote> {
 public:
  explicit stall(int cents) : cents_{cents} {}

  muster::result<int> receive(context& self, const quote& asked) const {
    if (asked.article.empty()) return muster::fail(muster::errc::invalid_argument, "no article");
    expect(self.deadline() != muster::instant_never && self.time_left() > 10min && self.time_left() <= 1h);
    return cents_;
  }

 private:
  int cents_;
};

// It serves as the callback of an ask.
struct answer_slot {
  std::shared_ptr<std::promise<muster::result<int>>> promise = std::make_shared<std::promise<muster::result<int>>>();

  void operator()(muster::result<int> answer) const { promise->set_value(std::move(answer)); }
  muster::result<int> wait() const { return promise->get_future().get(); }
};

void use_errors(const muster::node& client) {
  const muster::error refusal = client.service(prices).ask(quote{""}, 1h).get().error();
  const auto& [code, message] = refusal;
  expect(code == muster::errc::invalid_argument && message == "no article" && !muster::is_safe_to_repeat(refusal));

  const auto nobody = client.service(muster::cluster_key<quote>{"nobody"}).ask(quote{"tea"}, 10ms).get();
  expect(muster::is_safe_to_repeat(nobody.error()));
}

void use_callbacks(const muster::node& client, const muster::actor_ref<quote>& local) {
  const answer_slot of_router;
  client.service(prices).ask(quote{"tea"}, 1h, of_router);
  expect(of_router.wait().value() == 300);

  const answer_slot of_system;
  client.system().ask(local, quote{"tea"}, 1h, of_system);
  expect(of_system.wait().value() == 200);
}

// The router `any` has seen both actors before the others choose.
void use_local_routers(const muster::node& client) {
  using router = muster::group_router<quote>;
  const router any = client.service(prices);
  while (any.ask(quote{"tea"}, 1h).get().value() != 200) std::this_thread::yield();

  const router by_option = client.service(prices, muster::service_options{.prefers_local = true});
  const router by_choice{client.receptionist(), prices, router::prefer_local()};
  const router by_two_choices{client.receptionist(), prices, router::prefer_local(router::round_robin())};
  for (const router* local : {&by_option, &by_option, &by_choice, &by_choice, &by_two_choices, &by_two_choices}) {
    expect(local->ask(quote{"tea"}, 1h).get().value() == 200);
  }
}

void use_nodes() {
  const char* const words[] = {"shop", "--name", "anna", "--stock", "tea.db", "--listen", "127.0.0.1:0"};
  const muster::node_options options{.threads = 2,
                                     .blocking_threads = 1,
                                     .log = nullptr,
                                     .shutdown_timeout = 20s,
                                     .leaves_unknown_options = true,
                                     .help = "--stock FILE  the articles"};
  const muster::node shop{7, words, {}, options};
  expect(shop.name() == "anna" && shop.arguments() == std::vector<std::string>{"--stock", "tea.db"});
  const muster::node client{{.name = "bert", .seeds = {shop.address()}}, {.threads = 1}};

  shop.offer(prices, shop.spawn<stall>("far", 300));
  const muster::actor_ref<quote> local = client.spawn<stall>("near", 200);
  use_errors(client);
  use_callbacks(client, local);
  client.offer(prices, local);
  use_local_routers(client);
}

void use_settings() {
  muster::receptionist::options limits;
  limits.max_subscriptions_total(100).max_subscribers_total(100);
  muster::membership::options membership;
  membership.silent_seed_timeout = 2s;
  expect(muster::to_string(muster::dead_letter_reason::expired) == "expired");
  expect(muster::to_string(muster::dead_letter_reason::overloaded) == "overloaded");
}

}  // namespace

int main() {
  use_nodes();
  use_settings();
  fmt::print("done\n");
}
