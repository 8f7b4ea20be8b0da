#include "muster/grid/node/processes/environment.hpp"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

namespace muster::grid::node::processes {
namespace {

/// The environment variable that names the one variable that child processes must not inherit.
constexpr const char* private_name_variable = "MUSTER_PRIVATE_VARIABLE";

/// A reference to an environment variable within a value: `$NAME` or `${NAME}`.
struct variable_reference {
  std::string_view name;  ///< as in IceGrid, it may be empty
  std::size_t length{};   ///< including `$` and braces; 0 if there is no reference
};

variable_reference reference_at_start(std::string_view text) {
  if (!text.starts_with('$') || text.size() == 1) return {};
  if (text.starts_with("${")) {
    const std::size_t closing = text.find('}');
    if (closing == std::string_view::npos) return {};
    return {text.substr(2, closing - 2), closing + 1};
  }
  std::size_t end = 1;
  while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) != 0 || text[end] == '_')) ++end;
  return {text.substr(1, end - 1), end};
}

bool is_among(std::initializer_list<std::string_view> names, const std::string& variable) {
  return std::ranges::any_of(names, [&](std::string_view name) {
    return name.ends_with('_') ? variable.starts_with(name) : variable == name;
  });
}

}  // namespace

environment environment::inherited() {
  environment out;
  for (char** variable = ::environ; variable != nullptr && *variable != nullptr; ++variable) {
    const std::string_view entry = *variable;
    const std::size_t equals = entry.find('=');
    if (equals != std::string_view::npos) out.variables_.emplace(entry.substr(0, equals), entry.substr(equals + 1));
  }
  for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_PID", "LISTEN_FDS",
                           "LISTEN_FDNAMES", "JOURNAL_STREAM", "INVOCATION_ID"}) {
    out.variables_.erase(name);
  }
  if (const auto entry = out.variables_.extract(private_name_variable)) out.variables_.erase(entry.mapped());
  return out;
}

void environment::set_private_variable(const char* name, const char* value) {
  ::setenv(private_name_variable, name, /*replace=*/1);
  ::setenv(name, value, /*replace=*/1);
}

environment environment::with_changes(std::span<const std::string> changes, values kind) const {
  environment out = *this;
  for (const std::string& change : changes) {
    if (const std::size_t equals = change.find('='); equals != std::string::npos) {
      const auto value = change.substr(equals + 1);
      out.variables_[change.substr(0, equals)] = kind == values::expanded ? expanded(value) : value;
    } else {
      out.variables_.erase(change);
    }
  }
  return out;
}

environment environment::without(std::initializer_list<std::string_view> names) const {
  environment out = *this;
  std::erase_if(out.variables_, [&](const auto& variable) { return is_among(names, variable.first); });
  return out;
}

environment environment::only_public() const {
  environment out = *this;
  // The locale's variables are named one by one, because people use other names with `LC_` to pass values through ssh.
  std::erase_if(out.variables_, [](const auto& variable) {
    return !is_among({"PATH", "LANG", "LANGUAGE", "LC_ALL", "LC_COLLATE", "LC_CTYPE", "LC_MESSAGES", "LC_MONETARY",
                      "LC_NUMERIC", "LC_TIME", "TZ", "MUSTER_ADDR", "MUSTER_CACERT"},
                     variable.first);
  });
  return out;
}

environment environment::without_tokens() const {
  return without({"MUSTER_TOKEN", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_TOKEN_FILE"});
}

environment environment::without_secrets() const { return without_tokens().without({"CREDENTIALS_DIRECTORY"}); }

environment environment::without_user() const {
  return without({"HOME", "USER", "LOGNAME", "SHELL", "MAIL", "SUDO_", "SSH_", "XAUTHORITY", "DBUS_SESSION_BUS_ADDRESS",
                  "XDG_RUNTIME_DIR", "XDG_SESSION_", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME",
                  "XDG_STATE_HOME"});
}

environment environment::with_user(const account& user) const {
  environment out = *this;
  out.variables_.insert({{"HOME", user.home}, {"USER", user.name}, {"LOGNAME", user.name}, {"SHELL", user.shell}});
  return out;
}

environment environment::with_agent(const std::string& url) const {
  environment out = *this;
  if (!url.empty()) out.variables_.try_emplace("MUSTER_ADDR", url);
  return out;
}

std::string environment::expanded(std::string_view text) const {
  std::string out;
  while (!text.empty()) {
    const auto [name, length] = reference_at_start(text);
    if (length == 0 && text.starts_with("${")) return out.append(text);
    if (length == 0) {
      out += text.front();
      text.remove_prefix(1);
    } else {
      if (const auto found = variables_.find(name); found != variables_.end()) out += found->second;
      text.remove_prefix(length);
    }
  }
  return out;
}

std::vector<std::string> environment::entries() const {
  std::vector<std::string> out;
  out.reserve(variables_.size());
  for (const auto& [name, value] : variables_) out.emplace_back(name).append("=").append(value);
  return out;
}

std::vector<std::string> environment::paths_for(const std::string& program) const {
  if (program.contains('/')) return {program};
  const auto found = variables_.find("PATH");
  const std::string_view list = found == variables_.end() ? "/bin:/usr/bin" : std::string_view{found->second};
  std::vector<std::string> out;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::size_t end = std::min(list.find(':', begin), list.size());
    out.emplace_back(begin == end ? "." : list.substr(begin, end - begin)).append("/").append(program);
    begin = end + 1;
  }
  return out;
}

}  // namespace muster::grid::node::processes
