# The target muster::runtime is in ice/runtime, and adds Ice to this one.
muster_folder(actors TOGETHER DEPENDS routing placement discovery net)
if(TARGET actors_test)
  target_compile_definitions(actors_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
