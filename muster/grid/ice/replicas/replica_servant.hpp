#pragma once

#include <memory>
#include <utility>

#include <Muster/Replica.h>

namespace muster::grid::ice {

class replica_transport;

/// Passes the requests of other replicas to `replica_transport` or `registry::replica_runtime`. It never blocks.
class replica_servant final : public Muster::Replica {
 public:
  explicit replica_servant(std::weak_ptr<replica_transport> transport) : transport_{std::move(transport)} {}

  /// A range of bytes that points into the request's buffer.
  using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;

  void deliverAsync(byte_range content, std::function<void()> response,
                    std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void setAdapterAsync(std::string adapter_id, std::string replica_group_id, byte_range direct_proxy,
                       std::function<void()> response, std::function<void(std::exception_ptr)> exception,
                       const Ice::Current& current) override;
  void setServerProcessAsync(std::string server_id, byte_range process, std::function<void()> response,
                             std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void callRouteAsync(std::string authorization, std::string address, bool is_local, std::string method,
                      std::string target, std::string body, std::function<void(int, const std::string&)> response,
                      std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void inspectAsync(byte_range request, std::function<void(const byte_range&)> response,
                    std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void shutdownAsync(std::function<void()> response, std::function<void(std::exception_ptr)> exception,
                     const Ice::Current& current) override;
  void getProxyAsync(std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)> response,
                     std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void getCallerAddressAsync(std::function<void(const std::string&)> response,
                             std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  void getAddressesAsync(std::function<void(const Muster::AddressSeq&)> response,
                         std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;

 private:
  /// Reads the proxy in `encoded`, calls `make_registration` with it, and passes the registration to the service.
  template <typename MakeRegistration>
  void handle_registration(const byte_range& encoded, const MakeRegistration& make_registration,
                           std::function<void()> response, std::function<void(std::exception_ptr)> exception,
                           const Ice::Current& current);

  std::weak_ptr<replica_transport> transport_;
};

}  // namespace muster::grid::ice
