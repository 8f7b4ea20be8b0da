#include "muster/ice/message/message_streams.hpp"

#include <algorithm>
#include <array>
#include <exception>
#include <mutex>
#include <string_view>
#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/base/event_logger.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::ice {
namespace {

// `message_streams` has a communicator of its own, which gets only the program's properties with these prefixes. If it
// got all properties, it would open the adapters, plug-ins and logs of the program's main communicator a second time.
constexpr std::array<std::string_view, 19> inherited_prefixes{"Ice.ACM.Client.",
                                                              "Ice.AcceptClassCycles",
                                                              "Ice.ClassGraphDepthMax",
                                                              "Ice.Default.",
                                                              "Ice.HTTPProxy",
                                                              "Ice.IPv4",
                                                              "Ice.IPv6",
                                                              "Ice.LocatorCache",
                                                              "Ice.MessageSizeMax",
                                                              "Ice.Override.",
                                                              "Ice.Plugin.IceSSL",
                                                              "Ice.PreferIPv6Address",
                                                              "Ice.RetryIntervals",
                                                              "Ice.SOCKSProxy",
                                                              "Ice.TCP.",
                                                              "Ice.ThreadPool.Client.",
                                                              "Ice.Trace.",
                                                              "Ice.Warn.",
                                                              "IceSSL."};

config::property_map stream_properties(const config::property_map& properties) {
  config::property_map out;
  for (const auto& [name, value] : properties) {
    const std::string_view name_view{name};
    if (!std::ranges::any_of(inherited_prefixes,
                             [&](std::string_view prefix) { return name_view.starts_with(prefix); })) {
      continue;
    }
    out.emplace(name, value);
    if (name_view.starts_with("IceSSL.")) out.emplace("Ice.Plugin.IceSSL", "IceSSL:createIceSSL");
  }
  // Shorten the timeouts, because the program may call Ice servers through decoded proxies. With Ice's default of one
  // minute, an unresponsive server would delay the cluster node's shutdown.
  out.emplace("Ice.Override.ConnectTimeout", "3000");
  out.emplace("Ice.Override.CloseTimeout", "1000");
  return out;
}

/// An Ice logger that shares ownership of its `event_log`. A decoded proxy keeps the communicator and its logger alive,
/// even after `message_streams` is destroyed.
struct owning_logger {
  explicit owning_logger(std::shared_ptr<event_log> log) : sink{std::move(log)}, logger{*sink} {}
  const std::shared_ptr<event_log> sink;
  event_logger logger;
};

}  // namespace

class message_streams::parts {
 public:
  parts(const config::property_map& properties, std::shared_ptr<event_log> log)
      : properties_{stream_properties(properties)}, log_{std::make_shared<owning_logger>(std::move(log))} {}
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts() {
    if (communicator_) communicator_->destroy();
  }

  /// Returns the communicator, which the first call creates. Null if Ice failed to start.
  [[nodiscard]] const Ice::CommunicatorPtr& communicator() {
    std::call_once(init_once_, [this] { communicator_ = start_ice(); });
    return communicator_;
  }

 private:
  [[nodiscard]] Ice::CommunicatorPtr start_ice() const {
    try {
      Ice::registerIceSSL(/*loadOnInitialize=*/false);
      Ice::InitializationData init_data;
      init_data.properties = Ice::createProperties();
      init_data.logger = {log_, &log_->logger};  // shares ownership of `log_`
      for (const auto& [name, value] : properties_) init_data.properties->setProperty(name, value);
      return Ice::initialize(init_data);
    } catch (const std::exception&) {
      log_->sink->write(event{severity::error, "proxies_not_readable"}
                            .with("reason", to_text(std::current_exception()))
                            .with("consequence", "messages with proxies or instances of Slice classes are dropped")
                            .with("message",
                                  "Ice cannot start, so this node drops messages with proxies or instances of Slice "
                                  "classes; correct the Ice properties, and restart the node"));
      return nullptr;
    }
  }

  const config::property_map properties_;
  const std::shared_ptr<owning_logger> log_;
  std::once_flag init_once_;
  Ice::CommunicatorPtr communicator_;
};

message_streams::message_streams(const config::property_map& properties, std::shared_ptr<event_log> log)
    : parts_{std::make_unique<parts>(properties, std::move(log))} {}

message_streams::~message_streams() = default;

std::unique_ptr<Ice::InputStream> message_streams::make_stream(byte_view content) const {
  const auto& communicator = parts_->communicator();
  if (communicator == nullptr) return nullptr;
  return std::make_unique<Ice::InputStream>(
      communicator, Ice::Encoding_1_1,
      std::pair<const Ice::Byte*, const Ice::Byte*>{content.data(), content.data() + content.size()});
}

}  // namespace muster::ice
