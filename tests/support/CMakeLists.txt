# Support for several test programs: child processes, and a simulated disk that can lose its power.

add_library(muster_test_support STATIC child_process.cpp)
target_include_directories(muster_test_support PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(muster_test_support PRIVATE muster_warnings)

# Both sanitized and unsanitized programs preload these libraries, so they are always built without sanitizers.
add_library(muster_power_cut MODULE power_cut.cpp durable_shadow.cpp)
target_include_directories(muster_power_cut PRIVATE ${PROJECT_SOURCE_DIR})
add_library(muster_hung_disk MODULE hung_disk.cpp)
add_library(muster_stepped_clock MODULE stepped_clock.cpp)
foreach(target muster_power_cut muster_hung_disk muster_stepped_clock)
  target_link_libraries(${target} PRIVATE muster_warnings)
  target_compile_options(${target} PRIVATE -U_FORTIFY_SOURCE) # or glibc's headers would define open() too
  set_target_properties(${target} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  if(MUSTER_SANITIZE)
    target_compile_options(${target} PRIVATE -fno-sanitize=all)
    target_link_options(${target} PRIVATE -fno-sanitize=all)
  endif()
endforeach()

add_executable(store_writer store_writer.cpp)
target_link_libraries(store_writer PRIVATE muster_replication muster_warnings)
set_target_properties(store_writer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

# Slice types for the tests of messages. They represent the types of a user's program.
set(slice_out ${PROJECT_BINARY_DIR}/test-slice)
file(MAKE_DIRECTORY ${slice_out}/MusterTest)
add_custom_command(
    OUTPUT ${slice_out}/MusterTest/parts.cpp ${slice_out}/MusterTest/parts.h
    COMMAND ${SLICE2CPP_PROGRAM} -I${ICE_SLICE_DIR} --include-dir MusterTest
            --output-dir ${slice_out}/MusterTest ${CMAKE_CURRENT_SOURCE_DIR}/slice/parts.ice
    DEPENDS slice/parts.ice
    COMMENT "slice2cpp parts.ice"
    VERBATIM)
add_library(muster_test_slice STATIC EXCLUDE_FROM_ALL ${slice_out}/MusterTest/parts.cpp)
target_include_directories(muster_test_slice SYSTEM PUBLIC ${slice_out})
target_link_libraries(muster_test_slice PUBLIC muster_zeroc_ice)
target_compile_options(muster_test_slice PRIVATE -w)
