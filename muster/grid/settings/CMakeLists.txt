muster_folder(TOGETHER COLD ALONE property_rows.cpp DEPENDS config)
if(TARGET settings_test)
  target_compile_definitions(settings_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
