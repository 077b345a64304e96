from roles.javacluster.module_utils.javacluster_probes import *  # noqa: F403
