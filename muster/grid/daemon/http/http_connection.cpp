#include "muster/grid/daemon/http/http_connection.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

#include <fmt/chrono.h>

#include "muster/base/ascii.hpp"
#include "muster/base/json_output.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::daemon {
namespace {

namespace http = boost::beast::http;

constexpr std::size_t header_read_bytes = 1024;
// The size of one read of a request's body. It is below 64 KiB, because Beast throws if it gets a trailer of that size.
constexpr std::size_t body_read_bytes = std::size_t{32} << 10U;
constexpr std::size_t bytes_per_second_min = std::size_t{256} << 10U;
constexpr std::size_t backlog_events_max = 256;
constexpr std::size_t small_response_bytes = std::size_t{32} << 10U;
/// How long an idle TLS connection stays open during a reload. The new program cannot take over such a connection. A
/// busy client sends one more request in this time, and the response tells it that the connection closes.
constexpr std::chrono::milliseconds last_request_wait{250};

/// The value of the header `Date` (RFC 9110, section 5.6.7). It is formatted once a second.
const std::string& current_http_date() {
  thread_local std::time_t formatted_s = -1;
  thread_local std::string text;
  if (const auto now_s = std::time(nullptr); std::exchange(formatted_s, now_s) != now_s) {
    text = fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(now_s));
  }
  return text;
}

/// Splits an absolute target such as `http://host/path`: the path becomes the target, and the host replaces the `Host`
/// header (RFC 9112, section 3.2.2). Leaves other targets alone. Returns false if the host is missing or has a `user@`
/// prefix.
bool take_authority(http_request& request) {
  auto& target = request.target;
  const auto scheme_end = target.starts_with('/') ? target.npos : target.find("://");
  if (scheme_end == target.npos) return true;
  const auto scheme = in_lower_case(target.substr(0, scheme_end));
  if (scheme != "http" && scheme != "https") return true;
  const auto start = scheme_end + 3;
  const auto end = std::min(target.find_first_of("/?", start), target.size());
  const auto& host = request.headers["host"] = target.substr(start, end - start);
  target.erase(0, end);
  if (!target.starts_with('/')) target.insert(0, "/");
  return !host.empty() && !host.starts_with(':') && !host.contains('@');
}

}  // namespace

http_response http_error(unsigned status, errc code, std::string_view message) {
  const boost::json::object body{{"error", escape_invalid_utf8(message)}, {"code", to_string(code)}};
  return {status, "application/json", serialize_json(body) + '\n'};
}

std::string head_of(const http_response& response, bool keeps_open, std::optional<std::size_t> length) {
  constexpr std::size_t usual_head_bytes = 512;
  std::string head;
  head.reserve(usual_head_bytes);
  const auto add = [&](const auto&... parts) { (head.append(parts), ...).append("\r\n"); };
  add("HTTP/1.1 ", std::to_string(response.status), " ",
      std::string{http::obsolete_reason(http::int_to_status(response.status))});
  add("Server: muster\r\nDate: ", current_http_date());
  add("Content-Type: ", response.content_type);
  add("Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nConnection: ",
      keeps_open ? "keep-alive" : "close");
  for (const auto& [name, value] : response.headers) add(name, ": ", value);
  if (length) add("Content-Length: ", std::to_string(*length));
  add("");
  return head;
}

http_connection::http_connection(http_socket::tcp::socket socket, pool& owner)
    : pool_{owner},
      socket_{std::move(socket), owner.tls ? &*owner.tls : nullptr},
      timer_{socket_.plain().get_executor(), time_point::max()},
      body_share_{
          owner.budget, [this] {
            respond(http_error(503, errc::limit_exceeded,
                               "the server is receiving too many large requests, and has dropped this one; try again"));
          }} {}

void http_connection::start(std::chrono::milliseconds timeout) {
  namespace ip = boost::asio::ip;
  boost::system::error_code failure;
  auto address = socket_.plain().remote_endpoint(failure).address();
  if (failure) return close();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  address_ = address.to_string();
  is_from_loopback_ = address.is_loopback();
  pool_.open.insert(shared_from_this());
  // The deadline is for the whole header, so a client cannot extend it by sending a byte now and then.
  close_after(timeout);
  socket_.open(then([this](std::size_t) { read_request(); }));
}

void http_connection::begin_hand_over() {
  if (phase_ == phase::streaming) return close();
  if (!is_idle()) return;
  boost::system::error_code ignored;
  if (!pool_.tls) {
    socket_.plain().cancel(ignored);  // `read_more` then passes the socket on to the new program
  } else if (has_had_request_) {
    close_after(last_request_wait);
  }
}

void http_connection::close() {
  const auto self = shared_from_this();
  phase_ = phase::closed;
  boost::system::error_code ignored;
  socket_.plain().close(ignored);
  timer_.cancel();
  release_body();
  body_share_.hold(0);
  pool_.open.erase(self);
}

void http_connection::abandon() {
  if (phase_ == phase::waiting || phase_ == phase::streaming) close();
}

http_socket::transfer_done http_connection::then(std::function<void(std::size_t)> step) {
  return [self = shared_from_this(), step = std::move(step)](boost::system::error_code failure, std::size_t size) {
    failure || self->phase_ == phase::closed ? self->close() : step(size);
  };
}

void http_connection::close_after(std::chrono::milliseconds timeout, std::size_t transfer_bytes) {
  deadline_ = std::chrono::steady_clock::now() + timeout + std::chrono::seconds{transfer_bytes / bytes_per_second_min};
  if (deadline_ < timer_.expiry()) await_deadline();
}

void http_connection::await_deadline() {
  timer_.expires_at(deadline_);
  timer_.async_wait([self = shared_from_this()](boost::system::error_code was_cancelled) {
    if (was_cancelled || self->phase_ == phase::closed) return;
    self->deadline_ <= std::chrono::steady_clock::now() ? self->close() : self->await_deadline();
  });
}

void http_connection::watch_client() {
  if (phase_ != phase::waiting) return;
  socket_.plain().async_wait(
      http_socket::tcp::socket::wait_read, [self = shared_from_this()](boost::system::error_code) {
        if (self->phase_ != phase::waiting) return;
        char next = 0;
        const auto size = ::recv(self->socket_.plain().native_handle(), &next, 1, MSG_PEEK | MSG_DONTWAIT);
        // A TLS client sends an alert before it closes, so with TLS any incoming data counts as a close.
        if (size < 0 ? errno != EAGAIN : size == 0 || self->pool_.tls) self->close();
      });
}

// --- Requests ---

void http_connection::read_request() {
  phase_ = phase::header;
  parsed_bytes_ = 0;
  parser_.emplace();
  parser_->header_limit(static_cast<std::uint32_t>(pool_.options.header_bytes_max));
  parser_->body_limit(pool_.options.body_bytes_max);
  parse();
}

void http_connection::parse() {
  const auto is_complete = [this] { return phase_ == phase::header ? parser_->is_header_done() : parser_->is_done(); };
  // Skip empty lines before a request, because some clients send one after the previous body (RFC 9112, section 2.2).
  if (!parser_->got_some()) input_.consume(std::min(unparsed().find_first_not_of("\r\n"), input_.size()));
  boost::system::error_code failure;
  while (!failure && !is_complete() && input_.size() != 0) {
    const auto size = parser_->put(input_.data(), failure);
    input_.consume(size);
    parsed_bytes_ += size;
  }
  // Check the header's total size here, because Beast's own limit does not count the fields that it has already parsed.
  if (phase_ == phase::header && parsed_bytes_ > pool_.options.header_bytes_max) failure = http::error::header_limit;
  if (failure && failure != http::error::need_more) return refuse(failure);
  if (!is_complete()) {
    // Limit the unparsed input also while reading the body, because a chunk header may be oversized.
    if (input_.size() > pool_.options.header_bytes_max) return refuse(http::error::header_limit);
    if (phase_ == phase::body) body_share_.hold(parser_->get().body().size() + body_read_bytes);
    return read_more();
  }
  clear_timeout();
  if (std::exchange(phase_, phase::waiting) == phase::header) return dispatch_request();
  auto body = std::move(parser_->get().body());
  release_input();
  std::exchange(use_body_, {})(std::move(body));
}

void http_connection::release_input() {
  std::string{}.swap(parser_->get().body());
  body_share_.hold(0);
  if (!is_reading_ && input_.capacity() >= body_read_bytes) input_.shrink_to_fit();
}

void http_connection::read_more() {
  if (phase_ >= phase::responding) return;  // the memory budget has dropped this request
  if (pool_.handed_over && is_idle()) {
    if (pool_.tls && has_had_request_) close_after(last_request_wait);
    if (!pool_.tls) {
      boost::system::error_code ignored;
      pool_.handed_over->emplace_back(socket_.plain().release(ignored));
      return close();
    }
  }
  const auto room = input_.prepare(phase_ == phase::header ? header_read_bytes : body_read_bytes);
  is_reading_ = true;
  socket_.read_some(room, [self = shared_from_this()](boost::system::error_code failure, std::size_t size) {
    self->is_reading_ = false;
    const bool has_failed = failure && failure != boost::asio::error::operation_aborted;
    if (has_failed || self->phase_ == phase::closed) return self->close();
    if (self->phase_ >= phase::responding) return self->phase_ == phase::draining ? self->drain() : void();
    self->input_.commit(size);
    self->parse();
  });
}

void http_connection::dispatch_request() {
  has_had_request_ = true;
  const auto& header = parser_->get();
  http_request request{.method = header.method() == http::verb::head ? "GET" : std::string{header.method_string()},
                       .target = std::string{header.target()},
                       .headers = {},
                       .address = address_,
                       .is_from_loopback = is_from_loopback_};
  for (const auto& field : header) {
    auto& value = request.headers[in_lower_case(field.name_string())];
    value.append(value.empty() ? "" : ", ").append(field.value().data(), field.value().size());
  }
  if (header.count(http::field::host) > 1 || !take_authority(request)) {
    return respond(http_error(400, errc::invalid_argument,
                              "the request must name exactly one host, and its URL must not contain a user name"));
  }
  // Reject other transfer codings: a proxy might disagree on where the body ends (RFC 9112, sections 6.1 and 6.3).
  if (header.count(http::field::transfer_encoding) != 0 &&
      in_lower_case(request.header("transfer-encoding")) != "chunked") {
    phase_ = phase::body;  // makes `respond` close the connection
    const unsigned status = parser_->chunked() ? 501 : 400;
    return respond(http_error(status, errc::invalid_argument,
                              "this Transfer-Encoding is not supported; use chunked or Content-Length"));
  }
  if (request.method == "OPTIONS" && request.target == "*") return respond({200, "text/plain", /*body=*/{}});
  pool_.on_request(*this, std::move(request));
}

void http_connection::read_body(std::function<void(std::string)> use) {
  if (phase_ != phase::waiting) return;
  phase_ = phase::body;
  use_body_ = std::move(use);
  const bool knows_continue = parser_->get().version() >= 11;
  if (knows_continue && !parser_->is_done() &&
      boost::beast::iequals(parser_->get()[http::field::expect], "100-continue")) {
    send({"HTTP/1.1 100 Continue\r\n\r\n"});
  }
  close_after(pool_.options.request_timeout, parser_->content_length().value_or(pool_.options.body_bytes_max));
  parse();
}

void http_connection::refuse(boost::system::error_code failure) {
  const auto refuse_size = [this](unsigned status, std::string_view part, std::size_t bytes_max) {
    respond(http_error(status, errc::limit_exceeded,
                       fmt::format("the HTTP request is too large: a {} may have at most {} bytes", part, bytes_max)));
  };
  if (failure == http::error::header_limit) {
    const auto bytes_max = pool_.options.header_bytes_max;
    const bool is_in_first_line = parsed_bytes_ == 0 && unparsed().find('\n') >= bytes_max;
    return is_in_first_line ? refuse_size(414, "request line", bytes_max) : refuse_size(431, "header", bytes_max);
  }
  if (failure == http::error::body_limit) return refuse_size(413, "body", pool_.options.body_bytes_max);
  respond(http_error(400, errc::invalid_argument, "this is not an HTTP request"));
}

// --- Responses ---

void http_connection::respond(http_response response) {
  if (phase_ >= phase::responding) return;
  auto body = response.shared_body ? response.shared_body : std::make_shared<std::string>(std::move(response.body));
  if (body->size() > small_response_bytes) {
    if (pool_.unsent_bytes > pool_.options.unsent_bytes_max) {
      return respond(http_error(503, errc::limit_exceeded,
                                "too many large responses are still being sent to slow clients; try again later"));
    }
    if (++pool_.senders_of_body[body.get()] == 1) pool_.unsent_bytes += body->size();
    large_body_ = body;
  }
  // If the request's body was not read, the start of the next request is unknown, so the connection must close.
  keeps_open_ =
      phase_ == phase::waiting && parser_->is_done() && parser_->keep_alive() && !(pool_.handed_over && pool_.tls);
  if (std::exchange(phase_, phase::responding) == phase::body) release_input();
  send({head_of(response, keeps_open_, body->size()), parser_->get().method() == http::verb::head ? nullptr : body});
}

void http_connection::release_body() {
  const auto body = std::exchange(large_body_, nullptr);
  if (!body || --pool_.senders_of_body[body.get()] != 0) return;
  pool_.senders_of_body.erase(body.get());
  pool_.unsent_bytes -= body->size();
}

void http_connection::send_event(std::shared_ptr<const std::string> event) {
  if (phase_ == phase::waiting) {
    // `X-Accel-Buffering` keeps nginx from buffering the events.
    const http_response start{200, "text/event-stream", /*body=*/{}, {{"X-Accel-Buffering", "no"}}};
    const bool is_head = parser_->get().method() == http::verb::head;
    phase_ = is_head ? phase::responding : phase::streaming;
    keeps_open_ = false;
    send({head_of(start, keeps_open_, /*length=*/std::nullopt)});
    if (is_head) return;
    drain(header_read_bytes);  // keep reading, to notice when the client disconnects
    return send({/*head=*/{}, std::move(event)});
  }
  if (phase_ != phase::streaming) return;
  const bool lags = output_.size() > 2 && output_bytes_ - output_.front().size() > pool_.options.backlog_bytes_max;
  lags || output_.size() > backlog_events_max ? close() : send({/*head=*/{}, std::move(event)});
}

void http_connection::send(piece text) {
  output_bytes_ += text.size();
  output_.push_back(std::move(text));
  if (output_.size() == 1) write_from(0);
}

void http_connection::write_from(std::size_t offset) {
  const auto& text = output_.front();
  if (offset == 0) close_after(pool_.options.request_timeout, text.size());
  const auto body =
      text.body ? boost::asio::const_buffer{text.body->data(), text.body->size()} : boost::asio::const_buffer{};
  const std::array<boost::asio::const_buffer, 2> rest{boost::asio::buffer(text.head) + offset,
                                                      body + (offset - std::min(offset, text.head.size()))};
  socket_.write_some(rest, then([this, offset](std::size_t size) {
                       const auto total = output_.front().size();
                       if (offset + size < total) return write_from(offset + size);
                       output_bytes_ -= total;
                       output_.pop_front();
                       output_.empty() ? on_all_written() : write_from(0);
                     }));
}

void http_connection::on_all_written() {
  if (phase_ == phase::streaming) clear_timeout();
  if (phase_ != phase::responding) return;
  release_body();
  close_after(keeps_open_ ? pool_.options.idle_timeout : pool_.options.request_timeout);
  if (keeps_open_) return read_request();
  phase_ = phase::draining;
  boost::system::error_code ignored;
  socket_.plain().shutdown(http_socket::tcp::socket::shutdown_send, ignored);
  if (!is_reading_) drain();
}

/// Discards input until the client closes the connection or has sent `bytes_left` bytes. Closing a socket that has
/// unread bytes would cause a TCP reset, and the client might lose the response.
void http_connection::drain(std::size_t bytes_left) {
  input_ = boost::beast::flat_buffer{};
  socket_.read_some(boost::asio::buffer(pool_.discarded_input, bytes_left), then([this, bytes_left](std::size_t size) {
                      size < bytes_left ? drain(bytes_left - size) : close();
                    }));
}

}  // namespace muster::grid::daemon
