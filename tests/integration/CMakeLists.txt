# Tests with real processes. Each clients/<name>.cpp is a program bin/<name>_client. It is built with the stock headers
# and libraries, like a user's client.
add_custom_target(integration_programs)
add_custom_target(default_integration_programs) # those that the tests of tests/default.txt need
add_dependencies(default_integration_programs muster test_server test_service test_member muster_power_cut)
add_dependencies(integration_programs default_integration_programs test_filters muster_man_pages
    currency_filter test_arbiter muster_hung_disk muster_stepped_clock)
file(GLOB clients CONFIGURE_DEPENDS clients/*.cpp)

foreach(file IN LISTS clients)
  get_filename_component(name ${file} NAME_WE)
  add_executable(${name}_client ${file})
  add_dependencies(default_integration_programs ${name}_client)
  find_library(STOCK_ICEGRID_LIBRARY IceGrid++11 REQUIRED)
  find_library(STOCK_GLACIER2_LIBRARY Glacier2++11 REQUIRED)
  target_link_libraries(${name}_client PRIVATE
      muster_warnings muster_zeroc_ice ${STOCK_ICEGRID_LIBRARY} ${STOCK_GLACIER2_LIBRARY})
  target_compile_options(${name}_client PRIVATE ${MUSTER_TEST_OPTIONS})
endforeach()

# The server and the IceBox service that nodes run, and two registry plug-ins. They are built without sanitizers, because
# tests start the server a thousand times, and because stock programs load the libraries.
find_library(STOCK_ICEBOX_LIBRARY IceBox++11 REQUIRED)
add_executable(test_server servers/test_server.cpp)
add_library(test_service MODULE servers/test_service.cpp)
add_library(test_filters MODULE servers/test_filters.cpp)
add_library(currency_filter MODULE ${PROJECT_SOURCE_DIR}/examples/grid/filter/currency_filter.cpp)
target_link_libraries(test_service PRIVATE ${STOCK_ICEBOX_LIBRARY})
target_link_libraries(test_filters PRIVATE ${STOCK_ICEGRID_LIBRARY})
target_link_libraries(currency_filter PRIVATE ${STOCK_ICEGRID_LIBRARY})
set_target_properties(test_service PROPERTIES
    SUFFIX "++11.so" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_target_properties(test_filters currency_filter PROPERTIES
    SUFFIX "++11.so.37" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
foreach(target test_server test_service test_filters currency_filter)
  target_link_libraries(${target} PRIVATE muster_warnings muster_zeroc_ice)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${target} PRIVATE -fno-sanitize=all ${MUSTER_TEST_OPTIONS})
  target_link_options(${target} PRIVATE -fno-sanitize=all)
endforeach()

# A program that joins a cluster through the library. support/members.py starts it.
file(GLOB member_sources CONFIGURE_DEPENDS member/*.cpp)
add_executable(test_member ${member_sources})
muster_compile_together(test_member)
target_link_libraries(test_member PRIVATE muster_warnings muster_runtime muster_arbiter muster_client)
target_compile_options(test_member PRIVATE ${MUSTER_TEST_OPTIONS})

# A program that calls an arbiter's port. support/arbiter_test.py starts it.
add_executable(test_arbiter arbiter/main.cpp)
target_link_libraries(test_arbiter PRIVATE muster_warnings muster_arbiter)
target_compile_options(test_arbiter PRIVATE ${MUSTER_TEST_OPTIONS})

# The build needs none of the programs that the tests start, so their absence is no error. ./dev installs them itself.
if(NOT MUSTER_ALL_TESTS)
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/packages check default-test ERROR_VARIABLE missing_programs)
  if(missing_programs)
    message(WARNING "Muster can be built and installed, but some of its tests will fail. ${missing_programs}")
  endif()
endif()

# Each test_*.py is one test, which starts real processes. The scripts use the stock Python run time of Ice, which
# belongs to Debian's own interpreter. MUSTER_CLIENTS is the folder of the programs from clients/ and servers/.
# MUSTER_BUILD is the build directory that tests install from. MUSTER_CXX compiles programs that use the library.
#
# Only a release build without sanitizers runs the tests of packages, of ./dev run and of programs that use Muster.
# The same goes for the console, the proxies, the resolvers and the peers, whose requests other tests also make.
# Packages are made only from such a build. ./dev and .ci/run are scripts, so one kind of build is enough. Sanitizer
# builds also leave out the tests of compiler errors, installed files, refused settings and IceStorm. In those builds,
# the unit tests in muster/config still cover refused settings, and the other tests of nodes cover all code that the
# IceStorm test runs.
if(TARGET muster)
  file(GLOB scripts CONFIGURE_DEPENDS test_*.py)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR MUSTER_SANITIZE)
    list(FILTER scripts EXCLUDE REGEX "/test_(packages|bare_debian|systemd|cmake|dev|dev_builds|dev_setup|jobs|stages|left_out|subproject|installed_headers|released_programs|without_ice|console.*|nginx|haproxy|resolvers|alerts|arm|embedding|peers_.*)\\.py$")
  endif()
  if(NOT MUSTER_CONSOLE)
    list(FILTER scripts EXCLUDE REGEX "/test_(console.*|nginx)\\.py$")
  endif()
  if(MUSTER_SANITIZE)
    list(FILTER scripts EXCLUDE REGEX "/test_(cluster_key|compiler_messages|config|install|node_icestorm|user_programs)\\.py$")
  elseif(MUSTER_COVERAGE)
    list(FILTER scripts EXCLUDE REGEX "/test_(cluster_key|compiler_messages|install|user_programs)\\.py$")
  endif()
  foreach(script IN LISTS scripts)
    get_filename_component(name ${script} NAME_WE)
    string(REGEX REPLACE "^test_" "" subject ${name})
    set(needs integration_programs)
    if(integration.${subject} IN_LIST MUSTER_DEFAULT_TESTS)
      set(needs default_integration_programs)
    endif()
    if(subject MATCHES "^(alerts|embedding|install|installed_headers|packages|peers_opentelemetry|released_programs|systemd|user_programs|without_ice)$")
      set(needs installable) # what ./dev run builds
    elseif(subject MATCHES "^(arbiter_overload|examples|listeners|named_ports|observing|client|service_seeds|service_sources|thread_limit|console.*|peers_.*)$")
      list(APPEND needs muster_examples)
    elseif(subject STREQUAL "gateway")
      set(needs example-gateway example-gateway-worker example-gateway-test)
    elseif(subject STREQUAL "arm")
      set(needs sample-receptionist-1 sample-clusters-1)
    elseif(subject STREQUAL "bare_debian")
      set(needs installable currency_filter)
    elseif(subject STREQUAL "tutorial")
      list(APPEND needs muster_samples)
    endif()
    set(slots ${MUSTER_SLOTS_WAITING})
    if(subject MATCHES "^(arm|installed_headers|released_programs|subproject|without_ice)$")
      set(slots ${MUSTER_SLOTS_PARALLEL})
    elseif(subject MATCHES "^(.*_scale|cmake|compiler_messages|bare_debian|embedding|install|links|names|packages|sessions|systemd|user_programs)$")
      set(slots ${MUSTER_SLOTS_BUSY})
    endif()
    set(timeout_s 900)
    set(cost 100)
    # These take longest, so they start first. Some make Debian trees or a whole build in their first run.
    if(subject MATCHES "^(arm|bare_debian|installed_headers|released_programs|stored_data_agents|subproject|systemd|upgrade_agents|without_ice)$")
      set(timeout_s 1800)
      set(cost 200)
    elseif(subject MATCHES "^(agent_alone|backup|bootstrap|.*_addresses|links|receptionist|run|versions|wiped_first_server)$")
      set(cost 150) # the longest of the default tests
    endif()
    muster_test_command(integration.${subject} NEEDS ${needs} COMMAND /usr/bin/python3 run_module.py ${name}
        PROPERTIES LABELS integration TIMEOUT ${timeout_s} COST ${cost} PROCESSORS ${slots}
        ENVIRONMENT "MUSTER_BINARY=$<TARGET_FILE:muster>;MUSTER_CLIENTS=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};MUSTER_SANITIZED=${MUSTER_INSTRUMENTED};MUSTER_BUILD=${PROJECT_BINARY_DIR};MUSTER_CXX=${CMAKE_CXX_COMPILER};PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endif()
