#include "muster/grid/daemon/http/http_server.hpp"

#include <array>
#include <future>
#include <list>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <boost/json/parse.hpp>

#include "muster/grid/daemon/http/http_health.hpp"

namespace muster::grid::daemon {
namespace {

using boost::asio::ip::tcp;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using namespace std::chrono_literals;

/// A client that sends raw bytes, and reads until the server closes the connection.
class raw_client {
 public:
  explicit raw_client(std::uint16_t port) { socket_.connect({boost::asio::ip::make_address("127.0.0.1"), port}); }

  void send(const std::string& bytes) {
    boost::system::error_code ignored;
    boost::asio::write(socket_, boost::asio::buffer(bytes), ignored);
  }

  std::string read_to_end() {
    std::string out;
    boost::system::error_code ignored;
    boost::asio::read(socket_, boost::asio::dynamic_buffer(out), ignored);
    return out;
  }

  /// Reads until the received text ends with `suffix`.
  std::string read_until_it_ends_with(const std::string& suffix) {
    std::string out;
    char next = 0;
    boost::system::error_code ec;
    while (!out.ends_with(suffix)) {
      socket_.read_some(boost::asio::buffer(&next, 1), ec);
      if (ec) return out + "(closed)";
      out += next;
    }
    return out;
  }

 private:
  boost::asio::io_context context_;
  tcp::socket socket_{context_};
};

class http : public ::testing::Test {
 protected:
  void start(http_options options = {}, http_service service = {}) {
    if (options.host.empty()) options.host = "127.0.0.1";
    http_routes routes;
    routes["/metrics"] = [] { return http_response{200, "text/plain", "muster_up 1\n"}; };
    routes["/health"] = [this] { return to_http(health_); };
    routes["/broken"] = []() -> http_response { throw std::runtime_error{"it broke"}; };
    auto started = http_server::start(options, std::move(routes), std::move(service));
    ASSERT_TRUE(started) << started.error().message;
    server_ = std::move(*started);
  }

  std::string round_trip(const std::string& request) {
    raw_client client{server_->port()};
    client.send(request);
    return client.read_to_end();
  }

  std::string get(const std::string& target) {
    return round_trip("GET " + target + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  }

  health health_;
  std::unique_ptr<http_server> server_;
};

TEST_F(http, answers_metrics) {
  start();
  EXPECT_THAT(get("/metrics"), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(get("/metrics?name=x"), EndsWith("\r\n\r\nmuster_up 1\n"));
  EXPECT_THAT(get("/metrics"), HasSubstr("Content-Type: text/plain\r\n"));
}

TEST_F(http, answers_health_with_a_status_for_load_balancers) {
  health_ = {/*is_serving=*/true, "Replica \"1\"", "slave", "active", "Master", 3, 42, ""};
  start();
  const std::string healthy = get("/health");
  EXPECT_THAT(healthy, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(healthy, HasSubstr("Content-Type: application/json\r\n"));
  const auto body = boost::json::parse(healthy.substr(healthy.find("\r\n\r\n") + 4)).as_object();
  EXPECT_EQ(body.at("replica"), "Replica \"1\"");
  EXPECT_EQ(body.at("master"), "Master");
  EXPECT_EQ(body.at("serial"), 42);
  EXPECT_TRUE(body.at("trouble").is_null());
}

TEST_F(http, answers_503_while_the_replica_does_not_serve) {
  health_ = {/*is_serving=*/false, "Replica1", "slave", "searching", "", 0, 0, "no master answers"};
  start();
  const std::string response = get("/health");
  EXPECT_THAT(response, StartsWith("HTTP/1.1 503 Service Unavailable\r\n"));
  EXPECT_THAT(response, HasSubstr("\"trouble\":\"no master answers\""));
}

TEST_F(http, answers_a_head_request_without_a_body) {
  start();
  const std::string response = round_trip("HEAD /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(response, HasSubstr("Content-Length: 12\r\n"));
  EXPECT_THAT(response, EndsWith("\r\n\r\n"));
}

TEST_F(http, refuses_other_paths_and_methods) {
  start();
  EXPECT_THAT(get("/"), StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(get("/metrics/x"), StartsWith("HTTP/1.1 404 "));
  const std::string post = round_trip("POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc");
  EXPECT_THAT(post, StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(post, HasSubstr("Allow: GET, HEAD\r\n"));
  EXPECT_THAT(get("/broken"), StartsWith("HTTP/1.1 500 "));
}

TEST_F(http, refuses_malformed_and_oversized_requests) {
  start();
  EXPECT_THAT(round_trip("\x16\x03\x01 hello\r\n\r\n"), StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(round_trip("GET /metrics HTTP/1.1\r\nX: " + std::string(20'000, 'x') + "\r\n\r\n"),
              StartsWith("HTTP/1.1 431 "));
}

TEST_F(http, an_absolute_target_is_not_a_404_and_replaces_the_host) {
  start({}, [](const std::shared_ptr<http_exchange>& exchange) {
    const auto& request = exchange->request();
    exchange->respond({200, "text/plain", std::string{request.header("host")} + " " + request.target});
  });
  EXPECT_THAT(get("http://a/metrics"), EndsWith("muster_up 1\n"));
  EXPECT_THAT(get("HTTPS://[::1]:80/b?c=http://d/"), EndsWith("\n[::1]:80 /b?c=http://d/"));
  EXPECT_THAT(get("http://a?b"), EndsWith("\na /?b"));
  EXPECT_THAT(get("/b?c=http://d/"), EndsWith("\nx /b?c=http://d/"));
  for (const auto* target : {"http:///b", "http://:80/b", "http://localhost:1@a/"}) {
    EXPECT_THAT(get(target), StartsWith("HTTP/1.1 400 "));
  }
}

TEST_F(http, no_response_lacks_a_date) {
  start();
  for (const auto* target : {"/metrics", "/missing", "no request"}) {
    EXPECT_THAT(get(target),
                ::testing::ContainsRegex("\r\nDate: [A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT\r\n"));
  }
}

TEST_F(http, an_empty_line_before_a_request_and_options_for_the_server_are_no_errors) {
  start();
  EXPECT_THAT(round_trip("\r\nGET /metrics HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(round_trip("OPTIONS * HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(http, a_body_in_an_unknown_coding_is_not_taken_for_the_next_request) {
  start();
  const std::string head = "GET /metrics HTTP/1.1\r\nHost: x\r\n";
  const auto response = round_trip(head + "Transfer-Encoding: gzip\r\n\r\n" + head + "\r\n");
  EXPECT_THAT(response, StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(response, ::testing::Not(HasSubstr("muster_up")));
  EXPECT_THAT(round_trip(head + "Transfer-Encoding: gzip, chunked\r\n\r\n"), StartsWith("HTTP/1.1 501 "));
}

TEST_F(http, two_hosts_get_400_and_a_long_target_414) {
  start();
  EXPECT_THAT(round_trip("GET /metrics HTTP/1.0\r\nHost: x\r\nHost: y\r\n\r\n"), StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(get("/" + std::string(20'000, 'x')), StartsWith("HTTP/1.1 414 "));
}

TEST_F(http, does_not_omit_the_body_of_an_error_that_follows_a_head_request) {
  start();
  EXPECT_THAT(round_trip("HEAD /metrics HTTP/1.1\r\nHost: x\r\n\r\n\x16\x03\x01 hello\r\n\r\n"),
              HasSubstr("this is not an HTTP request"));
}

TEST_F(http, answers_several_requests_on_one_connection) {
  start();
  raw_client client{server_->port()};
  for (int i = 0; i < 3; ++i) {
    client.send("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
    EXPECT_THAT(client.read_until_it_ends_with("muster_up 1\n"), StartsWith("HTTP/1.1 200 OK\r\n"));
  }
}

TEST_F(http, answers_pipelined_requests_in_order) {
  start();
  EXPECT_THAT(
      round_trip("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\nGET /x HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"),
      ::testing::AllOf(StartsWith("HTTP/1.1 200 OK\r\n"), HasSubstr("HTTP/1.1 404 ")));
}

TEST_F(http, closes_a_connection_without_a_complete_request) {
  http_options options;
  options.request_timeout = 50ms;
  start(options);
  raw_client client{server_->port()};
  client.send("GET /met");
  EXPECT_EQ(client.read_to_end(), "");
}

TEST_F(http, refuses_connections_beyond_its_limit_until_one_ends) {
  http_options options;
  options.connections_max = 2;
  start(options);
  raw_client first{server_->port()};
  auto second = std::make_unique<raw_client>(server_->port());
  for (raw_client* client : {&first, second.get()}) {
    client->send("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
    (void)client->read_until_it_ends_with("muster_up 1\n");
  }
  EXPECT_THAT(raw_client{server_->port()}.read_to_end(), StartsWith("HTTP/1.1 503 "));
  second.reset();
  // The server notices the closed connection a moment later.
  std::string response;
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  do {
    response = get("/metrics");
  } while (!response.starts_with("HTTP/1.1 200") && std::chrono::steady_clock::now() < deadline);
  EXPECT_THAT(response, StartsWith("HTTP/1.1 200 OK\r\n"));
}

TEST_F(http, stops_while_connections_are_open) {
  start();
  raw_client client{server_->port()};
  client.send("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
  (void)client.read_until_it_ends_with("muster_up 1\n");
  server_.reset();
  EXPECT_EQ(client.read_to_end(), "");
}

TEST_F(http, does_not_hang_when_it_stops_while_connections_wait_to_be_accepted) {
  http_options options;
  options.host = "127.0.0.1";
  for (int attempt = 0; attempt < 20; ++attempt) {
    // The first request blocks the server's thread, so that the later connections queue up. The second request
    // blocks the thread again, after the server has accepted some of those connections.
    std::array<std::promise<void>, 2> entered;
    std::array<std::promise<void>, 2> released;
    std::size_t requests = 0;
    http_routes routes;
    routes["/block"] = [&] {
      entered.at(requests).set_value();
      released.at(requests++).get_future().wait();
      return http_response{200, "text/plain", ""};
    };
    auto started = http_server::start(options, std::move(routes));
    ASSERT_TRUE(started) << started.error().message;
    server_ = std::move(*started);
    const std::string request = "GET /block HTTP/1.1\r\nHost: x\r\n\r\n";
    std::list<raw_client> clients;
    clients.emplace_back(server_->port()).send(request);
    entered[0].get_future().wait();
    clients.emplace_back(server_->port()).send(request);
    for (int i = 0; i < 32; ++i) clients.emplace_back(server_->port());
    released[0].set_value();
    entered[1].get_future().wait();
    released[1].set_value();
    server_.reset();
  }
}

TEST_F(http, does_not_store_an_endless_header_whose_fields_end_just_before_each_read) {
  start();
  std::string request = "GET /metrics HTTP/1.1\r\n";
  for (std::size_t end = 1020; end < 20'000; end += 1024) {
    request += "X: ";
    request.append(end - request.size(), 'x').append("\r\n");
  }
  EXPECT_THAT(round_trip(request + "Connection: close\r\n\r\n"), StartsWith("HTTP/1.1 431 "));
}

TEST_F(http, reads_a_body_on_demand_in_any_form_up_to_its_limit) {
  start({.host = "", .body_bytes_max = 4}, [](const std::shared_ptr<http_exchange>& exchange) {
    exchange->read_body([exchange](std::string body) { exchange->respond({200, "text/plain", std::move(body)}); });
  });
  const std::string post = "POST /x HTTP/1.1\r\nConnection: close\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n";
  EXPECT_THAT(round_trip(chunked + "2\r\ncd\r\n0\r\n\r\n"), EndsWith("\r\n\r\nabcd"));
  EXPECT_THAT(round_trip(chunked + "3\r\ncde\r\n0\r\n\r\n"), StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(round_trip(post + "Content-Length: 5\r\n\r\n"), StartsWith("HTTP/1.1 413 "));
  raw_client client{server_->port()};
  client.send(post + "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
  EXPECT_THAT(client.read_until_it_ends_with("\r\n\r\n"), StartsWith("HTTP/1.1 100 "));
  client.send("ab");
  EXPECT_THAT(client.read_to_end(), EndsWith("\r\n\r\nab"));
}

TEST_F(http, drops_a_stream_that_is_not_read_and_serves_others_meanwhile) {
  std::promise<std::shared_ptr<http_exchange>> arrived;
  start({.host = "", .request_timeout = 1h}, [&](const auto& exchange) { arrived.set_value(exchange); });
  raw_client slow{server_->port()};
  slow.send("GET /stream HTTP/1.1\r\n\r\n");
  const auto stream = arrived.get_future().get();
  const auto event = std::make_shared<const std::string>(std::size_t{1} << 20U, 'x');
  for (int count = 0; stream->send_event(event); ++count) {
    ASSERT_LT(count, 200);
    EXPECT_THAT(get("/metrics"), StartsWith("HTTP/1.1 200 OK\r\n"));
  }
  server_.reset();
  EXPECT_FALSE(stream->send_event(event));
}

TEST_F(http, names_the_address_that_it_cannot_open) {
  start();
  http_options options;
  options.host = "127.0.0.1";
  options.port = server_->port();
  const auto second = http_server::start(options, {});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, errc::unavailable);
  EXPECT_THAT(second.error().message,
              HasSubstr("127.0.0.1:" + std::to_string(server_->port()) + " cannot be opened"));
}

}  // namespace
}  // namespace muster::grid::daemon
