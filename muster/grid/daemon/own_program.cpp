#include "muster/grid/daemon/own_program.hpp"

#include <fcntl.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "muster/config/number_text.hpp"

namespace muster::os {
namespace {

constexpr const char* successor_variable = "MUSTER_IS_SUCCESSOR";

std::vector<char*> to_pointers(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const auto& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

error execution_failure(const std::filesystem::path& path) {
  return {errc::unavailable,
          fmt::format("cannot execute '{}': {}", path.string(), std::generic_category().message(errno))};
}

}  // namespace

own_program::own_program() : is_successor_{std::getenv(successor_variable) != nullptr} {
  ::unsetenv(successor_variable);
  std::error_code ignored;
  directory_ = std::filesystem::current_path(ignored);
  path_ = directory_ / reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  std::ifstream command_line{"/proc/self/cmdline"};
  for (std::string argument; std::getline(command_line, argument, '\0');) arguments_.push_back(argument);
  for (char** variable = environ; *variable != nullptr; ++variable) variables_.emplace_back(*variable);
  variables_.push_back(std::string{successor_variable} + "=1");
  ::getrlimit(RLIMIT_NOFILE, &open_files_);
}

bool own_program::is_in_first_directory() const {
  std::error_code ignored;
  return std::filesystem::current_path(ignored) == directory_;
}

result<void> own_program::check() const {
  return ::access(path_.c_str(), X_OK) == 0 ? result<void>{} : fail(execution_failure(path_));
}

error own_program::replace() const {
  // Ice does not mark its sockets to be closed.
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc/self/fd", ignored}) {
    const auto number = config::parse_integer(entry.path().filename().string()).value_or(0);
    if (number > STDERR_FILENO) ::fcntl(static_cast<int>(number), F_SETFD, FD_CLOEXEC);
  }
  std::fflush(nullptr);
  std::filesystem::current_path(directory_, ignored);
  ::setrlimit(RLIMIT_NOFILE, &open_files_);
  ::execve(path_.c_str(), to_pointers(arguments_).data(), to_pointers(variables_).data());
  return execution_failure(path_);
}

}  // namespace muster::os
