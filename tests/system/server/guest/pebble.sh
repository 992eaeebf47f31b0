# Points chat.example.com to this machine, and starts a certificate authority that it trusts.
trusted=/etc/ssl/certs/ca-certificates.crt
ip address replace 203.0.113.10/32 dev lo
mkdir -p /srv/pebble
cd /srv/pebble
if [[ ! -e config.json ]]; then
    echo '203.0.113.10 chat.example.com' >>/etc/hosts
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
        -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout api.key -out api.pem
    cat api.pem >$trusted # the usual authorities would take seconds to load
    echo '{"pebble": {
        "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
        "certificate": "api.pem", "privateKey": "api.key", "httpPort": 80,
        "certificateValidityPeriod": 7776000}}' >config.json
fi
systemd-run --unit pebble --same-dir --setenv PEBBLE_VA_NOSLEEP=1 --setenv PEBBLE_AUTHZREUSE=0 \
    --setenv PEBBLE_WFE_NONCEREJECT=0 pebble -config config.json
# Pebble creates a new root at each start.
curl --silent --cacert api.pem --retry 600 --retry-delay 1 --retry-connrefused \
    https://localhost:15000/roots/0 >>$trusted
