muster_folder(locator TOGETHER DEPENDS grid/catalog ALONE replies.test.cpp resolver.test.cpp)
