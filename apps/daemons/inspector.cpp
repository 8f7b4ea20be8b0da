#include "apps/daemons/inspector.hpp"

#include <optional>
#include <utility>

#include "muster/base/refused.hpp"
#include "muster/grid/daemon/stalled_peers.hpp"
#include "muster/grid/ice/admin/facet_calls.hpp"
#include "muster/grid/ice/admin/process_facet.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::apps {

void inspector::open(Ice::CommunicatorPtr communicator, std::function<void()> on_shutdown) {
  communicator_ = std::move(communicator);
  on_shutdown_ = std::move(on_shutdown);
  const auto properties = communicator_->getProperties();
  own_streams_ = {properties->getProperty("Ice.StdOut"), properties->getProperty("Ice.StdErr")};
  own_facets_ = grid::ice::serve_facets_locally(communicator_);
  log_.attach_logger(communicator_->getLogger());
}

void inspector::close() {
  log_.attach_logger(nullptr);
  if (communicator_) {
    std::optional<grid::daemon::stalled_peers> bound;
    try {
      bound.emplace();
    } catch (const refused&) {
      // Go on at the limit on threads. A peer that has stopped reading may then delay the exit.
    }
    communicator_->destroy();
  }
  files_.stop();
}

void inspector::inspect_this_process(const grid::node::protocol::inspection& request,
                                     const grid::node::protocol::inspection_done& done) {
  const auto* call = std::get_if<grid::node::protocol::facet_call>(&request);
  if (call == nullptr) {
    return files_.read_own_file(own_streams_, std::get<grid::node::protocol::file_read>(request), done);
  }
  const bool is_shutdown = call->facet == "Process" && call->operation == "shutdown";
  grid::ice::call_facet(own_facets_, *call,
                        [this, is_shutdown, done](const result<grid::node::protocol::inspection_result>& outcome) {
                          // Send the answer before shutting down, because the shutdown closes the connection.
                          done(outcome);
                          if (outcome && is_shutdown) on_shutdown_();
                        });
}

void inspector::perform(const grid::node::inspection_job& job, const grid::node::processes::server_accounts& accounts,
                        const grid::node::protocol::inspection_done& done) {
  if (!job.server) return inspect_this_process(job.content, done);
  if (const auto* request = std::get_if<grid::node::protocol::file_read>(&job.content)) {
    if (job.is_removed) return files_.read_left_file(*job.server, accounts, *request, done);
    return files_.read_server_file(*job.server, accounts, *request, done);
  }
  const auto process = ice::to_proxy(communicator_, job.process.content());
  if (!process) return done(fail(process.error()));
  auto call = std::get<grid::node::protocol::facet_call>(job.content);
  // A server may register its `Ice::Process` object under any facet name or none, so use the registered proxy's facet.
  if (call.facet == "Process") call.facet = (*process)->ice_getFacet();
  grid::ice::call_facet(*process, call, done);
}

}  // namespace muster::apps
