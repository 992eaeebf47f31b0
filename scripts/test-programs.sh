# Sourced by scripts/test: installs the programs that tests run.

list_services() {
    compgen -G '/etc/init.d/*'
    compgen -G '/etc/systemd/system/*.wants/*'
}

# disable_services_except LIST: disable the services that are not in an earlier `list_services`.
disable_services_except() {
    local service
    for service in $(list_services | grep -vxF "$1"); do
        case $service in
        /etc/init.d/*) update-rc.d "${service##*/}" disable &>/dev/null ;;
        *) rm -f "$service" ;;
        esac
    done
}

# Install Debian packages without starting or enabling their services. Without root, name them.
apt_install() (
    [[ $# -gt 0 ]] || exit 0
    if [[ $EUID -ne 0 ]] || ! command -v apt-get >/dev/null; then
        echo "test: some tests need these Debian packages, which only root can install: $*"
        exit 0
    fi
    echo "test: installing Debian packages, without starting or enabling a service: $*"
    services=$(list_services)
    policy=/usr/sbin/policy-rc.d # Debian's way to keep packages from starting services
    [[ ! -e $policy ]] || mv --no-clobber "$policy" "$policy.saved" || exit
    trap 'disable_services_except "$services"
        if [[ -e $policy.saved ]]; then mv "$policy.saved" "$policy"; else rm "$policy"; fi' EXIT
    printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod +x "$policy" || exit
    [[ " $* " == *" postfix "* ]] &&
        debconf-set-selections <<<'postfix postfix/main_mailer_type select No configuration'
    apt-get -qq update &&
        DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends \
            --no-remove "$@" >/dev/null ||
        echo "test: apt-get could not install $*" >&2
)

has() {
    PATH=$PATH:/usr/sbin command -v "$1" >/dev/null || compgen -G "$1" >/dev/null
}

missing_for_quick_tests() {
    has chromium-headless-shell || echo chromium-headless-shell
    "$(find_python)" -c 'import ensurepip' 2>/dev/null || echo python3-venv
    has '/usr/lib/*/libatomic.so.1' || echo libatomic1 # for Playwright's Node.js
    has git || echo git
    has npm || echo npm
}

missing_for_long_tests() {
    has '/usr/share/fonts/*/noto*/NotoSansCJK*' || echo fonts-noto-cjk
    has '/usr/share/fonts/*/dejavu/DejaVuSans.*' || echo fonts-dejavu-core # Arabic
    has '/usr/share/fonts/*/tlwg/Loma.*' || echo fonts-tlwg-loma-otf # Thai
    has firefox-esr || echo firefox-esr
    has WebKitWebDriver || echo webkit2gtk-driver
    has Xvfb || echo xvfb
    has mariadbd || echo mariadb-server
    has mariadb-backup || echo mariadb-backup # Galera copies the data to a new member with it
    has haproxy || echo haproxy
    has restic || echo restic
    has curl || echo curl
    has jq || echo jq
    has ssh || echo openssh-client
    has '/usr/lib/*/libwrap.so.0' || echo libwrap0 # for the unpacked sshd
    has '/usr/lib/*/libnss_wrapper.so' || echo libnss-wrapper # gives it users of its own
    has '/usr/lib/*/faketime/libfaketimeMT.so.1' || echo libfaketime
    has sendmail && ! has postfix && return # never replace another mail server
    has postfix || echo postfix
    has dovecot || echo dovecot-imapd dovecot-lmtpd
}

missing_for_large_tests() {
    has ip || echo iproute2
    has qemu-system-x86_64 || echo qemu-system-x86
    has debootstrap || echo debootstrap
    has podman || echo podman netavark aardvark-dns
    has runc || echo runc
    has iptables || echo iptables
    has containerd || echo containerd
    has /usr/lib/cni/bridge || echo containernetworking-plugins
    has orca || echo orca
    has /usr/libexec/at-spi-bus-launcher || echo at-spi2-core
    has pgrep || echo procps # Orca looks for other copies of itself
    has dbus-daemon || echo dbus-daemon
    has openbox || echo openbox
    has xdotool || echo xdotool
    has chromium || echo chromium # Orca needs a browser with windows
}

# unpack PROGRAM [PACKAGE]: unpack a Debian package, since installing it would start a server.
unpack() {
    local package=${2:-$1}
    command -v "$1" >/dev/null || ! command -v apt-get >/dev/null && return
    mkdir -p "$UNPACKED" && (
        cd "$UNPACKED" &&
            { apt-get -qq download "$package" || { apt-get -qq update && apt-get -qq download "$package"; }; } &&
            dpkg --extract "$package"_*.deb . && rm "$package"_*.deb
    ) &>/dev/null || echo "test: apt-get could not download $package" >&2
}

# from_conda_forge PACKAGE [BUILD]: install it into a folder of its own, and print its bin folder.
from_conda_forge() {
    local folder=$CACHE/${1/=/-}
    if [[ ! -e $folder/installed ]]; then
        echo "test: installing $1 from conda-forge" >&2
        rm -rf "$folder"
        micromamba create --quiet --yes --prefix "$folder" --channel conda-forge "$1${2:+=$2}" >&2 &&
            touch "$folder/installed" || return
    fi
    echo "$folder/bin"
}

# Fetch the programs of the long tests that need no root.
fetch_programs() {
    local program folder
    unpack promtool prometheus
    unpack caddy
    unpack nginx
    unpack pebble
    unpack sshd openssh-server
    has micromamba || return 0
    for program in actionlint docker-compose garage geckodriver; do
        has "$program" || { folder=$(from_conda_forge "$program") && PATH=$PATH:$folder; }
    done
}

# fetch_model_server PACKAGE=VERSION: tests/support/language_models/servers.py names the same version.
fetch_model_server() {
    has micromamba && from_conda_forge "$1" 'cpu*' >/dev/null
}

# tests/system/kubernetes/cluster/layout.py names the same packages.
fetch_kubernetes() {
    local package
    has micromamba || return 0
    for package in kubernetes-{server,client}=1.34.3 etcd traefik; do
        from_conda_forge "$package" >/dev/null
    done
}
