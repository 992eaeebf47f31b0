# Runs at each boot: starts the certificate authority, then the scripts that the second serial port
# receives. Each is one line, with a marker for the end of its output and its text in Base64.
export PIP_NO_INDEX=1 PIP_FIND_LINKS=/srv/supplies/wheels LANG=C.UTF-8
bash -e /srv/supplies/guest/pebble.sh &>/dev/console
cd /root
exec <>/dev/ttyS1 >&0
stty raw -echo
echo $'\nshell ready' >/dev/console
while read -r marker script; do
    bash -e -o pipefail -c "$(base64 -d <<<"$script")" </dev/null 2>&1 | cat
    echo "$marker${PIPESTATUS[0]}"
done
