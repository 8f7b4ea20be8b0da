// caches: each serving node caches the lengths of words. A client picks a cache by the hash of the word, so all clients
// send a given word to the same cache. A message published on a topic clears all caches.
//
//   example-caches serve --name anna             start any number of these; Ctrl-C stops one
//   example-caches use --name bert --seed ...    reads words; "!" clears the caches, and "?" counts them
#include <iostream>

#include "examples/print_line.hpp"
#include "muster/muster.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"

namespace {

// Asks for the length of a word.
struct measure {
  static constexpr std::string_view message_name = "example.measure";
  using reply = std::string;
  std::string word;
};

struct clear {
  static constexpr std::string_view message_name = "example.clear";
  std::string sender;
};

const muster::well_known_path<measure> cache_path{"/user/cache"};

class cache : public muster::actor_of<measure, clear> {
 public:
  explicit cache(muster::topic<clear> clearings) : clearings_{std::move(clearings)} {}

  void on_start(context& self) override {
    // The subscription ends when this actor stops.
    if (const auto subscribed = clearings_.subscribe(self.self()); !subscribed) {
      throw muster::refused{subscribed.error()};
    }
  }

  std::string receive(context& self, const measure& request) {
    const auto [entry, is_new] = lengths_.try_emplace(request.word, request.word.size());
    return fmt::format("{}, {} by {}", entry->second, is_new ? "computed" : "remembered",
                       self.self().address().node.name);
  }

  void receive(const clear& message) {
    lengths_.clear();
    print_line("cleared by {}", message.sender);
  }

 private:
  muster::topic<clear> clearings_;
  std::map<std::string, std::size_t> lengths_;
};

void use_caches(const muster::node& node, const muster::topic<clear>& clearings) {
  using router = muster::path_router<measure>;
  const router caches{node.system(), node.cluster(), cache_path, /*role=*/"",
                      router::by_hash([](const measure& request) { return request.word; })};
  for (std::string word; std::cin >> word;) {
    if (word == "!") {
      clearings.publish({node.name()});
    } else if (word == "?") {
      print_line("{} caches, {} subscribed", caches.routees().view().size(), clearings.node_count());
    } else {
      const auto answer = caches.ask(measure{word}).get();
      print_line("{}: {}", word, answer ? *answer : answer.error().message);
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv};
  const muster::topic<clear> clearings{node, "clearings"};
  if (node.arguments() == std::vector<std::string>{"serve"}) {
    node.spawn<cache>("cache", clearings);  // the clients find this actor by `cache_path`
    return node.run();
  }
  use_caches(node, clearings);
}
