#include "muster/actor/message_name.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "muster/actor/kernel/guarded.hpp"

namespace muster::actor_kernel {
namespace {

/// The names that were passed to `keep_types_apart`. The set is never destroyed, because actors may outlive static
/// objects.
auto& names_of_differing_types() {
  static auto& names = *new guarded<std::set<std::string, std::less<>>>;
  return names;
}

/// Detects types that are local to a source file. GCC's `type_info` distinguishes two such types with the same name,
/// but Clang's does not. So this function searches the mangled name for the Itanium ABI's marks of an unnamed namespace
/// or a function-local type, and for Clang's mark of an unnamed type.
bool is_private_to_its_file(std::string_view mangled_name) {
  constexpr std::array marks{"_GLOBAL__N", "IZL", "IZN", "$_"};
  return std::ranges::any_of(marks, [&](const char* mark) { return mangled_name.contains(mark); });
}

}  // namespace

bool is_same_type_in_two_binaries(const message_type& a, const message_type& b) noexcept {
  const type_signature& first = a.signature;
  const type_signature& second = b.signature;
  if (first.size != second.size || first.alignment != second.alignment || a.name != b.name) return false;
  if (first.info == nullptr || second.info == nullptr || *first.info != *second.info) return false;
  return !is_private_to_its_file(first.info->name()) &&
         !names_of_differing_types().with([&](const auto& names) { return names.contains(a.name); });
}

void keep_types_apart(std::string_view name) {
  names_of_differing_types().with([&](auto& names) { names.emplace(name); });
}

}  // namespace muster::actor_kernel
