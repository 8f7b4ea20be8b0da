#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "muster/base/arbiter.hpp"
#include "sim/placement/run.hpp"
#include "sim/programs/run_state.hpp"

namespace muster::sim::placement {

/// One record in virtual time. Its faults keep the contract of `arbiter::port`; only a `sabotage` breaks it.
class faulty_arbiter {
 public:
  faulty_arbiter(programs::run_state& run, sabotage defect) noexcept : run_{run}, defect_{defect} {}

  [[nodiscard]] std::shared_ptr<arbiter::port> port_of(const programs::process& client);
  /// For `length`, the arbiter is slow, unreachable or unreliable for some or all nodes. It may also lose its record.
  void disturb(duration length);

 private:
  class client_port;
  enum class fault : std::uint8_t {
    none,
    slow,
    unreachable,
    loses_answers,  ///< it still applies the write, perhaps after the call has failed
  };

  void call(const programs::process& client, const arbiter::request& wanted, const arbiter::port::answer& done);
  [[nodiscard]] result<arbiter::record> execute(const programs::process& client, const arbiter::request& wanted);
  [[nodiscard]] std::string sabotaged(const std::string& value) const;

  programs::run_state& run_;
  const sabotage defect_;
  arbiter::record record_;
  std::uint64_t write_count_{0};
  fault fault_{fault::none};
  instant fault_end_;
  std::uint64_t affected_places_{0};  // a bit for each `process::place`
};

}  // namespace muster::sim::placement
