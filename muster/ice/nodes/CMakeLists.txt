muster_folder(ice_nodes TOGETHER DEPENDS ice/locate grid_node PCH <Ice/Ice.h>)
