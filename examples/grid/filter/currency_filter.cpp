// A registry plug-in with a replica group filter (docs/reference/ice.md). A client that sets `currency` in the
// context of its locator gets only the members whose property `Currencies` lists that currency.

#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include <Ice/Ice.h>
#include <IceGrid/IceGrid.h>

namespace {

class currency_filter final : public IceGrid::ReplicaGroupFilter {
 public:
  explicit currency_filter(std::shared_ptr<IceGrid::RegistryPluginFacade> registry) : registry_{std::move(registry)} {}

  Ice::StringSeq filter(const std::string& /*group*/, const Ice::StringSeq& adapters,
                        const std::shared_ptr<Ice::Connection>& /*client*/, const Ice::Context& context) override {
    const auto wanted = context.find("currency");
    if (wanted == context.end()) return adapters;
    Ice::StringSeq chosen;
    for (const std::string& adapter : adapters) {
      std::istringstream currencies{registry_->getPropertyForAdapter(adapter, "Currencies")};
      for (std::string currency; currencies >> currency;) {
        if (currency == wanted->second) chosen.push_back(adapter);
      }
    }
    return chosen;
  }

 private:
  const std::shared_ptr<IceGrid::RegistryPluginFacade> registry_;
};

class currency_plugin final : public Ice::Plugin {
 public:
  void initialize() override {
    const auto registry = IceGrid::getRegistryPluginFacade();
    if (!registry) throw Ice::PluginInitializationException{__FILE__, __LINE__, "this plug-in is for a registry"};
    registry->addReplicaGroupFilter("by-currency", std::make_shared<currency_filter>(registry));
  }
  void destroy() override {}
};

}  // namespace

extern "C" Ice::Plugin* create(const std::shared_ptr<Ice::Communicator>&, const std::string&, const Ice::StringSeq&) {
  return new currency_plugin;
}
