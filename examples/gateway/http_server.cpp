#include "http_server.hpp"

#include <memory>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

namespace primes {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::chrono::seconds client_timeout{5};

class connection : public std::enable_shared_from_this<connection> {
 public:
  explicit connection(tcp::socket socket) : stream_{std::move(socket)} {}

  void serve(const http_server::handler& on_request) {
    stream_.expires_after(client_timeout);
    http::async_read(stream_, buffer_, request_, [self = shared_from_this(), &on_request](error_code failure, auto) {
      if (failure) return;
      if (self->request_.method() != http::verb::get) return self->write(405, "only GET is allowed");
      on_request(std::string{self->request_.target()}, [self](unsigned status, std::string text) {
        asio::post(self->work_.get_executor(), [self, status, text = std::move(text)] { self->write(status, text); });
      });
    });
  }

 private:
  void write(unsigned status, const std::string& text) {
    response_.result(status);
    response_.keep_alive(false);
    response_.set(http::field::content_type, "text/plain");
    response_.body() = text + "\n";
    response_.prepare_payload();
    stream_.expires_after(client_timeout);
    http::async_write(stream_, response_, [self = shared_from_this()](error_code, auto) {});
  }

  boost::beast::tcp_stream stream_;
  // Keeps the server's thread running while the response is being computed elsewhere.
  asio::executor_work_guard<asio::any_io_executor> work_{stream_.get_executor()};
  boost::beast::flat_buffer buffer_;
  http::request<http::empty_body> request_;
  http::response<http::string_body> response_;
};

}  // namespace

http_server::http_server(const std::string& address, std::uint16_t port, handler on_request)
    : on_request_{std::move(on_request)}, acceptor_{loop_, {asio::ip::make_address(address), port}} {
  accept();
  thread_ = std::async(std::launch::async, [this] { loop_.run(); });
}

void http_server::drain(std::chrono::seconds timeout) {
  asio::post(loop_, [this] { acceptor_.close(); });
  thread_.wait_for(timeout);  // the thread ends with the last connection
}

void http_server::accept() {
  acceptor_.async_accept([this](error_code failure, tcp::socket socket) {
    if (!failure) std::make_shared<connection>(std::move(socket))->serve(on_request_);
    if (acceptor_.is_open()) accept();
  });
}

}  // namespace primes
