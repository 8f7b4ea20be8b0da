# This library is not installed, so that users of the registry's libraries need no bzip2.
muster_folder(TOGETHER DEPENDS grid/ice net LIBRARIES BZip2::BZip2)
