# Each fuzz/<name>.fuzz.cpp defines LLVMFuzzerTestOneInput. The preset "fuzz" builds it into the libFuzzer program
# bin/fuzz-<name>. Every build also has bin/replay-<name>, a test that runs each input of fuzz/corpus/<name>/ once.
# The targets link the libraries that parse external input: those in the list `cores` below. Only "import" and
# "message" need Ice's run time.
set(cores muster_consul muster_dns muster_transfer muster_locator muster_session muster_node_protocol muster_replication muster_config muster_placement muster_message muster_cluster muster_net muster_console_command muster_descriptor_xml)
file(GLOB targets CONFIGURE_DEPENDS *.fuzz.cpp)
foreach(file IN LISTS targets)
  get_filename_component(name ${file} NAME)
  string(REPLACE ".fuzz.cpp" "" name ${name})
  set(libraries muster_warnings ${cores} $<$<STREQUAL:${name},import>:muster_ice_admin>
      $<$<STREQUAL:${name},message>:muster_ice_cluster>)
  add_executable(replay-${name} ${file} replay.cpp)
  target_link_libraries(replay-${name} PRIVATE ${libraries})
  target_compile_options(replay-${name} PRIVATE ${MUSTER_TEST_OPTIONS})
  muster_test_command(fuzz.${name}.corpus NEEDS replay-${name}
      COMMAND replay-${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  if(MUSTER_FUZZ)
    add_executable(fuzz-${name} ${file})
    target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(fuzz-${name} PRIVATE ${libraries})
  endif()
endforeach()
