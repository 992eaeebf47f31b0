# One image for nodes and forwarders. In the project's folder:
#   docker build --tag zmqchat --file docs/deploy/Dockerfile .
FROM python:3.11 AS build
COPY . /src
ENV PIP_CONSTRAINT=/src/constraints.txt
RUN pip install --upgrade "/src[compile,mysql]" && \
    ZMQCHAT_COMPILE=1 pip wheel --no-build-isolation --wheel-dir /wheels "/src[mysql]"

FROM python:3.11-slim
RUN --mount=type=bind,from=build,source=/wheels,target=/wheels \
    pip install --no-cache-dir --no-index --find-links /wheels "zmqchat[mysql]" && \
    useradd --uid 10001 --create-home --home-dir /var/lib/zmqchat zmqchat
USER zmqchat
WORKDIR /var/lib/zmqchat

# Port 8000 speaks plain HTTP: it is the node's http, or acme.http, which responds with a redirect.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
    CMD ["python", "-c", "import http.client as h; c = h.HTTPConnection('127.0.0.1', 8000, 4); c.request('GET', '/livez'); exit(c.getresponse().status >= 400)"]

# The configuration comes from variables, and from /etc/zmqchat/nodes.yaml if that is mounted.
ENTRYPOINT ["zmqchat"]
CMD ["node"]
