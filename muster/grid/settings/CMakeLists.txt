muster_folder(config_programs TOGETHER
    ALONE property_rows.cpp
          receptionist_command_line.test.cpp registry_command_line.test.cpp tool_command_line.test.cpp
    DEPENDS config)
if(TARGET config_programs_test)
  target_compile_definitions(config_programs_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
