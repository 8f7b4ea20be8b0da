#include "muster/net/page_server.hpp"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "muster/config/endpoint_text.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/sockets.hpp"

namespace muster::net {
namespace {

result<listening_sockets> listen_at_text(std::string_view address) {
  const std::string endpoint = expand_host_and_port(address, "tcp");
  const auto parsed = config::parse_endpoints(endpoint);
  if (endpoint == address || !parsed) {
    return fail(errc::invalid_argument, "'{}' must be HOST:PORT, such as 127.0.0.1:9090 or *:9090", address);
  }
  auto sockets =
      open_listener(parsed->front().host.value_or("*"), static_cast<std::uint16_t>(std::stoi(parsed->front().port)));
  if (sockets) return sockets;
  if (sockets.error().code == errc::already_exists) {
    return fail(errc::already_exists, "the address '{}' is already in use", address);
  }
  return fail(errc::invalid_argument, "this node cannot listen at '{}': {}", address, sockets.error().message);
}

std::string_view status_line_of(http_page::status outcome) {
  switch (outcome) {
    case http_page::status::ok: return "200 OK";
    case http_page::status::bad_request: return "400 Bad Request";
    case http_page::status::not_found: return "404 Not Found";
    case http_page::status::method_not_allowed: return "405 Method Not Allowed";
    case http_page::status::unavailable: break;
  }
  return "503 Service Unavailable";
}

std::string header_of(const http_page& page) {
  return fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nAllow: GET, HEAD\r\nCache-Control: no-store\r\n"
      "X-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n",
      status_line_of(page.outcome), page.content_type, page.body.size());
}

/// Returns the text before the first space, and removes that text and the space from `line`.
std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

}  // namespace

result<std::unique_ptr<page_server>> page_server::open(std::string_view address) {
  auto sockets = listen_at_text(address);
  if (!sockets) return fail(std::move(sockets).error());
  std::unique_ptr<page_server> server{new page_server{*std::move(sockets)}};
  if (auto started = server->loop_.start("cluster-http"); !started) return fail(std::move(started).error());
  return server;
}

void page_server::serve(page_map pages) {
  pages_ = std::move(pages);
  for (const auto& socket : listening_.streams) loop_.post([this, number = socket.get()] { accept(number); });
}

void page_server::accept(int socket) {
  auto accepted = accept_from(socket);
  if (!accepted) return loop_.after(accept_pause, [this, socket] { accept(socket); });
  loop_.when_ready(socket, readiness::readable, [this, socket] { accept(socket); });
  if (!*accepted) return;
  if (exchanges_.size() == connections_max) close(exchanges_.begin()->first);
  const std::uint64_t number = ++accepted_count_;
  exchanges_.emplace(number, exchange{*std::move(accepted)});
  loop_.after(connection_timeout, [this, number] { close(number); });
  advance(number);
}

void page_server::advance(std::uint64_t number) {
  const auto found = exchanges_.find(number);
  if (found == exchanges_.end()) return;
  auto& [socket, request, response, written_bytes] = found->second;
  // After responding, keep reading until the client closes. Closing with unread input would reset the connection.
  if (written_bytes < response.size()) {
    const std::string_view rest = std::string_view{response}.substr(written_bytes);
    const auto size = ::send(socket.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (size < 0 && errno != EAGAIN) return close(number);
    if (size > 0) written_bytes += static_cast<std::size_t>(size);
    if (written_bytes == response.size()) ::shutdown(socket.get(), SHUT_WR);
  } else {
    std::array<char, 4096> buffer{};
    const auto size = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (size == 0 || (size < 0 && errno != EAGAIN)) return close(number);
    if (size > 0 && response.empty()) {
      request.append(buffer.data(), static_cast<std::size_t>(size));
      if (request.contains('\n') || request.size() > request_bytes_max) response = respond(pages_, request);
    }
  }
  loop_.when_ready(socket.get(), written_bytes < response.size() ? readiness::writable : readiness::readable,
                   [this, number] { advance(number); });
}

void page_server::close(std::uint64_t number) {
  if (const auto closed = exchanges_.extract(number)) loop_.forget(closed.mapped().socket.get());
}

std::string page_server::respond(const page_map& pages, std::string_view request) {
  std::string_view line = request.substr(0, request.find('\n'));
  const std::string_view method = take_word(line);
  const std::string_view target = take_word(line);
  const auto found = pages.find(target.substr(0, target.find('?')));
  http_page page;
  if (!line.starts_with("HTTP/1.")) {
    page = {http_page::status::bad_request, "This port speaks only HTTP/1, without TLS.\n"};
  } else if (method != "GET" && method != "HEAD") {
    page = {http_page::status::method_not_allowed, "This port takes only GET and HEAD.\n"};
  } else if (found == pages.end()) {
    page = {http_page::status::not_found, "There is no such page. These exist:\n"};
    for (const auto& [path, make] : pages) page.body += path + '\n';
  } else {
    page = found->second();
  }
  return method == "HEAD" ? header_of(page) : header_of(page) + page.body;
}

}  // namespace muster::net
