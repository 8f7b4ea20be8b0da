# ice/message defines the functions of ice_values.hpp. Only messages with Slice types call them.
muster_folder(TOGETHER DEPENDS cluster LIBRARIES Boost::headers)
if(TARGET message_test AND MUSTER_REGISTRY)
  target_link_libraries(message_test PRIVATE muster_ice_message muster_slice muster_test_slice)
elseif(TARGET message_test)
  set_source_files_properties(slice.test.cpp PROPERTIES HEADER_FILE_ONLY ON)
endif()
