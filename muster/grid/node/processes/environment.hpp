#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/node/processes/account.hpp"

namespace muster::grid::node::processes {

class environment {
 public:
  enum class values : bool { expanded, literal };

  /// This process's variables, except those that a service manager sets for this process only, such as NOTIFY_SOCKET.
  [[nodiscard]] static environment inherited();
  /// Sets a variable in this process that `inherited` does not pass on, even after a reload. Only one such variable is
  /// supported. Call it before the process starts a thread.
  static void set_private_variable(const char* name, const char* value);

  /// A copy with changes: `NAME=value` sets a variable, and `NAME` alone removes it. Unless values are literal, `$NAME`
  /// and `${NAME}` in them are expanded from the unchanged environment. An unset variable expands to the empty string.
  /// So does a `$` without a name, unless it is the last character.
  [[nodiscard]] environment with_changes(std::span<const std::string> changes, values kind = values::expanded) const;

  /// A copy without the variables that supply access tokens, such as MUSTER_TOKEN.
  [[nodiscard]] environment without_tokens() const;
  /// A copy without the variables that supply access tokens, and without the path of this process's systemd
  /// credentials.
  [[nodiscard]] environment without_secrets() const;
  /// A copy without the variables that describe this process's user and its session, such as HOME and XDG_RUNTIME_DIR.
  [[nodiscard]] environment without_user() const;
  /// A copy with only the few variables that hold no secrets and that most programs need, such as PATH, LANG and TZ.
  [[nodiscard]] environment only_public() const;
  /// A copy that has HOME, USER, LOGNAME and SHELL. Those that are missing come from the account.
  [[nodiscard]] environment with_user(const account& user) const;
  /// A copy in which MUSTER_ADDR is `url`, unless the variable is set already or `url` is empty.
  [[nodiscard]] environment with_agent(const std::string& url) const;

  /// `NAME=value` for each variable.
  [[nodiscard]] std::vector<std::string> entries() const;

  /// The paths to try, in order: `program` itself if it contains a `/`, else `program` in each directory of PATH.
  [[nodiscard]] std::vector<std::string> paths_for(const std::string& program) const;

 private:
  [[nodiscard]] std::string expanded(std::string_view text) const;

  /// A copy without these variables. A name that ends with `_` is a prefix, and matches all names that begin with it.
  [[nodiscard]] environment without(std::initializer_list<std::string_view> names) const;

  std::map<std::string, std::string, std::less<>> variables_;
};

}  // namespace muster::grid::node::processes
