#include "muster/grid/node/revocation_store.hpp"

#include <utility>

namespace muster::grid::node {

revocation_store::revocation_store(context& shared)
    : shared_{shared},
      list_{shared.settings.revoked.value_or(trust::revocations{})},
      file_{shared, event{severity::error, "revocations_not_stored"}} {}

std::vector<std::string> revocation_store::take(link_id link, const protocol::revocation_list& message) {
  if (!shared_.settings.revoked) return {};
  unanswered_.insert(link);
  auto names = trust::merge(list_, message.entries, shared_.wall_clock_ms());
  for (const auto& name : names) {
    shared_.effects.events.push_back(
        event{severity::warning, "certificates_revoked"}
            .with("name", name)
            .with("message",
                  "the certificates for this name were revoked, so the node now rejects them; no action is needed"));
    shared_.effects.revoked = list_;
    file_.note_change();
  }
  return names;
}

void revocation_store::advance() {
  if (file_.is_due()) file_.store(store_revocations{trust::encode_revocations(list_)});
  for (const auto link : shared_.effects.closed_links) unanswered_.erase(link);
  if (!file_.is_settled()) return;
  for (const auto link : std::exchange(unanswered_, {})) {
    shared_.answers.push_back({link, protocol::revocation_list{list_}});
  }
}

}  // namespace muster::grid::node
