muster_folder(TOGETHER COLD DEPENDS grid/front_end grid/dns_door grid/store grid/probes)
