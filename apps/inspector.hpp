#pragma once

#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/grid_node/ready.hpp"
#include "muster/ice/admin/facet_log.hpp"
#include "muster/os/processes/file_reader.hpp"

namespace muster::apps {

/// Answers the inspections of one replica, or of one node and its servers. Any thread may start one; none blocks.
class inspector {
 public:
  explicit inspector(event_log& log) : log_{log} {}

  /// The log that the facet `Logger` shows. The communicator must be made with it.
  [[nodiscard]] event_log& log() noexcept { return log_; }
  /// Once, before the first inspection. `on_shutdown` ends the process.
  void open(Ice::CommunicatorPtr communicator, std::function<void()> on_shutdown);
  /// Destroys the communicator, which the logger must not outlive, and then waits for the last reads of files.
  void close();

  void inspect_own(const node_protocol::inspection& wanted, const node_protocol::inspection_done& done);
  /// `allows_root` is IceGrid.Node.AllowRunningServersAsRoot.
  void perform(const grid_node::inspection_job& job, bool allows_root, const node_protocol::inspection_done& done);

 private:
  ice::facet_log log_;
  Ice::CommunicatorPtr communicator_;
  std::function<void()> on_shutdown_;
  std::shared_ptr<Ice::ObjectPrx> own_facets_;
  os::file_reader::streams own_streams_;  ///< as at the start: the facet `Properties` must not open other files
  os::file_reader files_;
};

}  // namespace muster::apps
