#include "muster/ice/base/reply_size.hpp"

#include <map>
#include <memory>
#include <string>

#include "muster/base/mutex.hpp"

namespace muster::ice {
namespace {

/// Warns of large replies. The class is an Ice plug-in, so that each servant can find it through its communicator.
class large_reply_log final : public Ice::Plugin {
 public:
  static constexpr const char* name = "Muster.LargeReplies";

  explicit large_reply_log(event_log& log) : log_{log} {}
  void initialize() override {}
  void destroy() override {}

  void record(std::string_view operation, std::size_t result_bytes) {
    const mutex_guard lock{mutex_};
    auto& last_logged = logged_bytes_[std::string{operation}];
    if (result_bytes < 2 * last_logged) return;
    last_logged = result_bytes;
    log_.write(event{severity::warning, "large_reply"}
                   .with("operation", operation)
                   .with("bytes", result_bytes)
                   .with("message",
                         "this reply is so large that a client with the default Ice.MessageSizeMax of 1024 KB loses "
                         "its connection; raise that property in the clients"));
  }

 private:
  event_log& log_;
  checked_mutex mutex_;
  std::map<std::string, std::size_t> logged_bytes_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace

void set_large_reply_log(Ice::Communicator& communicator, event_log& log) {
  communicator.getPluginManager()->addPlugin(large_reply_log::name, std::make_shared<large_reply_log>(log));
}

void log_if_large_reply(const Ice::CommunicatorPtr& communicator, std::string_view operation,
                        std::size_t result_bytes) {
  if (!is_large_reply(result_bytes)) return;
  try {
    const auto plugin = communicator->getPluginManager()->getPlugin(large_reply_log::name);
    std::static_pointer_cast<large_reply_log>(plugin)->record(operation, result_bytes);
  } catch (const Ice::LocalException&) {
    // Skip the warning, because the communicator is being destroyed.
  }
}

}  // namespace muster::ice
