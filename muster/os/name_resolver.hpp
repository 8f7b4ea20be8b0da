#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::os {

/// The name of this machine, or "host" if it has no name.
[[nodiscard]] std::string host_name();

/// True if `host` is an IPv4 or IPv6 address, and false if it is a name that must be looked up.
[[nodiscard]] bool is_numeric_host(const std::string& host);

/// Returns false only if `host` is an IP address that certainly does not belong to this machine.
[[nodiscard]] bool may_be_own_address(const std::string& host);

/// Returns the host's numeric addresses in order of preference, without duplicates, or `not_found`. Blocks until the
/// name servers answer.
[[nodiscard]] result<std::vector<std::string>> addresses_of(const std::string& host);

/// Resolves host names one at a time on its own thread, because a name server can be slow.
class name_resolver {
 public:
  /// Receives the result of `addresses_of`.
  using callback = std::function<void(result<std::vector<std::string>>)>;

  name_resolver();
  name_resolver(const name_resolver&) = delete;
  name_resolver& operator=(const name_resolver&) = delete;
  /// Does not wait for a running lookup. Its result and all queued lookups are dropped. If a lookup has just
  /// finished, its callback may still run after the destructor returns.
  ~name_resolver();

  /// Queues a lookup; `on_done` runs on the resolver's thread. Returns false if 1,000 lookups are already queued.
  /// Thread-safe.
  bool look_up(std::string host, callback on_done);

 private:
  struct state;
  static void work(const std::shared_ptr<state>& shared);

  std::shared_ptr<state> state_;
  std::thread thread_;
};

}  // namespace muster::os
