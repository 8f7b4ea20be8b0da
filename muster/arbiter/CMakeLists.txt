# A parent project without Boost.JSON or libcurl gets no muster::arbiter. The registry requires both.
if(NOT TARGET Boost::json OR NOT TARGET muster_curl)
  return()
endif()

muster_folder(THREADS TOGETHER COLD DEPENDS curl
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
# A weak reference alone takes nothing from an archive; see muster/config/arbiter_connector.hpp.
target_link_options(muster_arbiter INTERFACE LINKER:--undefined=muster_arbiter_connector)
