#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"

namespace muster::grid::daemon {

/// Logs that a port has reached a limit, at most every ten seconds. Not thread-safe.
class full_port_log {
 public:
  /// `port` is the name of the property that configures the port. `log` may be null.
  explicit full_port_log(std::string port = {}, event_log* log = nullptr) : port_{std::move(port)}, log_{log} {}

  void write(std::string_view reason);
  void write_connections(std::size_t connections_max);

 private:
  std::string port_;
  event_log* log_;
  instant next_line_at_{};
};

/// Limits the memory that all unfinished requests of one port may take together. Beyond the limit, the largest request
/// is dropped, so that stalled clients cannot lock out clients with small requests. One thread may use the budget and
/// its shares at a time.
class port_budget {
 public:
  static constexpr std::size_t usual_bytes_max = std::size_t{128} << 20U;

  /// The part of the budget that one connection holds.
  class share {
   public:
    /// `evict` is called when the budget is exceeded and this share is the largest. `evict` must drop the connection's
    /// request and free its memory. It must not destroy a share.
    share(std::shared_ptr<port_budget> budget, std::function<void()> evict);
    share(const share&) = delete;
    share& operator=(const share&) = delete;
    ~share();

    /// Sets the size of this share. An increase may evict any share of the budget, including this one.
    void hold(std::size_t bytes);

   private:
    void set(std::size_t bytes) noexcept;

    const std::shared_ptr<port_budget> budget_;
    const std::function<void()> evict_;
    std::size_t bytes_{0};
  };

  explicit port_budget(full_port_log log, std::size_t bytes_max = usual_bytes_max)
      : log_{std::move(log)}, bytes_max_{bytes_max} {}

  [[nodiscard]] full_port_log& log() noexcept { return log_; }

 private:
  full_port_log log_;
  const std::size_t bytes_max_;
  std::size_t bytes_{0};
  std::set<share*> shares_;
};

}  // namespace muster::grid::daemon
