# libcurl is optional for a parent project, which then gets neither muster::client nor muster::arbiter. It must be a
# build with OpenSSL.
find_package(CURL 7.85 QUIET)
if(NOT TARGET CURL::libcurl)
  return()
endif()

muster_folder(TOGETHER COLD DEPENDS os LIBRARIES CURL::libcurl OpenSSL::SSL)
