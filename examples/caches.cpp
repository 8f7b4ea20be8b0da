// caches: each node with the role "cache" caches the lengths of words. A client picks a cache by the hash of the
// word, so all clients send a given word to the same cache. A message published on a topic clears all caches.
//
//   example-caches serve --name anna             start any number of these; Ctrl-D stops one
//   example-caches use --name bert --seed ...    reads words; "!" clears the caches, and "?" counts them
#include <chrono>
#include <iostream>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "examples/program.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"

namespace example {
namespace {

// Asks for the length of a word.
struct measure {
  static constexpr std::string_view message_name = "example.measure";
  std::string word;
  muster::actor_ref<std::string> reply_to;
};

struct clear {
  static constexpr std::string_view message_name = "example.clear";
  std::string sender;
};

const muster::well_known_path<measure> cache_path{"/user/cache"};

class cache : public muster::actor<std::variant<measure, clear>> {
 public:
  explicit cache(muster::topic<clear> clear_topic) : clear_topic_{std::move(clear_topic)} {}

  void on_start(context& self) override {
    // The subscription ends when this actor stops.
    if (const auto subscribed = clear_topic_.subscribe(self.self()); !subscribed) {
      throw muster::refused{subscribed.error()};
    }
  }
  void receive(context& self, message_type message) override {
    if (const auto* request = std::get_if<measure>(&message)) {
      const auto [entry, is_new] = lengths_.try_emplace(request->word, request->word.size());
      request->reply_to.tell(fmt::format("{}, {} by {}", entry->second, is_new ? "computed" : "remembered",
                                         self.self().address().node.name));
    } else {
      lengths_.clear();
      print_line("cleared by {}", std::get<clear>(message).sender);
    }
  }

 private:
  muster::topic<clear> clear_topic_;
  std::map<std::string, std::size_t> lengths_;
};

void run_client(muster::actor_system& system, const std::shared_ptr<muster::cluster::node>& node,
                const muster::topic<clear>& clear_topic) {
  using router = muster::path_router<measure>;
  const router caches{system, node, cache_path, /*role=*/"cache",
                      router::by_hash([](const measure& request) { return request.word; })};
  for (std::string word; std::cin >> word;) {
    if (word == "!") {
      clear_topic.publish({node->self().name});
    } else if (word == "?") {
      print_line("{} caches, {} subscribed", caches.routees().view().size(), clear_topic.node_count());
    } else if (const auto routee = caches.pick({word, {}})) {
      const auto make_request = [&](const auto& reply_to) { return measure{word, reply_to}; };
      const auto answer = system.ask<std::string>(routee, make_request, std::chrono::seconds{10}).get();
      print_line("{}: {}", word, answer ? *answer : answer.error().message);
    } else {
      print_line("{}: there is no cache", word);
    }
  }
}

int run(const arguments& args) {
  const bool is_cache = !args.words.empty() && args.words.front() == "serve";
  muster::actor_system system{"examples", {.runs_on = muster::os::actor_pool::make({}).value()}};
  const auto node = muster::cluster::join(system, {.name = args.name,
                                                   .listen = args.listen,
                                                   .seeds = args.seeds,
                                                   .roles = {is_cache ? "cache" : "client"},
                                                   .rejoin = true});
  const muster::topic<clear> clear_topic{muster::receptionist::start(system, node), "clearings"};
  print_line("{} listens: {}", args.name, node->address());
  if (is_cache) {
    system.spawn<cache>("cache", clear_topic);  // the clients find this actor by `cache_path`
    wait_for_end_of_input();
  } else {
    run_client(system, node, clear_topic);
  }
  return 0;
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  return example::run(example::read_arguments(argc, argv, "example-caches serve|use"));
}
