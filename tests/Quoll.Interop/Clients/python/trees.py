"""Reads the whole tree, as a client with all permissions."""
from steps import connect

AT_ONCE = 200


def connect_super(address, **options):
    return connect(address, **options, auth_data=[("digest", "super:secret")])


def asked(ask, paths):
    """Yields the reply to one request for each path; sends many requests at a time."""
    for start in range(0, len(paths), AT_ONCE):
        for answer in [ask(path) for path in paths[start:start + AT_ONCE]]:
            yield answer.get()


def paths_below(zk, path):
    """Returns this path and all paths below it, parents before children."""
    level, paths = [path], []
    while level:
        paths += level
        children = asked(zk.get_children_async, level)
        level = [parent.rstrip("/") + "/" + name for parent, names in zip(level, children) for name in sorted(names)]
    return paths
