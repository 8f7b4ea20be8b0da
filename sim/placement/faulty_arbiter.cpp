#include "sim/placement/faulty_arbiter.hpp"

#include <algorithm>
#include <array>

#include "muster/cluster/lease/lease_record.hpp"
#include "sim/faults.hpp"

namespace muster::sim::placement {

class faulty_arbiter::client_port final : public arbiter::port {
 public:
  client_port(faulty_arbiter& server, const programs::process& client) noexcept : server_{server}, client_{client} {}
  void read(answer done) override { server_.call(client_, {}, done); }
  void replace(arbiter::record next, answer done) override { server_.call(client_, {std::move(next)}, done); }

 private:
  faulty_arbiter& server_;
  const programs::process& client_;
};

std::shared_ptr<arbiter::port> faulty_arbiter::port_of(const programs::process& client) {
  return std::make_shared<client_port>(*this, client);
}

void faulty_arbiter::disturb(duration length) {
  constexpr std::array descriptions{"works", "is slow", "is unreachable", "loses answers"};
  const auto kind = run_.random.below(descriptions.size());
  fault_ = static_cast<fault>(kind);
  fault_end_ = run_.clock.now() + length;
  const std::uint64_t all_places = (1U << run_.node_count) - 1;
  affected_places_ = run_.random.chance(1, 3) ? all_places : run_.random.below(all_places);
  run_.log.line(run_.clock.now(), "arbiter", "{} for the nodes {:b}", descriptions.at(kind), affected_places_);
  if (!run_.random.chance(1, 6)) return;
  run_.clock.after(fault_length(run_.random, length / 4), [this] {
    run_.log.line(run_.clock.now(), "arbiter", "loses its record");
    record_ = {};
  });
}

void faulty_arbiter::call(const programs::process& client, const arbiter::request& wanted,
                          const arbiter::port::answer& done) {
  if (client.state == programs::process::lifecycle::killed) return;
  const bool is_affected = run_.clock.now() < fault_end_ && ((affected_places_ >> (client.place - 'A')) & 1U) != 0;
  const fault current = is_affected ? fault_ : fault::none;
  const bool fails = current == fault::unreachable || (current == fault::loses_answers && run_.random.chance(1, 2));
  if (fails) {
    run_.clock.after(fault_length(run_.random, run_.arbiter_lease / 3),
                     [done] { done(fail(errc::outcome_unknown, "no answer")); });
  }
  if (current == fault::unreachable) return;
  const auto latency = [&]() -> duration {
    const bool is_late = (fails || current == fault::slow) && run_.random.chance(1, 2);
    return is_late ? fault_length(run_.random, run_.arbiter_lease) : std::chrono::microseconds{run_.random.below(5000)};
  };
  const duration way_back = latency();
  run_.clock.after(latency(), [this, &client, wanted, done, fails, way_back] {
    const auto outcome = execute(client, wanted);
    if (!fails) run_.clock.after(way_back, [done, outcome] { done(outcome); });
  });
}

result<arbiter::record> faulty_arbiter::execute(const programs::process& client, const arbiter::request& wanted) {
  if (!wanted.replacement) return record_;
  if (wanted.replacement->version != record_.version && defect_ != sabotage::ignores_versions) {
    return fail(errc::conflict, "the record has changed");
  }
  record_ = {std::to_string(++write_count_), sabotaged(wanted.replacement->value)};
  auto one_line = record_.value;
  std::ranges::replace(one_line, '\n', ';');
  run_.log.line(run_.clock.now(), client.name, "writes {}", one_line);
  return record_;
}

// Editing what the nodes write has the effect of dropping a rule from their code.
std::string faulty_arbiter::sabotaged(const std::string& value) const {
  auto content = cluster::parse_lease_record(value).value();
  if (defect_ == sabotage::trusts_new_record) content.is_new = false;
  if (defect_ == sabotage::skips_roll_call) content.has_roll_call = false;
  if (defect_ == sabotage::removes_at_once) {
    std::erase_if(content.entries, [](const auto& entry) { return entry.is_evicted; });
  }
  return to_text(content);
}

}  // namespace muster::sim::placement
