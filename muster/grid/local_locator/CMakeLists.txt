muster_folder(TOGETHER DEPENDS grid/ice net LIBRARIES BZip2::BZip2)
