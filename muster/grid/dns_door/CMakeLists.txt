muster_folder(DEPENDS grid/dns grid/http)
