#include "muster/actor/kernel/cell_list.hpp"

#include <utility>

#include "muster/actor/kernel/cell.hpp"

namespace muster::actor_kernel {

cell_list::iterator& cell_list::iterator::operator++() noexcept {
  current = current->siblings_.newer;
  return *this;
}

void cell_list::push_back(cell& added) noexcept {
  intrusive_ptr_add_ref(&added);
  added.siblings_ = {.older = newest_};
  (empty() ? oldest_ : newest_->siblings_.newer) = &added;
  newest_ = &added;
}

void cell_list::erase(cell& removed) noexcept {
  if (removed.siblings_.older == nullptr && oldest_ != &removed) return;
  const auto [older, newer] = std::exchange(removed.siblings_, {});
  (older == nullptr ? oldest_ : older->siblings_.newer) = newer;
  (newer == nullptr ? newest_ : newer->siblings_.older) = older;
  intrusive_ptr_release(&removed);
}

void cell_list::clear() noexcept {
  while (!empty()) erase(*oldest_);
}

}  // namespace muster::actor_kernel
