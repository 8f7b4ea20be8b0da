muster_folder(ice_nodes TOGETHER DEPENDS ice_locate grid_node PCH <Ice/Ice.h>)
