#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "muster/grid/services/agents/mirror.hpp"
#include "muster/grid/services/agents/source_choice.hpp"

namespace muster::agents {

/// Settles the doubts of a `mirror`. It asks each replica that could be the source, a *witness*, about these machines,
/// and shows the newest state that any of them hears. Sans-IO, and owned by one strand.
///
/// A source says nothing of a machine that it has removed or never heard. So if a witness hears other agents than the
/// source does, both are asked for their rolls, and the machines that the source lacks are doubted too.
class inquiries {
 public:
  inquiries(agents::mirror& mirror, const source_choice& replicas) : mirror_{mirror}, replicas_{replicas} {}

  void handle(link_id link, testimony given, instant now);
  void handle(link_id link, const roll& given);

  /// Changes the mirror, and returns the messages for the replicas. Call it after `source_choice::advance`.
  [[nodiscard]] std::vector<outgoing> advance(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }

 private:
  using witness_list = std::map<link_id, std::uint64_t>;
  struct statement {
    machine_picture picture{};
    instant since{};  ///< of this hearing and incarnation
    bool is_shown{false};
  };
  struct witness {
    std::set<std::string> asked{};
    std::map<std::string, statement> statements{};
    std::optional<std::set<std::string>> heard{};  ///< its roll, until the source's has come
  };

  /// Returns whether the doubt is settled.
  [[nodiscard]] bool decide(const std::string& machine, const witness_list& present, instant now);
  [[nodiscard]] bool accept_silence(const statement& of_source, bool is_only_witness, instant now);
  [[nodiscard]] bool is_recent_enough(const statement& heard, instant now);
  /// Whether the time has come. If not, `advance` is called then.
  [[nodiscard]] bool is_due(instant time, instant now);
  void call_rolls(const witness_list& present, instant now, std::vector<outgoing>& messages);
  void ask(link_id link, std::vector<outgoing>& messages);

  agents::mirror& mirror_;
  const source_choice& replicas_;
  std::map<link_id, witness> witnesses_;
  witness_list differences_;  ///< between the digests of each witness and the source, unless they are equal
  instant roll_call_at_{instant_never};
  instant roll_call_latest_{instant_never};
  instant deadline_{instant_never};
};

}  // namespace muster::agents
