muster_folder(TOGETHER DEPENDS grid/replication grid/rollout grid/services ice/base PCH <Ice/Ice.h>)
target_compile_definitions(muster_registry PRIVATE MUSTER_VERSION="${PROJECT_VERSION}")
