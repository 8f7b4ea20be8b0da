#include "sim/callers/ledger.hpp"

#include <utility>

#include "muster/base/format.hpp"

namespace muster::sim::callers {
namespace {

bool is_ask(way taken) { return taken == way::ask || taken == way::entity_ask; }
bool is_for_all(way taken) { return taken == way::broadcast || taken == way::publish || taken == way::path_broadcast; }

}  // namespace

std::size_t ledger::record_sent(std::string caller, way taken) {
  messages_.push_back({std::move(caller), taken});
  return messages_.size() - 1;
}

std::string ledger::record_handled(std::size_t number, const std::string& server) {
  message& sent = messages_.at(number);
  if (!sent.servers.insert(server).second || (sent.servers.size() > 1 && !is_for_all(sent.taken))) {
    return fmt::format("message {} is handled twice", number);
  }
  // The guarantees, "Guests": a guest's messages for entities keep their order unless its proxy fails.
  const bool keeps_order = !is_ask(sent.taken) && (sent.taken != way::entity_tell || weather_ != weather::faults);
  const std::size_t last = std::exchange(last_numbers_[{sent.caller, sent.taken, server}], number);
  return keeps_order && last > number ? fmt::format("message {} is handled after {}", number, last) : "";
}

std::string ledger::check(const message& sent) const {
  if (killed_.contains(sent.caller)) return {};
  if (is_ask(sent.taken)) {
    if (!sent.answer) return "has neither an answer nor an error";
    if (*sent.answer) return sent.servers.empty() ? "is answered, but was not handled" : "";
    if (is_safe_to_repeat(sent.answer->error()) && !sent.servers.empty()) return "was handled, but is safe to repeat";
    return weather_ == weather::faults ? "" : "has failed: " + sent.answer->error().message;
  }
  // The guarantees, "Dead letters": a fault may lose a message. "Topics": a node that leaves misses messages.
  if (weather_ == weather::faults) return {};
  const std::size_t due = !is_for_all(sent.taken) ? 1 : server_count_ - (weather_ == weather::calm ? 0 : 1);
  return sent.servers.size() >= due ? "" : fmt::format("has reached {} of {} receivers", sent.servers.size(), due);
}

std::string ledger::check_at_end() const {
  for (std::size_t number = 0; number < messages_.size(); ++number) {
    const std::string fault = check(messages_[number]);
    if (!fault.empty()) return fmt::format("message {} of {} {}", number, messages_[number].caller, fault);
  }
  return {};
}

}  // namespace muster::sim::callers
