muster_folder(ice_nodes TOGETHER DEPENDS grid/ice/locate grid/node PCH <Ice/Ice.h>)
