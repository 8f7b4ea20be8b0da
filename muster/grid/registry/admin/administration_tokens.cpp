// The operations of `administration` that change the tokens in the database.

#include <algorithm>
#include <utility>

#include "muster/grid/registry/admin/administration.hpp"

namespace muster::grid::registry {
namespace {

bool is_last_of_administrators(const catalog::token_map& stored, const std::string& name) {
  auto tokens = list_of(stored);
  if (tokens.size() > 1) std::erase_if(tokens, [](const auto& token) { return token.right != "admin"; });
  return tokens.size() == 1 && tokens.front().name == name;
}

}  // namespace

void administration::add_token(const requester& caller, catalog::access_token token, done answer) {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  changes_->propose(caller, catalog::put_token{std::move(token)}, [answer = std::move(answer)](const auto& outcome) {
    outcome ? answer({}) : answer(refuse(outcome.error()));
  });
}

void administration::remove_token(const requester& caller, const std::string& name, const done& answer) {
  if (const auto allowed = may_change(); !allowed) return answer(refuse(allowed.error()));
  const auto finish = [this, answer](const result<lineage::serial>& outcome) {
    outcome ? answer({}) : answer(refuse(outcome.error()));
    // Post to the strand, because `propose` may report a failure on another thread.
    ports_.runtime.strand().post([this] { token_removals_.finish(); });
  };
  const auto begin = [this, caller, name, finish] {
    // Keep at least one token. If none were left, the master would store the token from `FirstTokenFile` again, and
    // that may be the very token that is being removed.
    if (!settings_.access.first_token_file.empty() &&
        is_last_of_administrators(ports_.runtime.current()->view.state.tokens(), name)) {
      return finish(fail(errc::conflict,
                         "'{}' is the last administrator's token, so it cannot be removed; first create another with "
                         "`muster token create NAME --right admin`",
                         name));
    }
    changes_->propose(caller, catalog::remove_token{name}, finish);
  };
  const auto posted = ports_.runtime.strand().try_post([self = shared_from_this(), begin, answer] {
    const auto queued = self->token_removals_.push(change_queue::kind::exclusive, begin);
    if (!queued) answer(refuse(queued.error()));
  });
  if (!posted) answer(refuse(posted.error()));
}

}  // namespace muster::grid::registry
