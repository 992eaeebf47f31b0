# Stand-ins for the official images, from the files that `download` has fetched.
FROM scratch AS debian
ADD debian.tar /
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/fast && \
    echo 'APT::Install-Recommends "0"; Debug::NoLocking "1"; Dir::Cache::archives "/packages";' \
    >/etc/apt/apt.conf.d/offline

FROM debian AS slim
RUN --mount=type=bind,source=packages,target=/packages apt-get -qq install ca-certificates netbase
ARG VERSION
COPY pythons/$VERSION /opt/python
# The official images trust the system's authorities.
RUN ln -sf /etc/ssl/certs/ca-certificates.crt /opt/python/ssl/cert.pem && \
    /opt/python/bin/python -m venv /usr/local
# There is no network, so the packages that our image installs wait in apt's cache.
RUN --mount=type=bind,source=packages,target=/mnt mkdir -p /packages/partial && cd /mnt && \
    cp $(apt-get -qq install --print-uris restic openssh-client | cut -d ' ' -f 2) /packages

FROM slim AS python
COPY wheels /supplies
RUN printf '[global]\nno-index = yes\nfind-links = /supplies\ncompile = no\n' >/etc/pip.conf

FROM debian AS caddy
RUN --mount=type=bind,source=packages,target=/packages dpkg --extract /packages/caddy_*.deb /tmp && \
    mv /tmp/usr/bin/caddy /usr/bin
ENV XDG_DATA_HOME=/data
WORKDIR /etc/caddy
CMD ["caddy", "run"]

# The package creates the system tables, which the engine copies into a new volume.
FROM debian AS mysql
RUN --mount=type=bind,source=packages,target=/packages apt-get -qq install mariadb-server
ENTRYPOINT ["sh", "-ec", "echo \"CREATE DATABASE IF NOT EXISTS $MYSQL_DATABASE;\" >/tmp/user.sql; \
    echo \"GRANT ALL ON $MYSQL_DATABASE.* TO $MYSQL_USER IDENTIFIED BY '$MYSQL_PASSWORD';\" >>/tmp/user.sql; \
    mkdir -p /run/mysqld; chown mysql /run/mysqld /var/lib/mysql; \
    exec mariadbd --user mysql --init-file /tmp/user.sql --bind-address '*' \"$@\"", "sh"]
