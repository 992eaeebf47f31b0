"""Configures and starts the programs of Kubernetes, inside the namespaces."""

import json
import resource
import secrets
import subprocess
import sys

from tests.support.certificates import make_authority
from tests.support.processes import PATIENCE_S, SHOWN_CHARS, wait_until
from tests.system.kubernetes.cluster import layout
from tests.system.kubernetes.cluster.layout import ADDRESS, API_CERTIFICATE, API_KEY, LOGS, STATE

ETCD = "http://127.0.0.1:2379"
CLIENT = f"--kubeconfig={layout.KUBECONFIG}"
ONLY_INSTANCE = (CLIENT, "--leader-elect=false", "--secure-port=0")
VOLUME_PLUGINS = "/var/lib/kubelet/volume-plugins"  # the default is outside the private folders
CTR = ("ctr", "--namespace=k8s.io")

_launched = {}  # processes, by their log


def start():
    _write_credentials()
    _start_runtime()
    _start_api()
    wait_for(*CTR, "version")
    subprocess.run((*CTR, "images", "import", layout.IMAGES), check=True)
    wait_for("kubectl", "get", "--raw=/readyz")
    _start_controllers()
    _start_node()
    _launch("dns", sys.executable, "-m", f"{__package__}.dns")
    wait_for("kubectl", "wait", "--for=condition=Ready", f"node/{layout.MACHINE}")
    wait_for("kubectl", "get", "serviceaccount", "default")


def wait_for(*argv):
    """Repeat a command until it succeeds, or a component ends."""

    def succeeds():
        for log, process in _launched.items():
            assert process.poll() is None, f"{log}:\n{log.read_text()[-SHOWN_CHARS:]}"
        return subprocess.run(argv).returncode == 0

    wait_until(
        succeeds,
        " ".join(argv),
        state=lambda: f"see {LOGS}",
        within_s=3 * PATIENCE_S,
        every_s=1,
    )


def _write_credentials():
    make_authority(STATE, API_CERTIFICATE.stem, f"IP:{ADDRESS},IP:{layout.API_SERVICE_ADDRESS}")
    token = secrets.token_hex()
    layout.TOKEN.write_text(token)
    (STATE / "users.csv").write_text(f"{token},admin,1,system:masters\n")
    server = {"server": layout.API, "certificate-authority": str(API_CERTIFICATE)}
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "test", "cluster": server}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
        "current-context": "test",
    }
    layout.KUBECONFIG.write_text(json.dumps(config))


def _start_runtime():
    addresses = {"type": "host-local", "subnet": layout.POD_NETWORK}
    plugins = [
        {"type": "bridge", "isDefaultGateway": True, "hairpinMode": True, "ipam": addresses},
        {"type": "portmap", "capabilities": {"portMappings": True}},
    ]
    network = {"cniVersion": "0.4.0", "name": "pods", "plugins": plugins}
    (STATE / "cni").mkdir()
    (STATE / "cni/pods.conflist").write_text(json.dumps(network))
    (STATE / "containerd.toml").write_text(f"""
        version = 2
        disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{layout.IDLE_IMAGE}"
        restrict_oom_score_adj = true
        disable_apparmor = true
        cni = {{bin_dir = "{layout.CNI_PLUGINS}", conf_dir = "{STATE}/cni"}}
    """)
    _launch("containerd", "containerd", f"--config={STATE}/containerd.toml")


def _start_api():
    urls = (f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}")
    _launch("etcd", "etcd", "--data-dir=/var/lib/etcd", "--unsafe-no-fsync", *urls)
    _launch(
        "api",
        "kube-apiserver",
        f"--etcd-servers={ETCD}",
        f"--advertise-address={ADDRESS}",
        f"--secure-port={layout.API_PORT}",
        f"--tls-cert-file={API_CERTIFICATE}",
        f"--tls-private-key-file={API_KEY}",
        f"--token-auth-file={STATE}/users.csv",
        f"--service-account-issuer={layout.API}",
        f"--service-account-key-file={API_CERTIFICATE}",
        f"--service-account-signing-key-file={API_KEY}",
        f"--service-cluster-ip-range={layout.SERVICE_NETWORK}",
        "--kubelet-preferred-address-types=InternalIP",
        "--disable-admission-plugins=TaintNodesByCondition",
        "--enable-priority-and-fairness=false",
    )


def _start_controllers():
    _launch(
        "controllers",
        "kube-controller-manager",
        *ONLY_INSTANCE,
        f"--root-ca-file={API_CERTIFICATE}",
        f"--service-account-private-key-file={API_KEY}",
        f"--flex-volume-plugin-dir={VOLUME_PLUGINS}",
        "--controllers=*,-nodelifecycle,-taint-eviction-controller",  # the machine may be busy
    )
    _launch("scheduler", "kube-scheduler", *ONLY_INSTANCE)


def _start_node():
    signals = ("memory.available", "nodefs.available", "nodefs.inodesFree", "imagefs.available")
    config = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
        "clusterDNS": [ADDRESS],
        "clusterDomain": "cluster.local",
        "resolvConf": "",
        "volumePluginDir": VOLUME_PLUGINS,
        # Accept the machine as it is, and change nothing in it.
        "cgroupDriver": "cgroupfs",
        "failCgroupV1": False,
        "failSwapOn": False,
        "protectKernelDefaults": True,
        "oomScoreAdj": 0,
        "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        # Evict no pod and delete no image, however full the machine is.
        "evictionHard": dict.fromkeys(signals, "0%"),
        "imageGCHighThresholdPercent": 100,
        "localStorageCapacityIsolation": False,
    }
    (STATE / "kubelet.json").write_text(json.dumps(config))
    _launch("kubelet", "kubelet", CLIENT, f"--config={STATE}/kubelet.json", f"--node-ip={ADDRESS}")
    unchanged = ("--conntrack-max-per-core=0", "--oom-score-adj=0")
    _launch("proxy", "kube-proxy", CLIENT, f"--cluster-cidr={layout.POD_NETWORK}", *unchanged)


def _launch(name, *argv):
    log = LOGS / f"{name}.log"
    with log.open("w") as output:
        _launched[log] = subprocess.Popen(argv, stdout=output, stderr=output)
