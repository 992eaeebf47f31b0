# Steps 1 to 5 of release 0.3's guide, which still says 0.2.0. Only certbot's authority differs.
apt-get install --yes python3-venv certbot cron procps
cp -r /srv/supplies/old /usr/local/src/zmqchat-0.2.0
cd /usr/local/src/zmqchat-0.2.0
python3 -m venv /opt/zmqchat-0.2.0
/opt/zmqchat-0.2.0/bin/pip install --use-pep517 --constraint constraints.txt '.[mysql]'
ln -sfn zmqchat-0.2.0 /opt/zmqchat
ln -sf /opt/zmqchat/bin/zmqchat /usr/local/bin/

useradd --system --home-dir /var/lib/zmqchat --shell /usr/sbin/nologin zmqchat
install --directory --owner zmqchat --group zmqchat --mode 750 /etc/zmqchat /var/lib/zmqchat
cat docs/deploy/server.yaml >/etc/zmqchat/nodes.yaml

install docs/deploy/certificate /usr/local/sbin/zmqchat-certificate
certbot certonly --standalone --domain chat.example.com --deploy-hook zmqchat-certificate \
    --server https://localhost:14000/dir --non-interactive --agree-tos \
    --register-unsafely-without-email

cp docs/deploy/zmqchat*.service /etc/systemd/system/
systemctl daemon-reload
systemctl enable --now zmqchat@n1 zmqchat@n2

install docs/deploy/backup /etc/cron.daily/zmqchat-backup
/etc/cron.daily/zmqchat-backup
