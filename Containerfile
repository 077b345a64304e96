# The image of one node; compose.yml starts a gateway and three peers from it. docs/operate/containers.md explains both.
ARG BASE=docker.io/library/debian:12-slim
FROM ${BASE}

# Clusters keep their JDK when the image is rebuilt, and Debian 13 has no 17. With debian:13-slim, set this to 25.
ARG JAVA=17
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        bubblewrap libseccomp2 openjdk-${JAVA}-jdk-headless python3 python3-venv junit4 junit5 libassertj-core-java \
        libhamcrest-java libmockito-java libjavatuples-java libgoogle-gson-java \
        libfontconfig1 libfreetype6 libharfbuzz0b fonts-dejavu-core fonts-liberation fonts-crosextra-carlito fonts-symbola \
    && rm -rf /var/lib/apt/lists/*

# These directories belong to the user because a new volume takes over the owner of what it covers.
RUN useradd --system --home-dir /var/lib/javacluster --shell /usr/sbin/nologin javacluster \
    && install -d -o javacluster -g javacluster -m 0700 /var/lib/javacluster /var/cache/javacluster \
    && install -d /etc/javacluster

# pip reads these from its environment: `--build-arg PIP_INDEX_URL=...` names a package index of your own.
ARG PIP_INDEX_URL=""
ARG PIP_NO_INDEX=""
ARG PIP_FIND_LINKS=""

# The dependencies have a layer of their own, which a change of the source leaves as it is.
WORKDIR /usr/src/javacluster
COPY pyproject.toml scripts/constraints.txt ./
RUN python3 -m venv /opt/javacluster \
    && python3 -c 'import tomllib; print(*tomllib.load(open("pyproject.toml", "rb"))["project"]["dependencies"], sep="\n")' \
        >requirements.txt \
    && /opt/javacluster/bin/pip install --no-cache-dir --constraint constraints.txt --requirement requirements.txt \
        'psycopg[binary]' mcp httpx2

# The web page's libraries come from an npm registry: `--build-arg NPM_CONFIG_REGISTRY=...` names your own.
ARG NPM_CONFIG_REGISTRY=""
COPY frontend frontend
COPY cluster/gateway/pages cluster/gateway/pages
COPY cluster/teaching/exercise_server/pages cluster/teaching/exercise_server/pages
RUN python3 -B -m frontend build --optional && rm -rf /root/.cache

COPY LICENSE README.md setup.py ./
COPY cluster cluster
COPY javacluster javacluster
RUN /opt/javacluster/bin/pip install --no-cache-dir --no-deps . && rm -rf build *.egg-info /root/.cache

ENV PATH=/opt/javacluster/bin:$PATH
USER javacluster
WORKDIR /etc/javacluster

# A node serves about itself on its HTTP port, which is 8888 for every node in a container. On a slow machine the first
# start prepares the JDK for minutes; `docker compose up --wait` fails once a node is called unhealthy. Unlike urllib,
# http.client ignores `http_proxy`, which container engines pass in.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30m \
    CMD ["python3", "-c", "import http.client, sys; c = http.client.HTTPConnection('127.0.0.1', 8888, timeout=4); c.request('GET', '/readyz'); sys.exit(c.getresponse().status != 200)"]

# A gateway reads the owner's token in its state directory, which the setup of compose.yml can't reach.
# `exec` makes the node the container's first process, which SIGTERM reaches: it drains, then ends.
CMD ["sh", "-c", "[ ! -e owner.token ] || install -m 0600 owner.token /var/lib/javacluster/ && javacluster init --record-only && exec javacluster node"]
