#include <iostream>
#include "muster/muster.hpp"

struct quote { static constexpr std::string_view message_name = "quote"; using reply = int; std::string article; };
struct order { static constexpr std::string_view message_name = "order"; using reply = int; std::string article; int count; };
const muster::cluster_key<quote> prices{"prices"};
const muster::cluster_key<order> orders{"orders"};

int main(int argc, char** argv) try {
  muster::node node{argc, argv};
  node.offer(prices, [](const quote&) { return 3; });
  node.offer(orders, [](auto& self, order wanted) -> muster::awaitable<int> {
    auto price = co_await self.ask(self.service(prices), quote{wanted.article});
    if (!price) co_return muster::fail(price.error());
    co_return *price * wanted.count;
  });
  const auto total = node.service(orders).ask(order{"tea", 2}).get();
  if (!total) {
    std::cerr << "error: " << total.error().message << "\n";
    return 1;
  }
  std::cout << *total << "\n";
} catch (const muster::refused& failure) {  // for example, a node with --guest cannot offer a service
  std::cerr << "error: " << failure.what() << "\n";
  return 1;
}
