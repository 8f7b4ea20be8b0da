// offer: a tiny web server that offers its port as a service, and prints where another service can be reached. It
// wakes that service if it sleeps. A line of input stops the server, and Ctrl-D ends the program. See
// docs/guide/services.md.
//
//   example-offer OFFERED FOLLOWED                through the agent on this machine
//   example-offer OFFERED FOLLOWED --seed ...     through replicas of the registry, which are in that seed's cluster
#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "examples/print_line.hpp"
#include "muster/client/discovery.hpp"
#include "muster/muster.hpp"

namespace {

using boost::asio::ip::tcp;

struct serve_a_while {
  static constexpr bool skips_dead_letter = true;
};

// Answers each request with a text.
class web_server : public muster::actor_of<serve_a_while> {
 public:
  web_server(muster::discovery::handle services, std::string service, std::string text)
      : services_{std::move(services)}, service_{std::move(service)}, text_{std::move(text)} {}

  void on_start(context& self) override {
    services_.offer(self.self(), {.name = service_, .port = acceptor_.local_endpoint().port(), .tags = {"http"}});
    accept();
    self.self().tell({});
  }
  void receive(context& self, serve_a_while again) {
    sockets_.run_for(std::chrono::milliseconds{100});
    self.self().tell(again);
  }

 private:
  void accept() {
    acceptor_.async_accept([this](auto, tcp::socket accepted) {
      const auto socket = std::make_shared<tcp::socket>(std::move(accepted));
      socket->async_read_some(boost::asio::buffer(ignored_request_), [this, socket](auto failure, auto) {
        const auto response = fmt::format("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{}", text_.size(), text_);
        socket->write_some(boost::asio::buffer(response), failure);
      });
      accept();
    });
  }

  muster::discovery::handle services_;
  std::string service_;
  std::string text_;
  std::array<char, 8192> ignored_request_{};
  boost::asio::io_context sockets_;
  tcp::acceptor acceptor_{sockets_, {tcp::v4(), 0}};
};

}  // namespace

int main(int argc, char** argv) {
  const muster::node node{argc, argv};
  const auto words = node.arguments().empty() ? std::vector<std::string>{"web"} : node.arguments();
  const bool has_seed =
      std::any_of(argv, argv + argc, [](std::string_view word) { return word.starts_with("--seed"); });
  const auto services = has_seed ? muster::discovery::start(node.system(), node.receptionist())
                                 : muster::discovery::start(node.system(), muster::client::agent{});

  const auto server = node.system().spawn<web_server>({.name = "web", .threads = muster::actor_threads::own}, services,
                                                      words.front(), node.name());
  const auto printer =
      node.spawn<muster::discovery::service_listing>("printer", [](const muster::discovery::service_listing& listing) {
        std::string places;
        for (const auto& one : listing.instances) places += fmt::format(" {}={}:{}", one.id, one.address, one.port);
        print_line("{} has {}:{}", listing.name, listing.instances.size(), places);
      });
  services.wake(words.back(), printer);

  for (std::string line; std::getline(std::cin, line);) node.system().stop(server);
}
