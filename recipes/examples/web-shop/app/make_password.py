"""Creates the Secret with this site's database password, unless it exists."""
import json
import secrets
import ssl
import sys
from http import HTTPStatus
from http.client import HTTPSConnection
from pathlib import Path

account = Path("/var/run/secrets/kubernetes.io/serviceaccount")
api = HTTPSConnection("kubernetes.default.svc", timeout=30, context=ssl.create_default_context(cafile=account / "ca.crt"))
secret = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "database"},
    "stringData": {"PGPASSWORD": secrets.token_hex(16)},
}
headers = {"Authorization": f"Bearer {(account / 'token').read_text()}", "Content-Type": "application/json"}
api.request("POST", f"/api/v1/namespaces/{(account / 'namespace').read_text()}/secrets", json.dumps(secret), headers)
status = api.getresponse().status
if status not in (HTTPStatus.CREATED, HTTPStatus.CONFLICT):
    sys.exit(f"The API refuses the Secret with the status {status}.")
