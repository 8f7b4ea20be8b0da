#include "muster/actor/spawning.hpp"

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/typed_cell.hpp"

namespace muster::actor_kernel {
namespace {

result<void> check_actor_name(std::string_view name, cell::level tree_level) {
  // Only the name of a system actor may have several parts, separated by slashes.
  while (tree_level == cell::level::system) {
    const auto slash = name.find('/');
    if (slash == std::string_view::npos) break;
    if (auto checked = check_name("the name of an actor", name.substr(0, slash)); !checked) return checked;
    name.remove_prefix(slash + 1);
  }
  return check_name("the name of an actor", name);
}

std::string_view parent_path_of(const spawn_location& location) {
  switch (location.tree_level) {
    case cell::level::user: return "/user";
    case cell::level::system: return "/system";
    case cell::level::child: return location.parent->path();
  }
  return {};
}

std::string generated_path(const spawn_location& location, actor_incarnation incarnation) {
  if (location.name_stem.empty()) return numbered_path(parent_path_of(location), "/$", incarnation.value());
  constexpr std::size_t stem_bytes_max = 64;
  std::string prefix = "/";
  for (const char letter : location.name_stem.substr(0, stem_bytes_max))
    prefix += is_name_letter(letter) ? letter : '_';
  return numbered_path(parent_path_of(location), prefix += '$', incarnation.value());
}

result<void> check_options(const spawn_options& options, cell::level tree_level, bool can_restart) {
  if (!options.name.empty()) {
    if (const auto valid = check_actor_name(options.name, tree_level); !valid) return fail(valid.error());
  }
  if (options.on_failure.restarts() && !can_restart) {
    return fail(errc::invalid_argument,
                "cannot spawn the actor '{}' with restart on failure: the arguments of its constructor cannot be "
                "copied; pass copyable arguments, or use supervision::action::stop without a backoff",
                options.name);
  }
  if (options.on_failure.window <= duration{0} || options.on_failure.backoff < duration{0}) {
    return fail(errc::invalid_argument,
                "cannot spawn the actor '{}': supervision::window must be above 0, and supervision::backoff 0 or more",
                options.name);
  }
  if (const auto& rules = options.on_failure;
      rules.backoff_max != duration{0} && (rules.backoff == duration{0} || rules.backoff_max < rules.backoff)) {
    return fail(errc::invalid_argument,
                "cannot spawn the actor '{}': with supervision::backoff_max, backoff must be above 0 and not above it",
                options.name);
  }
  if (options.is_brief && options.threads != actor_threads::shared) {
    return fail(errc::invalid_argument,
                "the actor '{}' sets is_brief, which needs actor_threads::shared, not actor_threads::{}", options.name,
                options.threads == actor_threads::own ? "own" : "blocking");
  }
  if (options.coroutines_max == 0) {
    return fail(errc::invalid_argument, "cannot spawn the actor '{}': spawn_options::coroutines_max must be at least 1",
                options.name);
  }
  return {};
}

}  // namespace

spawn_location location_of_children(cell& parent) {
  return {.kernel = parent.shared_kernel()->share(), .parent = &parent, .tree_level = cell::level::child};
}

result<cell::init_args> prepare_spawn(const spawn_location& location, const spawn_options& options,
                                      std::string_view actor_type, bool can_restart) {
  // `transform` constructs the arguments in place, which saves moving their strings.
  return check_options(options, location.tree_level, can_restart).transform([&] {
    number_source& numbers = location.kernel->numbers();
    const std::uint64_t own_number = numbers.next_of_this_thread();
    const actor_incarnation incarnation{own_number != 0 ? own_number : numbers.next()};
    return cell::init_args{
        .kernel = location.kernel,
        .parent = location.parent,
        .tree_level = location.tree_level,
        // A name that the caller chooses cannot contain '$', so it never collides with a generated name.
        .path = options.name.empty() ? generated_path(location, incarnation)
                                     : fmt::format("{}/{}", parent_path_of(location), options.name),
        .incarnation = incarnation,
        .options = options,
        .actor_type = actor_type,
    };
  });
}

result<void> add_and_start(const boost::intrusive_ptr<cell>& new_cell, cell* parent) {
  if (new_cell->kernel().is_inherited()) return fail(new_cell->kernel().stopped_error());
  auto& executor = new_cell->shared_kernel()->executor();
  const bool has_own_thread = new_cell->turns() == turn_kind::own_thread;
  if (has_own_thread) {
    if (auto admitted = executor.admit(*new_cell); !admitted) return admitted;  // creates the thread
  }
  if (auto added = new_cell->shared_kernel()->add(new_cell); !added) {
    if (has_own_thread) executor.dismiss(*new_cell);  // ends the thread
    return added;
  }
  if (parent != nullptr) parent->actor_object().children().push_back(*new_cell);
  executor.execute_first(*new_cell);  // the first turn creates the instance
  return {};
}

result<ref_target_ptr> spawn_cell(const spawn_location& location, const spawn_options& options,
                                  std::string_view actor_type, bool can_restart,
                                  const std::function<cell*(cell::init_args&&)>& make_cell) {
  cell* const parent = location.parent.get();
  if (parent != nullptr && (!parent->life().cycle().is_alive() || parent->life().cycle().is_ending())) {
    return fail(errc::unavailable, "{} is stopping and cannot spawn new children", parent->path());
  }
  auto prepared = prepare_spawn(location, options, actor_type, can_restart);
  if (!prepared) return fail(std::move(prepared).error());
  boost::intrusive_ptr<cell> new_cell{make_cell(*std::move(prepared))};
  return add_and_start(new_cell, parent).transform([&] { return ref_target_ptr{std::move(new_cell)}; });
}

}  // namespace muster::actor_kernel
