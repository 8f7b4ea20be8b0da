#include "muster/grid/node/processes/server_launcher.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <iterator>

#include "muster/base/control_characters.hpp"
#include "muster/base/trim.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/configuration.hpp"
#include "muster/grid/node/processes/environment_file.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"
#include "muster/grid/node/processes/output_journal.hpp"

namespace muster::grid::node::processes {
namespace {

/// The program that the `#!` line names. Empty if there is none, or if the file cannot be read.
std::string interpreter_of(const std::filesystem::path& program) {
  const os::file_descriptor file{::open(program.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  std::array<char, 257> start{};  // Linux reads at most 256 bytes of a `#!` line
  if (!file || ::read(file.get(), start.data(), start.size() - 1) < 2 || start[0] != '#' || start[1] != '!') return {};
  const auto line = trim(&start[2], " \t");
  return std::string{line.substr(0, line.find_first_of(" \t\n"))};
}

os::file_descriptor copy_of(const os::file_descriptor& file) {
  return os::file_descriptor{::fcntl(file.get(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1)};
}

/// If `stream` is a terminal, returns a write-only descriptor for it. A shell opens the terminal for reading too, so a
/// program that inherited `stream` could read what the operator types.
os::file_descriptor without_input(int stream) {
  if (::isatty(stream) != 1) return {};
  return os::file_descriptor{::open(fmt::format("/proc/self/fd/{}", stream).c_str(), O_WRONLY | O_NOCTTY | O_CLOEXEC)};
}

}  // namespace

server_launcher::server_launcher(options settings) : settings_{std::move(settings)} {
  // The node raises its own limit of open files. Its servers get the original limit, because select(2) fails with high
  // file descriptor numbers.
  ::getrlimit(RLIMIT_NOFILE, &server_file_limit_);
  const rlimit raised{server_file_limit_.rlim_max, server_file_limit_.rlim_max};
  node_file_limit_ = ::setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : server_file_limit_.rlim_cur;
}

result<void> server_launcher::check_open_file_limit(std::size_t running_servers) const {
  // The node holds one file descriptor for each running server. To stop the server it needs a second one, for the
  // connection to the server's `Ice::Process` object. The `output_limiter` holds two more.
  const std::size_t files_per_server = settings_.output_bytes_max != 0 && !settings_.output_directory.empty() ? 4 : 2;
  constexpr std::size_t files_reserved = 64;
  if ((running_servers + 1) * files_per_server + files_reserved <= node_file_limit_) return {};
  return fail(errc::limit_exceeded,
              "the node runs {} servers, and its limit of {} open files allows no more; raise the hard limit (ulimit "
              "-Hn, LimitNOFILE)",
              running_servers, node_file_limit_);
}

result<os::file_descriptor> server_launcher::open_output(const catalog::descriptor::server_plan& plan,
                                                         std::string_view property,
                                                         const std::optional<account>& user) const {
  if (settings_.output_directory.empty() || plan.communicators.empty()) return os::file_descriptor{};
  const std::string_view path = property_value(plan.communicators.front(), property);
  const std::string name = plan.id + (path.ends_with(".err") ? ".err" : ".out");
  if (path != fmt::format("{}/{}", settings_.output_directory, name)) return os::file_descriptor{};

  // Reopen the directory at each start, because an operator may have moved it.
  const auto logs = directory::open_or_make(settings_.output_directory);
  if (!logs) return fail(logs.error());
  os::file_descriptor out = logs->open_file(name, O_WRONLY | O_CREAT | O_APPEND);
  // Do not fail for a symbolic link (ELOOP) or a pipe (ENXIO), because the server opens such a file itself. Also
  // tolerate a full disk, which need not stop a server that does not use Ice.
  if (!out && errno != ELOOP && errno != ENXIO && errno != ENOSPC && errno != EDQUOT) {
    return logs->failure("open", name);
  }
  // The server also opens the file itself if it is not a regular file, or has several hard links. A hard link may lead
  // to another user's file, whose owner must not be changed below.
  struct stat status{};
  if (!out || ::fstat(out.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink > 1) {
    return os::file_descriptor{};
  }
  ::fcntl(out.get(), F_SETFL, O_APPEND);  // clears the O_NONBLOCK that `open_file` sets
  // Inside the server, Ice opens the file again as the server's user, so that user must own the file.
  if (user && status.st_uid != user->user && ::fchown(out.get(), user->user, user->group) != 0) {
    return logs->failure("change the owner of", name);
  }
  return out;
}

result<spawned_process> server_launcher::launch(const catalog::descriptor::server_plan& plan,
                                                const std::optional<account>& user, const std::string& configuration,
                                                std::uint64_t tag, instant deadline) const {
  if (plan.executable.empty()) {
    return fail(errc::invalid_argument, "the server's descriptor names no executable; set its `exe` attribute");
  }
  const auto from_file = read_environment_file(plan, user, settings_.environment_folder);
  if (!from_file) return fail(from_file.error());
  auto output = open_output(plan, "Ice.StdOut", user);
  if (!output) return fail(output.error());
  auto errors = open_output(plan, "Ice.StdErr", user);
  if (!errors) return fail(errors.error());

  std::vector<std::string> arguments{plan.executable};
  const bool uses_ice = catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(plan)).uses_ice;
  if (uses_ice) {
    std::ranges::remove_copy(plan.options, std::back_inserter(arguments), "");
    arguments.push_back("--Ice.Config=" + escaped_value(configuration));
  } else {
    arguments.append_range(plan.options);
    // If stdout and stderr go to the same file, they share one pipe. Two pipes would lose the order of the lines.
    const auto value_of = catalog::descriptor::properties_of(plan);
    const bool shares_file = *output && value_of("Ice.StdOut") == value_of("Ice.StdErr");
    // Write the combined log (the journal) only if `open_output` has opened the file, which proves that the path is in
    // the output directory.
    journal_request journal{*output ? journal_path_of(plan).string() : "", settings_.output_bytes_max};
    *output = copier_.pipe_to(std::move(*output), journal);
    journal.is_error_output = true;
    *errors = shares_file ? copy_of(*output) : copier_.pipe_to(std::move(*errors), journal);
  }
  using enum environment::values;
  const auto inherited = uses_ice ? inherited_by(user) : environment_of_program(user, plan.working_directory);
  const auto variables = inherited.with_changes(from_file->variables, literal)
                             .with_changes(plan.environment, uses_ice ? expanded : literal);
  auto child = spawn({
      .paths = variables.paths_for(plan.executable),
      .arguments = std::move(arguments),
      .variables = variables.entries(),
      .working_directory = plan.working_directory,
      .user = user,
      .groups = user ? groups_of(*user) : std::vector<gid_t>{},
      .standard_output = *output ? *std::move(output) : without_input(STDOUT_FILENO),
      .standard_error = *errors ? *std::move(errors) : without_input(STDERR_FILENO),
      .open_files = server_file_limit_,
      .tag = tag,
      .configuration = configuration,
      .deadline = deadline,
  });
  if (child) child->warning = from_file->warning;
  return child;
}

result<spawned_process> server_launcher::launch_command(const std::vector<std::string>& command,
                                                        const std::optional<account>& user, os::file_descriptor output,
                                                        instant deadline) const {
  const auto variables = environment_of_program(user, "/");
  ::fchmod(output.get(), DEFFILEMODE);  // let the command open /dev/stderr under any user
  auto errors = copy_of(output);
  if (!errors) {
    return fail(errc::limit_exceeded, "cannot set up the command's error output: {}", os::system_message(errno));
  }
  return spawn({
      .paths = variables.paths_for(command.front()),
      .arguments = command,
      .variables = variables.entries(),
      .working_directory = "/",
      .user = user,
      .groups = user ? groups_of(*user) : std::vector<gid_t>{},
      .standard_output = std::move(output),
      .standard_error = std::move(errors),
      .open_files = server_file_limit_,
      .deadline = deadline,
  });
}

result<void> server_launcher::check_paths(const catalog::descriptor::server_plan& plan,
                                          const std::optional<account>& user) const {
  const auto from_file = read_environment_file(plan, user, settings_.environment_folder);
  if (!from_file) return fail(from_file.error());
  using enum environment::values;
  const bool uses_ice = catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(plan)).uses_ice;
  const auto paths = inherited_by(user)
                         .with_changes(from_file->variables, literal)
                         .with_changes(plan.environment, uses_ice ? expanded : literal)
                         .paths_for(plan.executable);
  const auto as_user = user ? fmt::format(" as the user '{}'", user->name) : "";
  std::optional<file_user_guard> guard;
  if (user) guard.emplace(*user);
  const std::filesystem::path folder = plan.working_directory.empty() ? "." : plan.working_directory;
  struct stat status{};
  if (::stat((folder / ".").c_str(), &status) != 0) {
    return fail(errc::unavailable, "cannot change to the working directory '{}'{}: {}", folder.string(), as_user,
                os::system_message(errno));
  }
  int reason = ENOENT;
  for (const auto& path : paths) {
    if (::stat((folder / path).c_str(), &status) != 0) {
      if (paths.size() == 1) reason = errno;
    } else if (S_ISREG(status.st_mode) && ::faccessat(AT_FDCWD, (folder / path).c_str(), X_OK, AT_EACCESS) == 0) {
      const auto interpreter = interpreter_of(folder / path);
      if (interpreter.empty() || ::faccessat(AT_FDCWD, (folder / interpreter).c_str(), X_OK, AT_EACCESS) == 0) {
        return {};
      }
      const auto why = interpreter.ends_with('\r') ? "the script has CR LF line ends" : os::system_message(errno);
      return fail(errc::unavailable, "cannot execute '{}'{} with its interpreter '{}': {}", plan.executable, as_user,
                  printable(interpreter), why);
    } else {
      reason = EACCES;
    }
  }
  return fail(errc::unavailable, "cannot execute '{}'{}: {}", plan.executable, as_user, os::system_message(reason));
}

environment server_launcher::inherited_by(const std::optional<account>& user) const {
  if (settings_.agent_url.empty() || !user || user->user == ::geteuid()) return environment_.without_tokens();
  return environment_.only_public().with_user(*user);
}

environment server_launcher::environment_of_program(const std::optional<account>& user,
                                                    const std::string& working_directory) const {
  auto out = inherited_by(user).without_secrets();
  if (user && user->user != ::geteuid()) out = out.without_user();
  if (const auto described = user ? user : own_account()) out = out.with_user(*described);
  if (!working_directory.starts_with('/')) return out;
  // With PWD set, a shell shows the directory as it was configured, without resolving symbolic links.
  return out.with_changes(std::vector<std::string>{"PWD=" + working_directory, "OLDPWD"}, environment::values::literal);
}

}  // namespace muster::grid::node::processes
