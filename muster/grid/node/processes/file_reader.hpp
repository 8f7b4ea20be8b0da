#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include "muster/grid/node/processes/job_queues.hpp"
#include "muster/grid/node/processes/log_watcher.hpp"
#include "muster/grid/node/processes/server_accounts.hpp"
#include "muster/grid/node/protocol/inspection.hpp"

namespace muster::grid::node::processes {

/// Reads the files that administrators may see: the standard streams of this process and of servers, and the logs that
/// a server's descriptor lists. Any thread may request a read. Reads run on background threads, which end when idle.
class file_reader {
 public:
  /// The file names from the properties Ice.StdOut and Ice.StdErr.
  struct streams {
    std::string output;
    std::string errors;
  };

  /// Makes each `read_server_file` report the file's next change (see `log_watcher`). Call it before the first read.
  void report_changes(std::function<void(std::string)> on_change) { watcher_.emplace(std::move(on_change)); }

  void read_own_file(const streams& own_streams, const protocol::file_read& request,
                     const protocol::inspection_done& done);
  /// If this process runs as root, it reads the file as the server's user. So neither a server descriptor nor a
  /// symbolic link can expose a file that the server cannot read.
  void read_server_file(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                        const protocol::file_read& request, const protocol::inspection_done& done);
  /// Reads an output file that a removed server has left behind, with the rights of the file's owner. If servers may
  /// not run as that owner, it reads as the default user.
  void read_left_file(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                      const protocol::file_read& request, const protocol::inspection_done& done);
  /// Reads the last lines of the server's combined output (`output_journal`), or else of its standard error. Reads as
  /// the server's user, like `read_server_file`.
  void read_error_output(const catalog::descriptor::server_plan& plan, const server_accounts& accounts,
                         std::uint64_t not_before, const protocol::inspection_done& done);
  /// Waits for the reads in progress. Reads that are requested later get no answer, and no change is reported.
  void stop();

 private:
  using chunk_source = std::function<result<protocol::file_chunk>()>;

  void post(const std::filesystem::path& path, chunk_source read, const protocol::inspection_done& done);

  std::optional<log_watcher> watcher_;
  job_queues jobs_;
};

}  // namespace muster::grid::node::processes
