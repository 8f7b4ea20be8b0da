muster_subfolders(os base store http daemon processes)
