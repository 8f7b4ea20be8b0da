muster_folder(TOGETHER COLD DEPENDS ice/base grid/registry grid/http)
target_compile_definitions(muster_probes PRIVATE MUSTER_VERSION="${PROJECT_VERSION}")
