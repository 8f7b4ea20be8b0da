#include "muster/actor/kernel/inbox.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/coroutine_set.hpp"

namespace muster::actor_kernel {

inbox::~inbox() {
  while (first_ != nullptr) delete std::exchange(first_, first_->next);
}

envelope*& inbox::link_after_waiting(const coroutine_set& coroutines) noexcept { return coroutines.next_link(first_); }

void inbox::put_next(std::unique_ptr<envelope> item, const coroutine_set* coroutines) noexcept {
  envelope*& next = next_link(coroutines);
  item->next = next;
  next = item.release();
}

void inbox::release(const coroutine_set* coroutines) noexcept {
  for (; !held_.empty(); held_.pop_back()) put_next(std::move(held_.back()), coroutines);
}

bool inbox::try_close(mailbox& source) noexcept {
  if (std::ranges::any_of(held_, [](const auto& item) { return item->outlives_instance; })) return false;
  for (envelope** link = &first_;;) {
    if (*link == nullptr) *link = source.take();
    if (*link == nullptr) {
      if (source.try_close()) return true;
    } else if ((*link)->outlives_instance) {
      return false;
    } else {
      link = &(*link)->next;
    }
  }
}

void inbox::close(mailbox& source) {
  for (envelope* list : {std::exchange(first_, nullptr), source.close().waiting}) {
    while (list != nullptr) held_.emplace_back(std::exchange(list, list->next));
  }
}

}  // namespace muster::actor_kernel
