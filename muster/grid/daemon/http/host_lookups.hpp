#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::os {

/// Resolves host names concurrently, with one thread for each name, so that a dead name server does not delay other
/// names. Concurrent requests for the same name share one lookup. Not thread-safe. The destructor does not wait for
/// running lookups.
class host_lookups {
 public:
  using addresses = result<std::vector<std::string>>;
  using lookup_done = std::function<void(const addresses&)>;
  /// Queues a job for the thread that uses this object. No job may run after the object is destroyed.
  using poster = std::function<void(std::function<void()>)>;

  explicit host_lookups(poster post) : post_{std::move(post)} {}

  /// Resolves `host` and passes the result to `done`. For an IP address and for `localhost`, `done` is called at once.
  void resolve(const std::string& host, lookup_done done);

 private:
  struct lookup {
    std::vector<lookup_done> waiters;
    std::unique_ptr<name_resolver> resolver;  ///< null while the name is queued
  };

  void start_queued();
  void finish(const std::string& host, const addresses& found);

  const poster post_;
  std::map<std::string, lookup> lookups_;
  std::deque<std::string> queued_;
  std::vector<std::unique_ptr<name_resolver>> idle_resolvers_;
};

}  // namespace muster::os
