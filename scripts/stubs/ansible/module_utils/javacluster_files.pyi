from roles.javacluster.module_utils.javacluster_files import *  # noqa: F403
