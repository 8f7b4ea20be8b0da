# muster_slice_compile(<name> [ASYNCHRONOUS] file...): compiles Slice files into the static library muster_<name>. A
# file is a path without ".ice", under slice/ or in Ice's installed Slice folder.
#
# With ASYNCHRONOUS, *every* operation is dispatched asynchronously. The installed files mark only a few operations as
# ["amd"], so the build makes a copy that marks each interface (tools/add-amd.awk). That changes the skeletons, but not
# the wire format. The stock skeleton libraries (IceGrid++11, Glacier2++11) define the same symbols with synchronous
# dispatch and must never be linked beside this one.
set(MUSTER_STOCK_SLICE
    Glacier2/PermissionsVerifier Glacier2/PermissionsVerifierF Glacier2/Router Glacier2/RouterF Glacier2/SSLInfo
    Glacier2/Session
    IceGrid/Admin IceGrid/AdminTypes IceGrid/Descriptor IceGrid/Exception IceGrid/FileParser IceGrid/PluginFacade
    IceGrid/Registry IceGrid/Session IceGrid/UserAccountMapper)

function(muster_slice_compile export_name)
  set(target muster_${export_name})
  cmake_parse_arguments(PARSE_ARGV 1 arg ASYNCHRONOUS "" "")
  set(names ${arg_UNPARSED_ARGUMENTS})
  set(out ${PROJECT_BINARY_DIR}/slice)
  set(copies ${out}/ice)
  set(tool ${PROJECT_SOURCE_DIR}/tools/add-amd.awk)
  set(check ${PROJECT_SOURCE_DIR}/tools/check-amd.awk)
  set(split ${PROJECT_SOURCE_DIR}/tools/split-types.awk)
  set(part_of_IceGrid/AdminTypes types)
  set(part_of_IceGrid/Admin interfaces)
  if(arg_ASYNCHRONOUS)
    find_program(AWK_PROGRAM awk REQUIRED)
    set(copy_command ${AWK_PROGRAM} -f ${tool})
    set(check_command ${AWK_PROGRAM} -f ${check})
  else()
    set(copy_command ${CMAKE_COMMAND} -E cat)
    set(check_command ${CMAKE_COMMAND} -E true)
  endif()

  set(all_copies)
  foreach(name IN LISTS names)
    set(from ${ICE_SLICE_DIR}/${name}.ice)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${name}.ice)
      set(from ${CMAKE_CURRENT_SOURCE_DIR}/${name}.ice)
    endif()
    set(copy ${copy_command} ${from})
    if(DEFINED part_of_${name})
      set(from ${ICE_SLICE_DIR}/IceGrid/Admin.ice)
      set(copy ${AWK_PROGRAM} -v part=${part_of_${name}} -f ${split} ${from} | ${copy_command})
    endif()
    get_filename_component(folder ${name} DIRECTORY)
    file(MAKE_DIRECTORY ${copies}/${folder} ${out}/${folder})
    add_custom_command(
        OUTPUT ${copies}/${name}.ice
        COMMAND ${copy} > ${copies}/${name}.ice
        DEPENDS ${from} ${tool} ${split}
        COMMENT "Copying ${name}.ice"
        VERBATIM)
    list(APPEND all_copies ${copies}/${name}.ice)
  endforeach()

  set(sources)
  foreach(name IN LISTS names)
    get_filename_component(folder ${name} DIRECTORY)
    add_custom_command(
        OUTPUT ${out}/${name}.cpp ${out}/${name}.h
        COMMAND ${SLICE2CPP_PROGRAM} -I${copies} -I${ICE_SLICE_DIR} --include-dir ${folder}
                --output-dir ${out}/${folder} ${copies}/${name}.ice
        COMMAND ${check_command} ${out}/${name}.h
        DEPENDS ${all_copies} ${check}
        COMMENT "slice2cpp ${name}.ice"
        VERBATIM)
    list(APPEND sources ${out}/${name}.cpp)
  endforeach()

  add_library(${target} STATIC ${sources})
  # BEFORE, because /usr/include has stock headers of the same names. SYSTEM, because the code is generated.
  target_include_directories(${target} SYSTEM BEFORE PUBLIC $<BUILD_INTERFACE:${out}>)
  target_link_libraries(${target} PUBLIC muster_zeroc_ice)
  target_compile_options(${target} PRIVATE -w $<$<CONFIG:Debug>:-O0>)
  target_compile_features(${target} PUBLIC cxx_std_23)
  add_library(muster::${export_name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${export_name})
  set_property(GLOBAL APPEND PROPERTY MUSTER_LIBRARIES ${target})
  muster_compile_together(${target})
  muster_cold(${target})
  muster_precompile(${target} <Ice/Ice.h>)
endfunction()
