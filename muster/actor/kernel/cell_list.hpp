#pragma once

namespace muster::actor_kernel {

class cell;

/// An intrusive list of actors, oldest first, which holds a reference to each. The links are stored in the cells, so
/// adding and removing take constant time and allocate nothing, but a cell can be in only one list. Not thread-safe.
class cell_list {
 public:
  struct links {
    cell* older{nullptr};
    cell* newer{nullptr};
  };
  struct iterator {
    [[nodiscard]] cell* operator*() const noexcept { return current; }
    iterator& operator++() noexcept;
    friend bool operator==(iterator, iterator) = default;

    cell* current{nullptr};
  };

  cell_list() = default;
  cell_list(const cell_list&) = delete;
  cell_list& operator=(const cell_list&) = delete;
  ~cell_list() { clear(); }

  [[nodiscard]] bool empty() const noexcept { return oldest_ == nullptr; }
  /// The actor that was added last, or null if the list is empty.
  [[nodiscard]] cell* newest() const noexcept { return newest_; }
  [[nodiscard]] iterator begin() const noexcept { return {oldest_}; }
  [[nodiscard]] iterator end() const noexcept { return {}; }

  void push_back(cell& added) noexcept;
  /// Removes the cell from this list. Does nothing if the cell is in no list; it must not be in a different list.
  void erase(cell& removed) noexcept;
  void clear() noexcept;

 private:
  cell* oldest_{nullptr};
  cell* newest_{nullptr};
};

}  // namespace muster::actor_kernel
