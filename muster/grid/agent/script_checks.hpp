#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include "muster/grid/node/processes/script_runner.hpp"
#include "muster/grid/services/probe.hpp"

namespace muster::grid::agent {

/// Fails with `permission_denied` if any user except root and this process's user could change or replace the file.
[[nodiscard]] result<void> check_may_define_scripts(const std::filesystem::path& file);

/// Runs the checks that are scripts, with Consul's rule: the exit code 0 passes, 1 is a warning, and all else fails.
class script_checks {
 public:
  /// `user` is the account that runs the scripts, written like `user` in a server's descriptor.
  script_checks(node::processes::process_tools tools, std::string user) : user_{std::move(user)}, runner_{tools} {}

  /// Starts the check's script. Calls `done` once on any thread, unless this object is destroyed first.
  void run(const catalog::check_definition& check, const std::function<void(services::probe_outcome)>& done);

 private:
  const std::string user_;
  node::processes::script_runner runner_;
};

}  // namespace muster::grid::agent
