// An IceBox service for the tests of the node daemon. It activates the adapters whose names begin with the name of the
// service.

#include <string>

#include <IceBox/IceBox.h>

#include "tests/integration/servers/adapters.hpp"

namespace {

class service final : public IceBox::Service {
 public:
  void start(const std::string& name, const Ice::CommunicatorPtr& communicator, const Ice::StringSeq&) override {
    muster::tests::activate_adapters(communicator,
                                     [&](const std::string& adapter) { return adapter.starts_with(name); });
  }
  void stop() override {}
};

}  // namespace

/// IceBox calls this entry point, and takes ownership of the returned service.
extern "C" ICE_DECLSPEC_EXPORT IceBox::Service* create(const Ice::CommunicatorPtr&) { return new service; }
