#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/test_machine.hpp"

namespace muster::grid::replication::testing {

/// The shared state of a slave whose database is in term 1 and has no changes, for tests of the follower's parts.
struct lone_slave {
  lone_slave() { shared.show_state_of(view); }

  /// A serving master with the same history as this slave.
  [[nodiscard]] self_description master_named(std::string name) {
    self_description out;
    out.versions = shared.options.versions;
    out.name = std::move(name);
    out.incarnation = uuid::random(random);
    out.role = role::master;
    out.phase = phase::serving;
    out.history = shared.history();
    return out;
  }
  /// A serving master that has been promoted after this slave's last change.
  [[nodiscard]] self_description successor_named(std::string name) {
    auto out = master_named(std::move(name));
    out.history.terms.begin(term::begun_by(lineage::term_origin::promotion, /*number=*/2, random),
                            lineage::next(out.history.last));
    return out;
  }
  [[nodiscard]] std::ptrdiff_t reports_of(event_kind kind) const {
    return std::ranges::count(shared.effects.events, kind, &event::kind);
  }

  struct searching_view : state_view {
    [[nodiscard]] replication::role role() const override { return role::slave; }
    [[nodiscard]] replication::phase phase() const override { return phase::searching; }
  };

  searching_view view;
  instant now{std::chrono::seconds{1}};
  prng random{1};
  key_value_machine machine;
  shared_state shared{first_options(), first_meta(random), change_log::from_entries({}, serial{0}).value(), machine,
                      random};

 private:
  [[nodiscard]] static options first_options() {
    options out;
    out.name = "slave";
    out.role = role::slave;
    return out;
  }
  [[nodiscard]] static durable_meta first_meta(prng& entropy) {
    durable_meta out;
    out.history.database = uuid::random(entropy);
    out.history.terms.begin(term::begun_by(lineage::term_origin::decision, /*number=*/1, entropy), serial{1});
    return out;
  }
};

}  // namespace muster::grid::replication::testing
