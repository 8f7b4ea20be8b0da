# A parent project without Boost.JSON gets no muster::arbiter. The registry requires it.
find_package(Boost 1.81 QUIET COMPONENTS json)
if(NOT TARGET Boost::json)
  return()
endif()

muster_folder(THREADS TOGETHER COLD ALONE http_client.cpp DEPENDS os
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
# A weak reference alone takes nothing from an archive; see muster/config/arbiter_connector.hpp.
target_link_options(muster_arbiter INTERFACE LINKER:--undefined=muster_arbiter_connector)
