#include "muster/grid/ice/admin/process_facet.hpp"

#include <memory>
#include <string>
#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

constexpr const char* facet_name = "Process";

class process_facet final : public Ice::Process {
 public:
  process_facet(std::shared_ptr<Ice::Process> original, std::function<void()> on_shutdown)
      : original_{std::move(original)}, on_shutdown_{std::move(on_shutdown)} {}

  void shutdown(const Ice::Current&) override { on_shutdown_(); }

  void writeMessage(std::string message, int file_descriptor, const Ice::Current& current) override {
    if (original_) original_->writeMessage(std::move(message), file_descriptor, current);
  }

 private:
  const std::shared_ptr<Ice::Process> original_;
  const std::function<void()> on_shutdown_;
};

}  // namespace

result<void> open_process_administration(const Ice::CommunicatorPtr& communicator, std::function<void()> on_shutdown) {
  const auto endpoints = communicator->getProperties()->getProperty("Ice.Admin.Endpoints");
  try {
    // The facet exists only if Ice's admin object is enabled and `Ice.Admin.Facets` does not exclude the facet.
    if (communicator->findAdminFacet(facet_name)) {
      auto original = std::dynamic_pointer_cast<Ice::Process>(communicator->removeAdminFacet(facet_name));
      communicator->addAdminFacet(std::make_shared<process_facet>(std::move(original), std::move(on_shutdown)),
                                  facet_name);
    }
    if (!endpoints.empty()) (void)communicator->getAdmin();  // opens the adapter
    return {};
  } catch (const Ice::Exception&) {
    return fail(errc::unavailable, "cannot listen at Ice.Admin.Endpoints={}: {}", endpoints,
                muster::ice::to_text(std::current_exception()));
  }
}

std::shared_ptr<Ice::ObjectPrx> serve_facets_locally(const Ice::CommunicatorPtr& communicator) {
  const auto adapter = communicator->createObjectAdapter("");
  const Ice::Identity id{Ice::generateUUID(), ""};
  for (auto [name, facet] : communicator->findAllAdminFacets()) {
    if (name == facet_name) {
      facet = std::make_shared<process_facet>(std::dynamic_pointer_cast<Ice::Process>(facet), [] {});
    }
    adapter->addFacet(facet, id, name);
  }
  return adapter->createDirectProxy(id)->ice_collocationOptimized(true)->ice_locator(nullptr)->ice_router(nullptr);
}

}  // namespace muster::grid::ice
