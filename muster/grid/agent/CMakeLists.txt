muster_folder(TOGETHER COLD DEPENDS grid/front_end grid/front_end/dns)
