// offer: a tiny web server that offers its port as a service, and prints where another service can be reached. A
// replica of the registry must be in the cluster; see docs/actors/guide-services.md.
//
//   example-offer OFFERED FOLLOWED --name anna --seed ...     a line of input stops the server; Ctrl-D ends the program
#include <array>
#include <iostream>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "examples/program.hpp"
#include "muster/discovery/discovery.hpp"

namespace example {
namespace {

using boost::asio::ip::tcp;

struct serve_a_while {
  static constexpr bool skips_dead_letter = true;
};

// Answers each request with a text.
class web_server : public muster::actor<serve_a_while> {
 public:
  web_server(muster::discovery::handle services, std::string service, std::string text)
      : services_{std::move(services)}, service_{std::move(service)}, text_{std::move(text)} {}

  void on_start(context& self) override {
    services_.offer(self.self(), {.name = service_, .port = acceptor_.local_endpoint().port(), .tags = {"http"}});
    accept();
    self.self().tell({});
  }
  void receive(context& self, serve_a_while again) override {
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

int run(const arguments& args) {
  muster::actor_system system{"examples", {.runs_on = muster::os::actor_pool::make({}).value()}};
  const auto cluster =
      muster::cluster::join(system, {.name = args.name, .listen = args.listen, .seeds = args.seeds, .rejoin = true});
  const auto services = muster::discovery::start(system, muster::receptionist::start(system, cluster));

  const auto server = system.spawn<web_server>({.name = "web", .threads = muster::actor_threads::own}, services,
                                               args.words.empty() ? "web" : args.words.front(), args.name);
  const auto printer = system.spawn<muster::discovery::service_listing>(
      "printer", [](const muster::discovery::service_listing& listing) {
        std::string places;
        for (const auto& one : listing.instances) places += fmt::format(" {}={}:{}", one.id, one.address, one.port);
        print_line("{} has {}:{}", listing.name, listing.instances.size(), places);
      });
  services.subscribe(args.words.empty() ? "web" : args.words.back(), printer);

  for (std::string line; std::getline(std::cin, line);) system.stop(server);
  return 0;
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  return example::run(example::read_arguments(argc, argv, "example-offer OFFERED FOLLOWED"));
}
