from roles.caddy.module_utils.caddy_file import *  # noqa: F403
