#include "muster/os/name_resolver.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <utility>

#include "muster/os/file.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

constexpr std::size_t queued_lookups_max = 1000;

}  // namespace

std::string host_name() {
  std::array<char, 256> text{};
  if (::gethostname(text.data(), text.size() - 1) != 0 || text.front() == '\0') return "host";
  return text.data();
}

bool is_numeric_host(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> ignored{};
  // Remove the suffix "%interface" that a link-local IPv6 address may have.
  const std::string address = host.substr(0, host.find('%'));
  return ::inet_pton(AF_INET, address.c_str(), ignored.data()) == 1 ||
         ::inet_pton(AF_INET6, address.c_str(), ignored.data()) == 1;
}

bool may_be_own_address(const std::string& host) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return true;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned{found, &::freeaddrinfo};
  const file_descriptor probe{::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  return !probe || ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0 || errno != EADDRNOTAVAIL;
}

result<std::vector<std::string>> addresses_of(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* addresses = nullptr;
  if (const int status = ::getaddrinfo(host.c_str(), nullptr, &hints, &addresses); status != 0) {
    return fail(errc::not_found, "the host name '{}' cannot be resolved: {}", host,
                std::string_view{::gai_strerror(status)});
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{addresses, &::freeaddrinfo};
  std::vector<std::string> out;
  for (const addrinfo* entry = addresses; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
      continue;
    }
    std::string address{text.data()};
    if (std::ranges::find(out, address) == out.end()) out.push_back(std::move(address));
  }
  return out;
}

struct name_resolver::state {
  struct lookup {
    std::string host;
    callback on_done;
  };

  std::mutex mutex;
  std::condition_variable changed;
  // Guarded by `mutex`.
  std::deque<lookup> queue;
  bool is_busy{false};
  bool is_stopping{false};
};

name_resolver::name_resolver() : state_{std::make_shared<state>()} {
  const scoped_signal_block signal_block;
  thread_ = std::thread{[shared = state_] { work(shared); }};
  pthread_setname_np(thread_.native_handle(), "names");
}

name_resolver::~name_resolver() {
  bool is_busy = false;
  std::deque<state::lookup> dropped;
  {
    const std::lock_guard lock{state_->mutex};
    state_->is_stopping = true;
    dropped.swap(state_->queue);
    is_busy = state_->is_busy;
  }
  state_->changed.notify_one();
  // getaddrinfo(3) cannot be interrupted, so detach a busy thread. That is safe: the thread co-owns the `state` and
  // uses nothing else of this object.
  if (is_busy) {
    thread_.detach();
  } else {
    thread_.join();
  }
}

bool name_resolver::look_up(std::string host, callback on_done) {
  {
    const std::lock_guard lock{state_->mutex};
    if (state_->queue.size() >= queued_lookups_max) return false;
    state_->queue.push_back({std::move(host), std::move(on_done)});
  }
  state_->changed.notify_one();
  return true;
}

void name_resolver::work(const std::shared_ptr<state>& shared) {
  std::unique_lock lock{shared->mutex};
  while (true) {
    shared->changed.wait(lock, [&] { return shared->is_stopping || !shared->queue.empty(); });
    if (shared->is_stopping) return;
    const auto next = std::move(shared->queue.front());
    shared->queue.pop_front();
    shared->is_busy = true;
    lock.unlock();
    auto answer = addresses_of(next.host);
    lock.lock();
    if (shared->is_stopping) return;
    lock.unlock();
    next.on_done(std::move(answer));
    lock.lock();
    shared->is_busy = false;
  }
}

}  // namespace muster::os
