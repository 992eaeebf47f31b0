"""The cluster's addresses, names and files."""

from tests.support.processes import CACHE

MACHINE = "machine"
ADDRESS = "192.0.2.1"
API_PORT = 6443
API = f"https://{ADDRESS}:{API_PORT}"
POD_NETWORK = "10.244.0.0/24"
SERVICE_NETWORK = "10.96.0.0/16"
API_SERVICE_ADDRESS = "10.96.0.1"

DOMAIN = "chat.example.com"
DATABASE = "mysql://zmqchat@mariadb.database.svc.cluster.local/zmqchat"
DATABASE_PASSWORD = "for-tests-only"
# Both names lead to this checkout's image, so that an update has something to change.
IMAGE, NEXT_IMAGE = "registry.example.com/zmqchat:1", "registry.example.com/zmqchat:2"
IDLE_IMAGE = "localhost/idle:1"
DATABASE_IMAGE = "localhost/mysql:8.4"

FOLDER = CACHE / "kubernetes"
IMAGES = FOLDER / "images.tar"
STATE = FOLDER / "state"  # emptied at each start
LOGS = STATE / "log"
HOME = STATE / "home"
KUBECONFIG = STATE / "kubeconfig"
TOKEN = STATE / "token"
API_CERTIFICATE, API_KEY = STATE / "api.pem", STATE / "api.key"
CERTIFICATE, KEY = STATE / "chat.pem", STATE / "chat.key"  # for DOMAIN

# scripts/test-programs.sh installs these.
CONDA_PACKAGES = ("kubernetes-server-1.34.3", "kubernetes-client-1.34.3", "etcd", "traefik")
CONDA_FOLDERS = [CACHE / name / "bin" for name in CONDA_PACKAGES]
CNI_PLUGINS = "/usr/lib/cni"
