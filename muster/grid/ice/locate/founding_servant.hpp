#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <Ice/Ice.h>
#include <fmt/format.h>

namespace muster::ice {

/// Identifies the error with which an empty replica rejects a locate request. Ice's `UnknownException` carries only a
/// text, and released agents look for these words in it, so they must never be reworded.
inline constexpr std::string_view empty_replica_marker = "no data yet";

/// Serves as the locator of an empty replica that waits to bootstrap a grid. It tells other replicas this replica's
/// internal endpoints, so that they can learn that it is empty. It rejects all other requests, because it has no data.
class founding_servant final : public Ice::Locator {
 public:
  /// `replica` is the identity that other replicas look up, `<instance>/MusterReplica`. The `internal` adapter serves
  /// it.
  founding_servant(std::string replica_name, Ice::Identity replica, Ice::ObjectAdapterPtr internal)
      : replica_name_{std::move(replica_name)}, replica_{std::move(replica)}, internal_{std::move(internal)} {}

  using proxy_reply = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;
  using failure_reply = std::function<void(std::exception_ptr)>;

  void findObjectByIdAsync(Ice::Identity id, proxy_reply response, failure_reply, const Ice::Current&) const override {
    id == replica_ ? response(internal_->createDirectProxy(id)) : refuse();
  }
  void findAdapterByIdAsync(std::string, proxy_reply, failure_reply, const Ice::Current&) const override { refuse(); }
  [[nodiscard]] std::shared_ptr<Ice::LocatorRegistryPrx> getRegistry(const Ice::Current&) const override { refuse(); }

 private:
  [[noreturn]] void refuse() const {
    throw Ice::UnknownException{
        __FILE__, __LINE__,
        fmt::format("replica '{}' has {}, and waits for the other replicas", replica_name_, empty_replica_marker)};
  }

  const std::string replica_name_;
  const Ice::Identity replica_;
  const Ice::ObjectAdapterPtr internal_;
};

}  // namespace muster::ice
