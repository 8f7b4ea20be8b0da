# Include paths and targets of earlier releases that today's layout does not have. Programs may keep using them.

set(MUSTER_FORWARDING_DIR ${PROJECT_BINARY_DIR}/forwarding)
# Each release has installed all include paths of the releases before it.
set(MUSTER_RELEASED_HEADERS_FILE ${PROJECT_SOURCE_DIR}/tests/released/0.8.0/headers.txt)

# Each row has the start of released paths below muster/, and what it has become. They apply in this order, so a path of
# an early release moves several times. A header that has only moved into a subdirectory needs no row.
set(moves
    "runtime/property_reader|config/property_reader"
    "os/base/|os/"
    "os/turn_chain|os/next_slot"
    "os/turn_pace|os/turn_threads"
    "config/programs/|grid/settings/"
    "grid_node/|grid/node/"
    "os/(store|processes|daemon|http)/|grid/\\1/"
    "(descriptor|catalog|transfer|replication|locator|session|node_protocol|deployment|observation)/|grid/\\1/"
    "(metrics|registry|ice/locate|ice/admin|ice/replicas|ice/nodes)/|grid/\\1/"
    "grid/(descriptor|transfer)/|grid/catalog/\\1/"
    "grid/replication/position|grid/lineage/position"
    "grid/replication/(protocol/discovery|shared_state)|grid/replication/discovery"
    "grid/replication/(startup|failover)/(emptiness_check|history_checks|takeover_checks)|grid/replication/\\2"
    "grid/replication/failover/(grid_record|in_sync_set)|grid/replication/\\1"
    "grid/replication/(failover/)?master_sighting|grid/replication/partition_detector"
    "grid/replication/(master/)?roll_call|grid/replication/leadership_check"
    "grid/replication/(failover/|startup/)?(arbitration|succession|starter|role_machine)|grid/replication/replica"
    "grid/store/|grid/replication/store/"
    "grid/http/dns_server|grid/front_end/dns/server/dns_server"
    "grid/(settings|metrics|http)/|grid/daemon/\\1/"
    "grid/daemon/http/host_lookups|os/name_resolver"
    "grid/node_protocol/|grid/node/protocol/"
    "grid/processes/|grid/node/processes/"
    "grid/observation/|grid/deployment/observation/"
    "grid/(problems|agents)/|grid/services/\\1/"
    "grid/gateway/|grid/services/"
    "grid/(session|probes)/|grid/registry/\\1/"
    "grid/registry/probes/successor_watch|grid/registry/probes/stall_thread"
    "grid/registry/rolling_update|grid/registry/rollout_driver"
    "grid/registry/rollout_requests|grid/registry/rollout_keeper"
    "grid/registry/replica_endpoints|grid/registry/replica_report"
    "grid/registry/new_descriptors|grid/registry/admit_change"
    "base/tagged_codec|base/codec"
    "grid/registry/rollout_plan|grid/rollout/plan"
    "grid/(api|consul)/|grid/front_end/\\1/"
    "grid/audit/|grid/front_end/"
    "grid/agent_runtime/|grid/agent/"
    "grid/plugins/|grid/ice/plugins/"
    "actor/activities|actor/cell"
    "cluster/guests/wire|cluster/guest_signals"
    "cluster/guests/(inputs|quota)|cluster/guest_\\1"
    "actor/blocking_pace[.]|actor/blocking_estimate."
    "actor/kernel/tenure[.]|actor/kernel/handoff_hooks."
    "actor/settling[.]|actor/work_drain."
    "actor/work_figures[.]|actor/work_metrics."
    "cluster/link_keeper[.]|cluster/link_driver."
    "cluster/tenant[.]|cluster/lease_holder."
    "cluster/tenant_group[.]|cluster/lease_controller."
    "grid/(.*)_door[.]|grid/\\1_front_end."
    "grid/agent/knowledge_file[.]|grid/agent/snapshot_file."
    "grid/front_end/tunnel_exchange[.]|grid/front_end/forwarded_exchange."
    "grid/ice/locate/founding_servant[.]|grid/ice/locate/bootstrap_servant."
    "grid/node/file_keeper[.]|grid/node/state_file_writer."
    "grid/node/server_proof[.]|grid/node/readiness_gate."
    "grid/registry/end_recorder[.]|grid/registry/exit_recorder."
    "grid/registry/machine_keeper[.]|grid/registry/machine_tracker."
    "grid/registry/role_keeper[.]|grid/registry/role_commands."
    "grid/registry/rollout_keeper[.]|grid/registry/rollout_coordinator."
    "grid/registry/roster_keeper[.]|grid/registry/agent_tracker."
    "grid/registry/trust_keeper[.]|grid/registry/revocation_tracker."
    "grid/registry/waker[.]|grid/registry/on_demand_starter."
    "grid/services/agents/inquiries[.]|grid/services/agents/failure_confirmation."
    "grid/services/agents/knowledge[.]|grid/services/agents/agent_snapshot."
    "grid/services/agents/tunnel[.]|grid/services/agents/http_forwarder."
    "grid/services/picture[.]|grid/services/snapshot."
    "grid/trust/machine_book[.]|grid/trust/machine_table."
    "links/pace[.]|links/credit_window."
    "placement/residence[.]|placement/handoff_policy.")

# Generates a header for each released path that has moved. It includes today's.
file(STRINGS ${MUSTER_RELEASED_HEADERS_FILE} released_headers)
foreach(released IN LISTS released_headers)
  if(EXISTS ${PROJECT_SOURCE_DIR}/${released})
    continue()
  endif()
  set(header ${released})
  foreach(move IN LISTS moves)
    string(REGEX MATCH "^(.*)\\|([^|]*)$" move "${move}")
    string(REGEX REPLACE "^muster/${CMAKE_MATCH_1}" "muster/${CMAKE_MATCH_2}" header ${header})
  endforeach()
  if(NOT EXISTS ${PROJECT_SOURCE_DIR}/${header})
    cmake_path(GET header PARENT_PATH directory)
    cmake_path(GET header FILENAME name)
    file(GLOB found RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/${directory}/*/${name})
    if(found)
      set(header ${found})
    endif()
  endif()
  # A generated header, such as that of a Slice file, is not in the source tree but has not moved.
  if(NOT header STREQUAL released)
    file(CONFIGURE OUTPUT ${MUSTER_FORWARDING_DIR}/${released} CONTENT "#pragma once\n#include \"${header}\"\n")
  endif()
endforeach()

# Releases had the parsers of command lines among the settings. apps/ is not installed, so their headers are copied there.
foreach(path IN LISTS MUSTER_COMMAND_LINE_HEADERS)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  get_filename_component(header ${path} NAME)
  file(READ ${path} text)
  string(REGEX REPLACE "#include \"apps/([a-z_]+/)*" "#include \"muster/grid/daemon/settings/" text "${text}")
  file(CONFIGURE OUTPUT ${MUSTER_FORWARDING_DIR}/muster/grid/daemon/settings/${header} CONTENT "@text@" @ONLY)
endforeach()

# An installation has these headers beside the others. A parent project finds them through muster::base, which every
# library links. Muster's own build does not see them.
if(NOT PROJECT_IS_TOP_LEVEL)
  target_include_directories(muster_base INTERFACE $<BUILD_INTERFACE:${MUSTER_FORWARDING_DIR}>)
endif()

# muster_released_target(<name> library...): defines muster::<name>, which links the libraries muster_<library>.
function(muster_released_target name)
  set(target muster_${name})
  if(TARGET ${target})
    set(target muster_released_${name})
  endif()
  add_library(${target} INTERFACE)
  add_library(muster::${name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  list(TRANSFORM ARGN PREPEND muster_)
  target_link_libraries(${target} INTERFACE ${ARGN})
  set_property(GLOBAL APPEND PROPERTY MUSTER_RELEASED_TARGETS_OF_${module} ${target})
endfunction()

# muster_released_targets(<library> name...): each muster::<name> links muster_<library>.
function(muster_released_targets library)
  foreach(name IN LISTS ARGN)
    muster_released_target(${name} ${library})
  endforeach()
endfunction()

# A parent project also sees the targets muster_<name>. These are not promised, but stay unless a folder has the name.
add_library(muster_actors ALIAS muster_runtime)
add_library(muster_os_base ALIAS muster_os)

if(TARGET muster_ice_runtime)
  set(module muster)
  muster_released_target(runtime ice_runtime)
  foreach(name IN LISTS MUSTER_RELEASED_WITH_ICE)
    muster_released_target(${name} ${name} ice_cluster)
  endforeach()
endif()

if(TARGET muster_command_lines)
  set(module muster-registry)
  muster_released_targets(command_lines config_programs)
  muster_released_targets(catalog descriptor descriptor_xml transfer)
  muster_released_targets(replication store os_store)
  muster_released_targets(daemon settings metrics http os_http os_daemon)
  muster_released_targets(node grid_node node_protocol processes os_processes)
  muster_released_targets(deployment observation)
  muster_released_targets(services problems agents gateway)
  muster_released_targets(registry session probes)
  muster_released_targets(front_end api consul audit)
  muster_released_targets(ice ice_locate ice_admin ice_replicas ice_nodes plugins)
  muster_released_target(os os replication daemon node)
  muster_released_target(ice ice ice_cluster)
endif()
