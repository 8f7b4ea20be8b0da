#include "muster/grid/local_locator/ice_port.hpp"

#include <sys/resource.h>
#include <algorithm>
#include <boost/asio/write.hpp>
#include <chrono>
#include <utility>
#include "muster/grid/catalog/ice_encoding.hpp"
#include "muster/net/framing.hpp"

namespace muster::grid::local_locator {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using error_code = boost::system::error_code;

constexpr std::size_t ice_connections_max = 8192;
constexpr std::size_t ice_read_bytes = 4096;
/// A buffer above this size shrinks once its content has been processed.
constexpr std::size_t kept_buffer_bytes_max = 2 * ice_read_bytes;
/// The port closes the connection of a client that exceeds one of these limits.
constexpr std::size_t open_request_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t unsent_bytes_max = std::size_t{16} << 20U;
constexpr std::chrono::seconds frame_time_max{10};

std::size_t weight_of(const ice_request& request) {
  constexpr std::size_t overhead_bytes = 512;
  constexpr std::size_t entry_overhead_bytes = 128;
  auto size = overhead_bytes + request.target.name.size() + request.target.category.size() + request.facet.size() +
              request.operation.size() + request.params.size();
  for (const auto& [key, value] : request.context) size += entry_overhead_bytes + key.size() + value.size();
  return size;
}

}  // namespace

class ice_connection : public std::enable_shared_from_this<ice_connection> {
 public:
  ice_connection(tcp::socket socket, ice_port& port)
      : socket_{std::move(socket)}, port_{port}, share_{port.budget_, [this] { close(); }} {
    error_code ignored;
    caller->endpoint = socket_.remote_endpoint(ignored);
    caller->called = socket_.local_endpoint(ignored);
  }

  void start() {
    catalog::append(unsent_, net::validate_message());
    write();
    read();
  }

  void reply(const ice_request& request, const ice_answer& answer) {
    open_bytes_ -= weight_of(request);
    if (request.id == 0 || is_closing_) return;
    append_reply(unsent_, request, answer);
    unsent_.size() > unsent_bytes_max ? close() : write();
    count_bytes();
  }

  void ask_to_close() {
    is_closing_ = true;
    catalog::append(unsent_, net::close_message());
    write();
  }

  /// Sends a heartbeat. Returns false, and sends none, if no request is open.
  bool send_heartbeat() {
    if (open_bytes_ == 0 || is_closing_) return false;
    catalog::append(unsent_, net::validate_message());
    write();
    return true;
  }

  const std::shared_ptr<ice_caller> caller{std::make_shared<ice_caller>()};

 private:
  void close() {
    error_code ignored;
    socket_.close(ignored);
    frame_timer_.cancel();
    count_bytes();
    port_.connections_.erase(shared_from_this());
  }

  void count_bytes() {
    share_.hold(socket_.is_open() ? input_.size() + open_bytes_ + unsent_.size() + being_sent_.size() : 0);
  }

  /// Starts or cancels the timer for a partly received frame. The deadline is for a whole frame, so a client cannot
  /// extend it by sending a byte now and then.
  void time_frame(bool is_new_frame) {
    const bool was_timing = std::exchange(is_timing_, !input_.empty());
    if (was_timing && !is_timing_) frame_timer_.cancel();
    if (!is_timing_ || (was_timing && !is_new_frame)) return;
    frame_timer_.expires_after(frame_time_max);
    frame_timer_.async_wait([self = shared_from_this()](error_code was_cancelled) {
      if (!was_cancelled) self->close();
    });
  }

  void read() {
    const auto known = input_.size();
    input_.resize(known + ice_read_bytes);
    socket_.async_read_some(asio::buffer(input_) + known,
                            [self = shared_from_this(), known](error_code failure, std::size_t size) {
                              self->input_.resize(known + size);
                              if (self->is_closing_) self->input_.clear();
                              failure || !self->take_frames() ? self->close() : self->read();
                            });
  }

  /// Dispatches the complete frames in the input buffer. Returns false if the connection must be closed.
  bool take_frames() {
    byte_view rest = input_;
    while (rest.size() >= frame_header_bytes) {
      const auto size = size_of_frame(rest);
      if (!size) return false;
      if (rest.size() < *size) break;
      auto requests = read_requests(rest.first(*size));
      if (!requests) return false;
      rest = rest.subspan(*size);
      for (auto& request : *requests) {
        open_bytes_ += weight_of(request);
        if (open_bytes_ > open_request_bytes_max) return false;
        port_.take_(std::make_shared<ice_call>(std::move(request), shared_from_this()));
      }
    }
    const bool has_taken_frame = rest.size() != input_.size();
    input_.erase(input_.begin(), input_.end() - std::ssize(rest));
    if (has_taken_frame && input_.capacity() > kept_buffer_bytes_max) input_.shrink_to_fit();
    time_frame(has_taken_frame);
    if (open_bytes_ != 0) port_.schedule_heartbeats();
    count_bytes();
    return socket_.is_open();
  }

  void write() {
    if (!being_sent_.empty() || unsent_.empty()) return;
    being_sent_.swap(unsent_);
    asio::async_write(socket_, asio::buffer(being_sent_), [self = shared_from_this()](error_code failure, std::size_t) {
      self->being_sent_.clear();
      if (self->being_sent_.capacity() > kept_buffer_bytes_max) self->being_sent_.shrink_to_fit();
      failure ? self->close() : self->write();
      self->count_bytes();
    });
  }

  tcp::socket socket_;
  ice_port& port_;
  daemon::port_budget::share share_;
  asio::steady_timer frame_timer_{socket_.get_executor()};
  bool is_timing_{false};
  bytes input_;
  bytes being_sent_;
  bytes unsent_;
  std::size_t open_bytes_{0};
  bool is_closing_{false};
};

ice_call::ice_call(ice_request asked, const std::shared_ptr<ice_connection>& from)
    : request{std::move(asked)}, caller{from->caller}, connection_{from} {}

void ice_call::answer(const ice_answer& given) {
  const auto connection = connection_.lock();
  if (!std::exchange(is_answered_, true) && connection) connection->reply(request, given);
}

ice_port::ice_port(asio::io_context& context, std::vector<os::file_descriptor> sockets,
                   std::function<void(const call_pointer&)> take, event_log& log)
    : acceptor_{context, std::move(sockets), std::bind_front(&ice_port::on_accepted, this)},
      heartbeat_timer_{context},
      take_{std::move(take)},
      budget_{std::make_shared<daemon::port_budget>(daemon::full_port_log{"Muster.Node.Locator.Endpoint", &log})},
      connections_max_{ice_connections_max} {
  // Limit the connections to a quarter of the file descriptor limit, to leave enough for the node's servers.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    connections_max_ = std::min<std::size_t>(connections_max_, files.rlim_max / 4);
  }
}

void ice_port::on_accepted(tcp::socket socket) {
  if (connections_.size() >= connections_max_) return budget_->log().write_connections(connections_max_);
  const auto connection = *connections_.insert(std::make_shared<ice_connection>(std::move(socket), *this)).first;
  connection->start();
  if (!acceptor_.is_open()) connection->ask_to_close();
}

void ice_port::schedule_heartbeats() {
  if (std::exchange(is_heartbeat_scheduled_, true)) return;
  heartbeat_timer_.expires_after(std::chrono::milliseconds{500});
  heartbeat_timer_.async_wait([this](error_code) {
    is_heartbeat_scheduled_ = false;
    for (const auto& connection : connections_) {
      if (connection->send_heartbeat()) schedule_heartbeats();
    }
  });
}

std::vector<os::file_descriptor> ice_port::close() {
  for (const auto& connection : connections_) connection->ask_to_close();
  return acceptor_.release();
}

}  // namespace muster::grid::local_locator
