muster_folder(plugins THREADS TOGETHER DEPENDS grid/ice/admin os LIBRARIES ${CMAKE_DL_LIBS})
