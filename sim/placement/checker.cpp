#include "sim/placement/checker.hpp"

#include <set>

namespace muster::sim::placement {

std::size_t checker::handle_start(const std::string& key, const programs::process& host) {
  const std::size_t number = actors_.size();
  actors_.push_back({key, &host});
  if (!actors_.back().is_alive()) return number;  // Its process was killed.
  const instant now = run_.clock.now();
  run_.log.line(now, host.name, "starts actor {} for {}", number, key);
  const auto [latest, is_first] = latest_actor_.try_emplace(key, number);
  const instance& former = actors_[std::exchange(latest->second, number)];
  // After a fault, the key's former actor may still exist in a paused process. `handle_turn` checks that
  // the former actor never runs again.
  if (!is_first && former.is_alive() && run_.is_fault_free(now, now)) {
    run_.report_violation("{} has two actors, on {} and {}", key, former.host->name, host.name);
  }
  return number;
}

void checker::handle_turn(std::size_t actor_number) {
  const instance& running = actors_[actor_number];
  if (!running.is_alive()) return;
  if (const std::size_t latest = latest_actor_.at(running.key); latest != actor_number) {
    run_.report_violation("{} runs on {} after its successor has started on {}", running.key, running.host->name,
                          actors_[latest].host->name);
  }
}

void checker::handle_end(std::size_t actor_number) {
  instance& ended = actors_[actor_number];
  if (ended.is_alive()) run_.log.line(run_.clock.now(), ended.host->name, "ends actor {}", actor_number);
  ended.has_ended = true;
}

std::size_t checker::handle_send(const std::string& key, const programs::process& from) {
  run_.log.line(run_.clock.now(), from.name, "sends message {} to {}", messages_.size(), key);
  messages_.push_back({key, &from, run_.clock.now()});
  return messages_.size() - 1;
}

void checker::handle_receipt(std::size_t actor_number, std::size_t message_number) {
  const instance& receiver = actors_[actor_number];
  if (!receiver.is_alive()) return;
  run_.log.line(run_.clock.now(), receiver.host->name, "handles message {}", message_number);
  ++run_.work_done;
  sent_message& sent = messages_[message_number];
  if (sent.key != receiver.key) {
    run_.report_violation("message {} for {} reaches {}", message_number, sent.key, receiver.key);
  }
  if (std::exchange(sent.is_handled, true)) run_.report_violation("message {} is handled twice", message_number);
  const std::size_t previous = std::exchange(latest_handled_[{sent.key, sent.sender}], message_number);
  if (previous > message_number && run_.is_fault_free(sent.sent_at, run_.clock.now())) {
    run_.report_violation("message {} overtakes message {}", previous, message_number);
  }
}

void checker::check_served_since(instant start) {
  std::map<std::string, bool> is_served;
  for (const sent_message& sent : messages_) {
    if (sent.sent_at >= start) is_served[sent.key] |= sent.is_handled;
  }
  for (const auto& [key, served] : is_served) {
    if (!served) run_.report_violation("no side runs {}, although one side may", key);
  }
}

void checker::check_at_end() {
  // The simulation sends too few messages to fill a queue, so only a fault excuses the loss of a message. Reporting the
  // message as a dead letter is no excuse.
  for (std::size_t number = 0; number < messages_.size(); ++number) {
    const sent_message& sent = messages_[number];
    if (!sent.is_handled && run_.is_fault_free(sent.sent_at, sent.sent_at + std::chrono::seconds{1})) {
      run_.report_violation("message {} from {} to {} is lost without a fault", number, sent.sender->name, sent.key);
    }
  }
  std::set<std::string> keys;
  for (const instance& entry : actors_) {
    if (entry.is_alive() && !keys.insert(entry.key).second) {
      run_.report_violation("{} still has two actors at the end", entry.key);
    }
  }
}

}  // namespace muster::sim::placement
