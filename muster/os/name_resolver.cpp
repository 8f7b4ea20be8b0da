#include "muster/os/name_resolver.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstddef>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "muster/base/mutex.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/native_address.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

constexpr std::size_t running_lookups_max = 1024;
constexpr std::size_t known_names_max = 2048;
/// How long the answer of a slow lookup counts as current. It came too late for its callers, so the next ones get it.
constexpr std::chrono::seconds late_answer_lifetime{30};

resolution failure_of(const std::string& host, std::string_view cause) {
  return {.failure = fmt::format("the host name '{}' cannot be resolved: {}", host, cause)};
}

resolution query(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* addresses = nullptr;
  if (const int status = ::getaddrinfo(host.c_str(), nullptr, &hints, &addresses); status != 0) {
    return failure_of(host, ::gai_strerror(status));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{addresses, &::freeaddrinfo};
  resolution out{.is_confirmed = true};
  for (const addrinfo* entry = addresses; entry != nullptr; entry = entry->ai_next) {
    const auto address = native_address::copy_of(entry->ai_addr).transform(&native_address::host);
    if (address && !std::ranges::contains(out.addresses, *address)) out.addresses.push_back(*address);
  }
  return out;
}

struct waiter {
  const name_resolver* owner{nullptr};
  bool takes_last_addresses{false};
  name_resolver::handler on_done{};
};

struct name_entry {
  enum class stage : std::uint8_t { idle, running, slow };

  stage lookup{stage::idle};
  bool is_kept{false};  ///< a caller uses the name's last addresses, so the entry outlives its lookup
  std::optional<resolution> last{};
  instant current_until{};  ///< set if `last` is the answer of a slow lookup
  instant requested_at{};
  std::vector<waiter> waiters{};

  /// The answer for a caller that does not wait for the running lookup.
  [[nodiscard]] resolution interim_answer() const {
    auto out = *last;
    out.is_confirmed &= now() < current_until;
    return out;
  }
};

/// The lookups and the last addresses of the whole process. No callback runs, or is destroyed, under `mutex`.
struct name_table {
  checked_mutex mutex;
  std::condition_variable lookup_ended;
  std::map<std::string, name_entry> names MUSTER_GUARDED_BY(mutex);
  std::size_t running_count MUSTER_GUARDED_BY(mutex){0};

  checked_mutex save_mutex;  ///< locked before `mutex`
  std::function<void(const host_table&)> save MUSTER_GUARDED_BY(save_mutex);

  /// Returns false if the lookup cannot start.
  bool request(const std::string& host, waiter caller) {
    mutex_lock lock{mutex};
    if (names.size() >= known_names_max && !names.contains(host)) {
      // Forget the name that has been idle for the longest time. There is one, because fewer lookups may run.
      names.erase(std::ranges::min_element(names, {}, [](const auto& item) {
        return item.second.lookup == name_entry::stage::idle ? item.second.requested_at : instant_never;
      }));
    }
    auto& entry = names[host];
    entry.requested_at = now();
    entry.is_kept |= caller.takes_last_addresses;
    if (entry.lookup == name_entry::stage::idle && start_thread(host)) entry.lookup = name_entry::stage::running;
    if (caller.takes_last_addresses && entry.last && entry.lookup != name_entry::stage::running) {
      const auto answer = entry.interim_answer();
      lock.unlock();
      caller.on_done(answer);
      return true;
    }
    if (entry.lookup == name_entry::stage::idle) return false;
    entry.waiters.push_back(std::move(caller));
    return true;
  }

  bool start_thread(const std::string& host) MUSTER_REQUIRES(mutex) {
    if (running_count >= running_lookups_max) return false;
    auto thread = try_start_thread("names", [this, host] { run_lookup(host); });
    if (!thread) return false;
    thread->detach();
    ++running_count;
    return true;
  }

  void run_lookup(const std::string& host) {
    // getaddrinfo(3) has no timeout, so it runs on a second thread, or on this one if no other can be started.
    std::packaged_task lookup{[&] { return query(host); }};
    auto answer = lookup.get_future();
    const auto thread = try_start_thread<std::jthread>("names", std::ref(lookup));
    if (!thread) lookup();
    const auto takes_over = [&](duration limit) { return answer.wait_for(limit) == std::future_status::timeout; };
    if (takes_over(name_resolver::refresh_timeout)) {
      answer_from_memory(host);
      if (takes_over(name_resolver::lookup_timeout)) {
        publish(host, failure_of(host, "the name servers do not answer"), name_entry::stage::slow);
      }
    }
    publish(host, answer.get(), name_entry::stage::idle);
    const mutex_guard lock{mutex};
    --running_count;
    lookup_ended.notify_all();
  }

  void answer_from_memory(const std::string& host) {
    mutex_lock lock{mutex};
    auto& entry = names.at(host);
    entry.lookup = name_entry::stage::slow;
    if (!entry.last) return;
    const auto answer = entry.interim_answer();
    const auto answered = take_waiters(entry, [](const waiter& one) { return one.takes_last_addresses; });
    lock.unlock();
    for (const auto& one : answered) one.on_done(answer);
  }

  void publish(const std::string& host, resolution answer, name_entry::stage next) {
    mutex_lock lock{mutex};
    auto& entry = names.at(host);
    const auto before = entry.last.value_or(resolution{});
    if (!answer.is_confirmed) answer.addresses = before.addresses;
    const bool must_save = entry.is_kept && !std::ranges::is_permutation(before.addresses, answer.addresses);
    const bool is_late = std::exchange(entry.lookup, next) == name_entry::stage::slow;
    entry.current_until = is_late ? now() + late_answer_lifetime : instant{};
    entry.last = answer;
    const auto answered = std::exchange(entry.waiters, {});
    if (!entry.is_kept && next == name_entry::stage::idle) names.erase(host);
    lock.unlock();
    for (const auto& one : answered) one.on_done(answer);
    if (must_save) save_last_addresses();
  }

  void save_last_addresses() {
    const mutex_guard saving{save_mutex};
    host_table content;
    mutex_lock lock{mutex};
    for (const auto& [host, entry] : names) {
      if (entry.is_kept && entry.last && entry.last->usable()) content[host] = entry.last->addresses;
    }
    lock.unlock();
    if (save) save(content);
  }

  static std::vector<waiter> take_waiters(name_entry& entry, const std::function<bool(const waiter&)>& is_taken) {
    std::vector<waiter> out;
    for (auto& one : std::exchange(entry.waiters, {})) (is_taken(one) ? out : entry.waiters).push_back(std::move(one));
    return out;
  }
};

name_table& process_names() {
  static auto* const table = new name_table;  // never destroyed, because a lookup may still run when the process exits
  return *table;
}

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

result<std::vector<std::string>> resolution::usable() const {
  if (addresses.empty()) return fail(error{errc::not_found, failure});
  return addresses;
}

name_resolver::~name_resolver() {
  std::vector<std::vector<waiter>> dropped;
  const mutex_guard lock{process_names().mutex};
  for (auto& [host, entry] : process_names().names) {
    dropped.push_back(name_table::take_waiters(entry, [this](const waiter& one) { return one.owner == this; }));
  }
}

void name_resolver::resolve(const std::string& host, const handler& on_done) {
  if (is_numeric_host(host)) return on_done(query(host));
  if (process_names().request(host, {this, /*takes_last_addresses=*/true, on_done})) return;
  on_done(failure_of(
      host, fmt::format("too many lookups are running, or no thread can start; if so, {}", thread_limit_advice)));
}

bool name_resolver::look_up(const std::string& host, callback on_done) {
  const auto pass_on = [on_done = std::move(on_done)](const resolution& found) {
    on_done(found.is_confirmed ? found.usable() : fail(error{errc::not_found, found.failure}));
  };
  if (!is_numeric_host(host)) return process_names().request(host, {this, /*takes_last_addresses=*/false, pass_on});
  pass_on(query(host));
  return true;
}

resolution resolve_host(const std::string& host) {
  const auto answer = std::make_shared<std::promise<resolution>>();
  name_resolver resolver;
  resolver.resolve(host, [answer](const resolution& found) { answer->set_value(found); });
  return answer->get_future().get();
}

result<std::vector<std::string>> addresses_of(const std::string& host) { return resolve_host(host).usable(); }

void prefetch_host(const std::string& host) {
  if (!last_lookup_of(host)) name_resolver{}.resolve(host, [](const resolution&) {});
}

std::optional<resolution> last_lookup_of(const std::string& host) {
  const mutex_guard lock{process_names().mutex};
  const auto found = process_names().names.find(host);
  return found != process_names().names.end() ? found->second.last : std::nullopt;
}

void await_lookups() {
  mutex_lock lock{process_names().mutex};
  while (process_names().running_count != 0) process_names().lookup_ended.wait(lock);
}

void restore_last_addresses(const host_table& stored) {
  const mutex_guard lock{process_names().mutex};
  for (const auto& [host, addresses] : stored) {
    process_names().names.try_emplace(host, name_entry{.is_kept = true, .last = resolution{addresses}});
  }
}

void keep_last_addresses(std::function<void(const host_table&)> save) {
  mutex_lock saving{process_names().save_mutex};
  process_names().save = std::move(save);
  saving.unlock();
  process_names().save_last_addresses();
}

}  // namespace muster::os
