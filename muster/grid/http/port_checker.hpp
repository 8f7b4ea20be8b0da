#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

struct port_check {
  std::string host;
  std::uint16_t port{0};
  std::string path;     ///< if empty, a connection is enough; otherwise `GET` must give a status from 200 to 399
  bool has_tls{false};  ///< the certificate is not verified: a check sends nothing secret, and asks only for life
  duration timeout{};
};

/// Checks whether programs answer at their ports. One thread runs all checks.
class port_checker {
 public:
  port_checker();
  port_checker(const port_checker&) = delete;
  port_checker& operator=(const port_checker&) = delete;
  /// Drops the checks that are running.
  ~port_checker();

  /// Calls `done` on the checker's thread, within the timeout. Any thread may call it.
  void run(port_check check, std::function<void(const result<void>&)> done);

 private:
  struct loop;
  std::unique_ptr<loop> loop_;
};

}  // namespace muster::os
