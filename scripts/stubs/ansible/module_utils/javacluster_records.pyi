from roles.javacluster.module_utils.javacluster_records import *  # noqa: F403
