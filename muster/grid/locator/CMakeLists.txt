muster_folder(TOGETHER DEPENDS grid/catalog ALONE replies.test.cpp resolver.test.cpp)
