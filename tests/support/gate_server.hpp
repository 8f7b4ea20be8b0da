#pragma once

#include <atomic>
#include <memory>

#include <Ice/Ice.h>
#include <MusterTest/parts.h>

namespace muster::tests {

/// An Ice server with one object of the test interface `MusterTest::Gate`. `opened` counts the calls of `Gate::open`.
class gate_server {
 public:
  gate_server() : communicator_{Ice::initialize()} {
    const auto adapter = communicator_->createObjectAdapterWithEndpoints("gates", "tcp -h 127.0.0.1");
    proxy_ = Ice::uncheckedCast<MusterTest::GatePrx>(adapter->addWithUUID(servant_));
    adapter->activate();
  }
  gate_server(const gate_server&) = delete;
  gate_server& operator=(const gate_server&) = delete;
  ~gate_server() { communicator_->destroy(); }

  [[nodiscard]] const std::shared_ptr<MusterTest::GatePrx>& proxy() const noexcept { return proxy_; }
  [[nodiscard]] int opened() const noexcept { return servant_->opened; }

 private:
  struct gate final : MusterTest::Gate {
    void open(const Ice::Current&) override { ++opened; }
    std::atomic<int> opened{0};
  };

  const std::shared_ptr<gate> servant_{std::make_shared<gate>()};
  const Ice::CommunicatorPtr communicator_;
  std::shared_ptr<MusterTest::GatePrx> proxy_;
};

}  // namespace muster::tests
