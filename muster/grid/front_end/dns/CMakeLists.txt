# This is a library of its own, and is not installed, so that users of the registry's libraries need no ldns.
muster_folder(TOGETHER DEPENDS grid/services LIBRARIES PkgConfig::LDNS)
