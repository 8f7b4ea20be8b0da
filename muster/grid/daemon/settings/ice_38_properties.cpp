#include "muster/grid/daemon/settings/ice_38_properties.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include <fmt/ranges.h>

#include "muster/config/endpoint_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::grid::daemon {
namespace {

constexpr std::int64_t translated_seconds_max = 86'400;
// The values of ACM.Close and ACM.Heartbeat.
constexpr int close_off = 0;
constexpr int close_on_idle = 1;
constexpr int close_on_invocation = 2;
constexpr int heartbeat_always = 3;

class ice_38_translator {
 public:
  explicit ice_38_translator(config::property_map& properties) : given_{properties}, out_{properties} {}

  void translate_outgoing() {
    const scope outgoing{{"Ice.Connection.Client."}, {"Ice.ACM.Client.", "Ice.ACM."}};
    if (const auto idle = read(outgoing, "IdleTimeout")) {
      // Turn on heartbeats too, because an Ice 3.8 server aborts a silent connection even while it works on a request.
      if (write(*idle, outgoing.targets, "Timeout", idle->value)) {
        write(*idle, outgoing.targets, "Heartbeat", heartbeat_always);
      }
    }
    translate_closing(outgoing, close_on_idle);
    for (const char* name : {"ConnectTimeout", "CloseTimeout"}) {
      const auto time = read(outgoing, name);
      if (time) write(*time, {"Ice.Override."}, name, time->value != 0 ? time->value * 1000 : -1);
    }
  }

  void translate_incoming(const std::string& adapter) {
    if (!given_.contains(adapter + ".Endpoints")) return;
    const scope incoming{{adapter + ".Connection.", "Ice.Connection.Server."},
                         {adapter + ".ACM.", "Ice.ACM.Server.", "Ice.ACM."}};
    const bool has_sessions = adapter == "IceGrid.Registry.Client";
    auto idle = read(incoming, "IdleTimeout");
    if (has_sessions) {
      // Translate the idle timeout to SessionTimeout, because in Ice 3.8 a session lasts as long as its connection. The
      // adapter's ACM.Timeout is then derived from SessionTimeout.
      const auto check = read(incoming, "EnableIdleCheck");
      const auto limit = check && check->value == 0 ? check : idle;
      if (limit && (!write(*limit, {"IceGrid.Registry."}, "SessionTimeout", limit->value) || limit->value != 0)) {
        idle.reset();
      }
    }
    if (idle) write(*idle, incoming.targets, "Timeout", idle->value);
    translate_closing(incoming, has_sessions ? close_off : close_on_idle);
  }

  /// Translates `PublishedHost` for an adapter that Ice opens itself. This works only if the adapter has fixed ports.
  void translate_published_host(const std::string& adapter) {
    const auto name = adapter + ".PublishedHost";
    const auto endpoints = config::parse_endpoints(config::value_of(given_, adapter + ".Endpoints"));
    if (!given_.contains(name) || !endpoints || given_.contains(adapter + ".PublishedEndpoints")) return;
    std::vector<std::string> published;
    for (const auto& one : *endpoints) {
      if (one.port.empty() || one.port == "0") return;
      published.push_back(fmt::format(R"({} -h "{}" -p {})", one.transport, given_.at(name), one.port));
    }
    out_[adapter + ".PublishedEndpoints"] = fmt::to_string(fmt::join(published, ":"));
    out_.erase(name);
  }

  [[nodiscard]] const std::set<std::string>& warnings() const noexcept { return warnings_; }
  [[nodiscard]] const std::set<std::string>& ignored_names() const noexcept { return ignored_names_; }

 private:
  /// Prefixes of property names, the most specific first.
  using prefixes = std::vector<std::string>;
  struct scope {
    prefixes sources;
    prefixes targets;
  };
  struct setting {
    std::string name;
    std::int64_t value;  ///< 0 turns a flag off, or disables a timeout
  };

  /// Translates EnableIdleCheck and InactivityTimeout to ACM.Close. `without_check` is the value to use if only the
  /// idle check is off.
  void translate_closing(const scope& where, int without_check) {
    const auto check = read(where, "EnableIdleCheck");
    const bool lacks_check = check && check->value == 0;
    // Ice 3.7 has one timeout for both silent and unused connections. So InactivityTimeout can be translated only if it
    // turns off the closing of unused ones.
    const auto inactivity = find(where.sources, "InactivityTimeout");
    if (config::parse_integer(config::value_of(given_, inactivity)).value_or(1) <= 0) {
      write(*read(where, "InactivityTimeout"), where.targets, "Close", lacks_check ? close_off : close_on_invocation);
    } else if (lacks_check) {
      write(*check, where.targets, "Close", without_check);
    }
  }

  /// The name of the first property that is set, among `candidates` with `suffix` appended; empty if none is set.
  [[nodiscard]] std::string find(const prefixes& candidates, const char* suffix) const {
    const auto found = std::ranges::find_if(candidates, [&](const auto& one) { return given_.contains(one + suffix); });
    return found != candidates.end() ? *found + suffix : "";
  }

  std::optional<setting> read(const scope& where, const char* suffix) {
    const auto name = find(where.sources, suffix);
    if (name.empty()) return std::nullopt;
    out_.erase(name);
    const auto value = config::parse_integer(given_.at(name));
    if (value) return setting{name, *value > 0 && *value <= translated_seconds_max ? *value : 0};
    ignored_names_.insert(name);
    warnings_.insert(fmt::format("{}={} has no effect, because it is not a whole number", name, given_.at(name)));
    return std::nullopt;
  }

  /// Sets the Ice 3.7 property. Warns and returns false instead if the operator has set it to another value.
  bool write(const setting& source, const prefixes& targets, const char* suffix, std::int64_t value) {
    const auto winner = find(targets, suffix);
    if (!winner.empty() && config::parse_integer(given_.at(winner)) != value) {
      ignored_names_.insert(source.name);
      warnings_.insert(fmt::format("{} is overridden by {}", source.name, winner));
      return false;
    }
    out_[targets.front() + suffix] = std::to_string(value);
    return true;
  }

  const config::property_map given_;
  config::property_map& out_;
  std::set<std::string> warnings_;
  std::set<std::string> ignored_names_;
};

}  // namespace

std::set<std::string> translate_ice_38(config::property_map& properties, std::vector<std::string>& warnings) {
  ice_38_translator translator{properties};
  translator.translate_outgoing();
  // Skip the adapter Internal. Only replicas and nodes call it, and their protocols have their own timeouts.
  for (const char* role : {"Client", "Server", "SessionManager", "AdminSessionManager"}) {
    translator.translate_incoming(fmt::format("IceGrid.Registry.{}", role));
  }
  translator.translate_incoming("Ice.Admin");
  for (const char* adapter : {"Ice.Admin", "IceLocatorDiscovery.Reply"}) translator.translate_published_host(adapter);
  warnings.insert(warnings.end(), translator.warnings().begin(), translator.warnings().end());
  return translator.ignored_names();
}

}  // namespace muster::grid::daemon
