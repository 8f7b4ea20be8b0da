#pragma once

namespace muster::sim::peers {

class run_state;

/// Checks the guarantee of `keep_majority`: while a node serves and has silenced a member, that member does not serve.
/// A node has silenced the members whose actors it no longer lists as reachable. Reports a violation to the checker.
///
/// A node that has rejoined silences its earlier peers without votes, so the guarantee does not cover what it silences.
void check_sides(run_state& run);

}  // namespace muster::sim::peers
