#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "muster/client/agent.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/eventually.hpp"

namespace muster::client {

/// A server on loopback that misbehaves as a test tells it to. Real agents are in tests/integration/test_client.py.
class fake_agent {
 public:
  struct answer {
    int status{200};
    std::string body{"[]"};
    std::string headers{};  ///< each ends with CR LF
    bool has_index{true};
  };

  fake_agent() {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    if (::bind(listener_, generic, size) != 0 || ::listen(listener_, 64) != 0) throw std::runtime_error{"no port"};
    ::getsockname(listener_, generic, &size);
    url_ = fmt::format("127.0.0.1:{}", ntohs(address.sin_port));
    acceptor_ = std::thread{[this] {
      std::vector<std::jthread> connections;
      for (int socket = 0; (socket = ::accept(listener_, nullptr, nullptr)) >= 0;) {
        connections.emplace_back([this, socket] { serve(socket); });
      }
    }};
  }
  ~fake_agent() {
    hang(false);
    answer_reads({.status = 500});
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    ::close(listener_);
  }

  [[nodiscard]] agent client(std::string token = "") { return agent{{url_, std::move(token), "", &log}}; }

  /// Also ends the blocking queries.
  void answer_reads(answer next) {
    const std::lock_guard lock{mutex_};
    read_answer_ = std::move(next);
    ++index_;
    changed_.notify_all();
  }
  void list(const std::vector<int>& ports, std::string headers = "") {
    std::string entries;
    for (const int port : ports) {
      entries += fmt::format(R"({}{{"Node":{{"Address":"10.0.0.1"}},"Service":{{"ID":"i{}","Port":{},"Tags":null}}}})",
                             entries.empty() ? "" : ",", port, port);
    }
    answer_reads({.body = "[" + entries + "]", .headers = std::move(headers)});
  }
  void hang(bool is_hanging) {
    const std::lock_guard lock{mutex_};
    is_hanging_ = is_hanging;
    changed_.notify_all();
  }
  /// Answers 403 to each write that contains this text.
  void refuse(std::string part) {
    const std::lock_guard lock{mutex_};
    refused_part_ = std::move(part);
  }

  /// How many requests so far contain this text.
  [[nodiscard]] std::ptrdiff_t count(std::string_view part) const {
    const std::lock_guard lock{mutex_};
    return std::ranges::count_if(requests_, [&](const auto& request) { return request.find(part) != request.npos; });
  }
  [[nodiscard]] bool gets(std::string_view part, int times = 1) const {
    return tests::eventually([&] { return count(part) >= times; });
  }

  tests::event_recorder log;

 private:
  void serve(int socket) {
    std::string request;
    const auto is_whole = [&] {
      return request.find("\r\n\r\n") != request.npos &&
             (request.find("/register ") == request.npos || request.ends_with("}}"));
    };
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0; !is_whole() && (size = ::read(socket, buffer.data(), buffer.size())) > 0;) {
      request.append(buffer.data(), static_cast<std::size_t>(size));
    }
    const auto out = answer_to(request);
    const auto text = fmt::format("HTTP/1.1 {} X\r\nConnection: close\r\n{}Content-Length: {}\r\n\r\n{}", out.status,
                                  out.headers, out.body.size(), out.body);
    ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
    ::close(socket);
  }

  answer answer_to(const std::string& request) {
    std::unique_lock lock{mutex_};
    requests_.push_back(request);
    changed_.wait(lock, [&] { return !is_hanging_; });
    if (!request.starts_with("GET")) return {.status = request.find(refused_part_) != request.npos ? 403 : 200};
    changed_.wait(lock, [&] { return request.find(fmt::format("index={} ", index_)) == request.npos; });
    auto out = read_answer_;
    if (out.has_index) out.headers += fmt::format("X-Consul-Index: {}\r\n", index_);
    return out;
  }

  const int listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string url_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  answer read_answer_;
  int index_{1};
  bool is_hanging_{false};
  std::string refused_part_{"nothing"};
  std::vector<std::string> requests_;
  std::thread acceptor_;
};

}  // namespace muster::client
