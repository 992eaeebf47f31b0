#!/bin/sh
# build-image.sh FOLDER: write the disk, kernel and initrd of a small Debian 12 server. Needs root.
set -eu
cd "$1"
export DEBIAN_FRONTEND=noninteractive TMPDIR=/tmp
debootstrap --variant=minbase bookworm root
printf '#!/bin/sh\nexit 101\n' >root/usr/sbin/policy-rc.d
chmod +x root/usr/sbin/policy-rc.d
mkdir -p root/etc/initramfs-tools/conf.d root/srv/supplies
echo MODULES=list >root/etc/initramfs-tools/conf.d/small
mkdir -p root/usr/share/initramfs-tools/modules.d
printf '%s\n' virtio_pci virtio_blk ext4 >root/usr/share/initramfs-tools/modules.d/disk
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/fast
chroot root apt-get install --yes --no-install-recommends linux-image-cloud-amd64 systemd-sysv \
    udev dbus iproute2 procps curl ca-certificates python3 pebble
chroot root apt-get clean
# The machine has no network, but can still install these packages.
chroot root apt-get install --yes --download-only --no-install-recommends python3-venv restic
echo 'Acquire::Retries "0";' >root/etc/apt/apt.conf.d/offline
rm root/usr/sbin/policy-rc.d

# As in "Python on older systems" of the manual.
micromamba create --quiet --yes --prefix "$PWD/root/opt/python3.14" --relocate-prefix /opt/python3.14 \
    --channel conda-forge python=3.14
ln -s /opt/python3.14/bin/python3.14 root/usr/local/bin/
ln -sf /etc/ssl/certs/ca-certificates.crt root/opt/python3.14/ssl/cert.pem # to trust Pebble

echo server >root/etc/hostname
echo '127.0.0.1 localhost server' >root/etc/hosts
: >root/etc/resolv.conf
echo '/dev/vdb /srv/supplies ext4 ro' >root/etc/fstab
cat >root/etc/systemd/system/test-shell.service <<'END'
[Service]
User=root
ExecStart=/bin/bash /srv/supplies/guest/shell.sh
Restart=always
[Install]
WantedBy=multi-user.target
END
chroot root systemctl enable test-shell
chroot root systemctl mask apt-daily.timer apt-daily-upgrade.timer getty.target

cp root/boot/vmlinuz-* kernel
cp root/boot/initrd.img-* initrd
mkfs.ext4 -q -d root disk 8G
rm -rf root
