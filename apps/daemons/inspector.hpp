#pragma once

#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/grid/ice/admin/facet_log.hpp"
#include "muster/grid/node/processes/file_reader.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::apps {

/// Answers inspections: an administrator's requests to read a file or to call an Ice admin facet. The target is this
/// replica or node, or one of the node's servers. Any thread may start an inspection, and the call does not block.
class inspector {
 public:
  explicit inspector(event_log& log) : log_{log} {}

  /// Events written to this log also appear in the facet `Logger`. Use this log to create the communicator that you
  /// pass to `open`.
  [[nodiscard]] event_log& log() noexcept { return log_; }
  /// Gives the inspector its communicator. Call it once, before the first inspection. `on_shutdown` must end the
  /// process; it is called when an administrator calls `shutdown` on the facet `Process`.
  void open(Ice::CommunicatorPtr communicator, std::function<void()> on_shutdown);
  /// Releases Ice's logger, which must not outlive the communicator, and destroys the communicator. Then waits for file
  /// reads in progress.
  void close();

  void report_log_changes(std::function<void(std::string)> on_change) { files_.report_changes(std::move(on_change)); }
  void inspect_this_process(const grid::node::protocol::inspection& request,
                            const grid::node::protocol::inspection_done& done);
  /// Inspects `job.server`, or this process if the job names no server. A server's files are read as the server's user.
  void perform(const grid::node::inspection_job& job, const grid::node::processes::server_accounts& accounts,
               const grid::node::protocol::inspection_done& done);
  void read_error_output(const grid::node::read_error_output& call,
                         const grid::node::processes::server_accounts& accounts,
                         const grid::node::protocol::inspection_done& done) {
    files_.read_error_output(*call.plan, accounts, call.not_before, done);
  }

 private:
  grid::ice::facet_log log_;
  Ice::CommunicatorPtr communicator_;
  std::function<void()> on_shutdown_;
  std::shared_ptr<Ice::ObjectPrx> own_facets_;
  /// The values of Ice.StdOut and Ice.StdErr when `open` ran. They are not read again, so that a change through the
  /// facet `Properties` cannot give access to other files.
  grid::node::processes::file_reader::streams own_streams_;
  grid::node::processes::file_reader files_;
};

}  // namespace muster::apps
