#pragma once

#include <cstddef>

/// The limits of the XML reader, which keep its time and memory small for any input. docs/reference/grid-guarantees.md
/// lists them.
namespace muster::grid::catalog::descriptor::xml {

inline constexpr std::size_t mebibyte = std::size_t{1} << 20U;

/// The maximum total size of all files of an application. A file counts each time that it is included.
inline constexpr std::size_t file_bytes_max = 16 * mebibyte;
/// The maximum memory for the elements, attributes and text of all files, after entities are replaced.
inline constexpr std::size_t tree_bytes_max = 128 * mebibyte;
/// The maximum nesting depth of elements. An included file starts at the depth of its `<include>`.
inline constexpr std::size_t depth_max = 64;
inline constexpr std::size_t includes_max = 10'000;
/// The maximum total size of the `targets` attributes along one chain of nested `<include>` elements. It is bounded
/// because each `<target>` element is compared with every name in these attributes.
inline constexpr std::size_t target_bytes_max = 2'000;
/// The maximum number of warnings that point at an element, such as "node 'a' loses its load-factor". Further ones are
/// dropped.
inline constexpr std::size_t element_warnings_max = 100;
/// The maximum number of `<dbenv>` elements of one server or service.
inline constexpr std::size_t databases_max = 256;
/// The maximum number of entity and attribute declarations in the DOCTYPE of one file.
inline constexpr std::size_t declarations_max = 1'000;
/// The size limit of a file after its XML entities are expanded: 4 MiB, or twice the original size if that is more.
inline constexpr std::size_t entity_bytes_max = 4 * mebibyte;
inline constexpr int entity_factor_max = 2;

}  // namespace muster::grid::catalog::descriptor::xml
