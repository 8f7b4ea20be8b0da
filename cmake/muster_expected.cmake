# Finds tl::expected, for Muster's build and for its installed package. Not every copy has a CMake package.

# muster_find_expected(<found> [folder...]): the folders are searched last.
function(muster_find_expected found)
  # The header comes before the package, whose target would be in the way of a project that defines its own later.
  if(NOT TARGET tl::expected AND NOT tl-expected_DIR AND NOT tl-expected_ROOT)
    find_path(TL_EXPECTED_INCLUDE_DIR tl/expected.hpp PATHS ${ARGN})
  endif()
  if(NOT TARGET tl::expected AND NOT TL_EXPECTED_INCLUDE_DIR)
    find_package(tl-expected QUIET CONFIG)
  endif()
  if(TARGET tl::expected OR TL_EXPECTED_INCLUDE_DIR)
    set(${found} TRUE PARENT_SCOPE)
  endif()
endfunction()

function(muster_use_expected target scope)
  if(TARGET tl::expected)
    target_link_libraries(${target} ${scope} $<BUILD_INTERFACE:tl::expected>)
  elseif(TL_EXPECTED_INCLUDE_DIR)
    target_include_directories(${target} SYSTEM ${scope} $<BUILD_INTERFACE:${TL_EXPECTED_INCLUDE_DIR}>)
  endif()
endfunction()
