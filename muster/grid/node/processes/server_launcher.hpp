#pragma once

#include <sys/resource.h>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/environment.hpp"
#include "muster/grid/node/processes/output_copier.hpp"
#include "muster/grid/node/processes/spawn.hpp"

namespace muster::grid::node::processes {

/// Starts a server's process from its `server_plan`, and sets up its arguments, environment, Unix groups and output
/// files. Any thread may call the launcher.
class server_launcher {
 public:
  struct options {
    std::string output_directory{};  ///< the absolute path of the directory for output files, or empty
    std::uint64_t output_bytes_max{0};
    std::string copier_program{};  ///< if empty, all servers write directly to their output files
    /// The directory whose environment files the node may read with its own rights, instead of the server's. This
    /// applies only to files directly in it, and only if no other user may write there.
    std::filesystem::path environment_folder{};
    std::string agent_url{};  ///< the default value of MUSTER_ADDR for servers; empty unless the node is an agent
  };

  /// Prepares this process for having many children: raises its limit of open files.
  explicit server_launcher(options settings);

  /// Fails if one more server would leave the node too few open files for its own work.
  [[nodiscard]] result<void> check_open_file_limit(std::size_t running_servers) const;

  /// Starts the server's process. `configuration` is the path for --Ice.Config. `tag` is the number that tags the
  /// server's processes (process_tag.hpp). No process starts after `deadline`.
  [[nodiscard]] result<spawned_process> launch(const catalog::descriptor::server_plan& plan,
                                               const std::optional<account>& user, const std::string& configuration,
                                               std::uint64_t tag, instant deadline) const;
  /// Starts a command in `/`, with the environment of a non-Ice program. Its stdout and stderr go to the pipe `output`.
  [[nodiscard]] result<spawned_process> launch_command(const std::vector<std::string>& command,
                                                       const std::optional<account>& user, os::file_descriptor output,
                                                       instant deadline) const;
  /// Fails if the user cannot access the program, the working directory or the environment file. Starts nothing.
  [[nodiscard]] result<void> check_paths(const catalog::descriptor::server_plan& plan,
                                         const std::optional<account>& user) const;
  /// Waits until all output that the programs have written so far has reached their files.
  void flush_output() const { copier_.flush(); }

 private:
  /// The node's variables that a process of this user may get. An agent gives another user only the public ones.
  [[nodiscard]] environment inherited_by(const std::optional<account>& user) const;
  /// The base environment of a non-Ice program, to which its own variables are added.
  [[nodiscard]] environment environment_of_program(const std::optional<account>& user,
                                                   const std::string& working_directory) const;

  /// Opens the file that `property` (Ice.StdOut or Ice.StdErr) names. The server inherits the open file, so even
  /// output from before Ice starts goes there, such as the dynamic loader's errors.
  /// The function opens only `<server id>.out` and `<server id>.err` in the output directory. For any other file it
  /// returns an empty `file_descriptor`, and the server opens the file with its own rights.
  [[nodiscard]] result<os::file_descriptor> open_output(const catalog::descriptor::server_plan& plan,
                                                        std::string_view property,
                                                        const std::optional<account>& user) const;

  const options settings_;
  const environment environment_{environment::inherited().with_agent(settings_.agent_url)};
  mutable output_copier copier_{settings_.copier_program};
  rlimit server_file_limit_{};
  rlim_t node_file_limit_{};
};

}  // namespace muster::grid::node::processes
