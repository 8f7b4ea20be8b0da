#pragma once

#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/grid_node/ready.hpp"
#include "muster/ice/admin/facet_log.hpp"
#include "muster/os/processes/file_reader.hpp"

namespace muster::apps {

/// Answers the inspections of one replica, or of one node and its servers. An inspection is an administrator's request
/// to read a file or to call an admin facet. Any thread may start an inspection, and the call does not block.
class inspector {
 public:
  explicit inspector(event_log& log) : log_{log} {}

  /// The log that the facet `Logger` shows. Use this log to create the communicator that you pass to `open`.
  [[nodiscard]] event_log& log() noexcept { return log_; }
  /// Call it once, before the first inspection. `on_shutdown` must end the process; it is called when an administrator
  /// calls `shutdown` on the facet `Process`.
  void open(Ice::CommunicatorPtr communicator, std::function<void()> on_shutdown);
  /// Releases Ice's logger, which must not outlive the communicator, and destroys the communicator. Then waits for file
  /// reads in progress.
  void close();

  void inspect_own(const node_protocol::inspection& request, const node_protocol::inspection_done& done);
  /// `allows_root` is IceGrid.Node.AllowRunningServersAsRoot.
  void perform(const grid_node::inspection_job& job, bool allows_root, const node_protocol::inspection_done& done);

 private:
  ice::facet_log log_;
  Ice::CommunicatorPtr communicator_;
  std::function<void()> on_shutdown_;
  std::shared_ptr<Ice::ObjectPrx> own_facets_;
  /// The values of Ice.StdOut and Ice.StdErr at the start. They are not read again, so that a change through the facet
  /// `Properties` cannot give access to other files.
  os::file_reader::streams own_streams_;
  os::file_reader files_;
};

}  // namespace muster::apps
