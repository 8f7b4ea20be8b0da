// A registry plug-in with the replica group filters "test" and "", and a filter for the type "::Test::Hello". The
// request's context says what they do:
//
//   do=reverse   reverses the list
//   do=last      keeps only the last object
//   do=throw     throws
//   do=block     returns once a request with do=release has run
//   do=slow      takes half a second; the process aborts if the plug-in is destroyed meanwhile
//   do=remove    removes the filter "test"
//   do=describe  throws the facade's answers about the first adapter, because a filter has no other way to show them

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>

#include <Ice/Ice.h>
#include <IceGrid/IceGrid.h>

namespace {

std::atomic<int> slow_call_count{0};

std::string describe(const IceGrid::RegistryPluginFacade& facade, const std::string& adapter) {
  const auto server = facade.getAdapterServer(adapter);
  const auto node = facade.getAdapterNode(adapter);
  std::string text =
      facade.getApplicationInfo(facade.getAdapterApplication(adapter)).descriptor.name + " " +
      facade.getServerInfo(server).descriptor->id + " " + facade.getNodeInfo(node).name + " " +
      facade.getAdapterInfo(adapter).at(0).replicaGroupId + " " + facade.getObjectInfo({"first", ""}).type + " " +
      facade.getPropertyForAdapter(adapter, "Currencies") + (facade.getNodeLoad(node).avg1 >= 0 ? " loaded" : "");
  try {
    (void)facade.getServerInfo("unknown");
  } catch (const IceGrid::ServerNotExistException& exception) {
    text += " " + exception.id;
  }
  return text;
}

class test_filter final : public IceGrid::ReplicaGroupFilter,
                          public IceGrid::TypeFilter,
                          public std::enable_shared_from_this<test_filter> {
 public:
  Ice::StringSeq filter(const std::string&, const Ice::StringSeq& adapters, const std::shared_ptr<Ice::Connection>&,
                        const Ice::Context& context) override {
    const auto facade = IceGrid::getRegistryPluginFacade();
    if (action_of(context) == "describe") throw std::runtime_error{describe(*facade, adapters.front())};
    if (action_of(context) == "remove" && !facade->removeReplicaGroupFilter("test", shared_from_this())) return {};
    return act(adapters, action_of(context));
  }

  Ice::ObjectProxySeq filter(const std::string&, const Ice::ObjectProxySeq& proxies,
                             const std::shared_ptr<Ice::Connection>&, const Ice::Context& context) override {
    auto sorted = proxies;
    std::ranges::sort(sorted, {}, [](const auto& proxy) { return proxy->ice_getIdentity(); });
    if (action_of(context) == "last") return {sorted.back()};
    return act(sorted, action_of(context));
  }

 private:
  static std::string action_of(const Ice::Context& context) { return context.contains("do") ? context.at("do") : ""; }

  template <typename List>
  List act(List list, const std::string& action) {
    if (action == "throw") throw std::runtime_error{"no mood"};
    if (action == "reverse") std::ranges::reverse(list);
    if (action == "slow") {
      ++slow_call_count;
      std::this_thread::sleep_for(std::chrono::milliseconds{500});  // tidy: allow, because it stands for work
      --slow_call_count;
    }
    std::unique_lock lock{mutex_};
    is_released_ |= action == "release";
    changed_.notify_all();
    changed_.wait(lock, [&] { return action != "block" || is_released_; });
    return list;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_released_{false};
};

class test_plugin final : public Ice::Plugin {
 public:
  void initialize() override {
    const auto filter = std::make_shared<test_filter>();
    IceGrid::getRegistryPluginFacade()->addReplicaGroupFilter("test", filter);
    IceGrid::getRegistryPluginFacade()->addReplicaGroupFilter("", filter);
    IceGrid::getRegistryPluginFacade()->addTypeFilter("::Test::Hello", filter);
  }
  void destroy() override {
    if (slow_call_count != 0) std::abort();
  }
};

}  // namespace

extern "C" Ice::Plugin* create(const std::shared_ptr<Ice::Communicator>&, const std::string&, const Ice::StringSeq&) {
  return new test_plugin;
}
