muster_folder(TOGETHER COLD DEPENDS grid/front_end grid/dns grid/store grid/probes)
