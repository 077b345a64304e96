"""How slow a node's links, disk and event loop are, and what follows from that (G10, E8).

`link_meter.py` and `host_meter.py` measure, `limits.py` judges the figures, and `monitor.py` connects both to
the other parts of the core. Safety depends on none of these figures.
"""
