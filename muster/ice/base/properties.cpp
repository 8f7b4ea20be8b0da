#include "muster/ice/base/properties.hpp"

#include <cstring>
#include <memory>
#include <string>
#include <string_view>

#include <Ice/Ice.h>
#include <IceUtil/StringUtil.h>

namespace muster::ice {
namespace {

// Ice warns on standard error each time that a property with an unknown name is set. This logger stores the warning
// instead.
class silent_logger final : public Ice::Logger {
 public:
  std::string last_warning;

  void print(const std::string& /*message*/) override {}
  void trace(const std::string& /*category*/, const std::string& /*message*/) override {}
  void warning(const std::string& message) override { last_warning = message; }
  void error(const std::string& /*message*/) override {}
  std::string getPrefix() override { return {}; }
  Ice::LoggerPtr cloneWithPrefix(const std::string& /*prefix*/) override { return std::make_shared<silent_logger>(); }
};

class silent_logger_guard {
 public:
  silent_logger_guard() : previous_logger_{Ice::getProcessLogger()} { Ice::setProcessLogger(logger_); }
  ~silent_logger_guard() { Ice::setProcessLogger(previous_logger_); }
  silent_logger_guard(const silent_logger_guard&) = delete;
  silent_logger_guard& operator=(const silent_logger_guard&) = delete;

  [[nodiscard]] const std::string& last_warning() const { return logger_->last_warning; }

 private:
  std::shared_ptr<silent_logger> logger_ = std::make_shared<silent_logger>();
  Ice::LoggerPtr previous_logger_;
};

}  // namespace

result<config::property_map> load_properties(const std::vector<std::pair<std::string, std::string>>& command_line) {
  const silent_logger_guard guard;
  try {
    // Only `Ice.Config` is passed to Ice as an argument. Ice would drop every argument whose prefix it does not know,
    // so the other properties are set below.
    Ice::StringSeq arguments{"muster"};
    for (const auto& [name, value] : command_line) {
      if (name == "Ice.Config") arguments.push_back("--Ice.Config=" + value);
    }
    const auto ice_properties = Ice::createProperties(arguments);
    for (const auto& [name, value] : command_line) {
      if (name != "Ice.Config") ice_properties->setProperty(name, value);
    }
    config::property_map properties;
    for (auto& [name, value] : ice_properties->getPropertiesForPrefix("")) properties.emplace(name, value);
    return properties;
  } catch (const Ice::FileException& exception) {
    return fail(errc::invalid_argument, "the configuration file '{}' cannot be read: {}", exception.path,
                std::string_view{std::strerror(exception.error)});
  } catch (const Ice::Exception& exception) {
    return fail(errc::invalid_argument, "the configuration cannot be read: {}", exception.what());
  }
}

std::vector<std::string> configuration_files(const config::property_map& properties) {
  std::vector<std::string> files;
  (void)IceUtilInternal::splitString(config::value_of(properties, "Ice.Config"), ",", files);
  for (auto& file : files) file = IceUtilInternal::trim(file);
  return files;
}

std::shared_ptr<Ice::Properties> to_ice_properties(const config::property_map& properties) {
  const silent_logger_guard guard;
  auto out = Ice::createProperties();
  for (const auto& [name, value] : properties) out->setProperty(name, value);
  return out;
}

bool is_unknown_to_ice(const std::string& name) {
  const silent_logger_guard guard;
  Ice::createProperties()->setProperty(name, "1");
  return guard.last_warning().starts_with("unknown property");
}

}  // namespace muster::ice
