// The HTTP gateway; see README.md.
#include <charconv>
#include <iostream>

#include "http_server.hpp"
#include "splitter.hpp"

namespace {

using namespace std::chrono_literals;

constexpr auto request_timeout = 5s;
/// How long the load balancer may take to notice that this gateway is no longer ready.
constexpr auto load_balancer_delay = 2s;

template <typename Number>
std::optional<Number> parse_number(std::string_view text) {
  Number number{};
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  return failure == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
}

void handle_request(muster::actor_system& system, const muster::actor_ref<primes::count_below>& splitter,
                    std::string_view target, const primes::http_server::responder& respond) {
  constexpr std::string_view prefix = "/primes/";
  const auto end =
      target.starts_with(prefix) ? parse_number<std::uint32_t>(target.substr(prefix.size())) : std::nullopt;
  if (!end) return respond(404, "ask for /primes/N, where N is a number from 0 to 4294967295");
  system.ask(splitter, primes::count_below{*end}, request_timeout,
             [respond](const muster::result<std::int64_t>& count) {
               count ? respond(200, std::to_string(*count)) : respond(503, count.error().message);
             });
}

}  // namespace

int main(int argc, char** argv) try {
  muster::node node{
      argc, argv, {.holds_readiness = true}, {.help = "\nThe two WORDs are the address and the port for HTTP.\n"}};
  const auto& words = node.arguments();
  const auto port = words.size() == 2 ? parse_number<std::uint16_t>(words[1]) : std::nullopt;
  if (!port) {
    std::cerr << "error: give the address and the port for HTTP, such as 127.0.0.1 8080\n";
    return 2;
  }
  const auto splitter = node.spawn<primes::splitter>("splitter");
  primes::http_server server{words[0], *port, [&](const std::string& target, const auto& respond) {
                               handle_request(node.system(), splitter, target, respond);
                             }};
  node.before_leaving([&] {
    std::this_thread::sleep_for(load_balancer_delay);  // tidy: allow, because the load balancer sends no confirmation
    server.drain(request_timeout + 1s);
  });
  return node.run();
} catch (const std::exception& failure) {
  std::cerr << "error: " << failure.what() << "\n";
  return 1;
}
