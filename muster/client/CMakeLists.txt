# A parent project without Boost.JSON or libcurl gets no muster::client.
if(NOT TARGET Boost::json OR NOT TARGET muster_curl)
  return()
endif()

muster_folder(THREADS TOGETHER COLD DEPENDS curl discovery LIBRARIES Boost::headers Boost::json)
# A weak reference alone takes nothing from an archive; see muster/config/service_follower.hpp.
target_link_options(muster_client INTERFACE LINKER:--undefined=muster_service_follower)
