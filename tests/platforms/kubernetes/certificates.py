"""Issues the certificates that the chart and the manual would request from cert-manager."""
import socket
import ssl

import yaml

from release import IMAGE, Release

TLS = "--set tls.enabled=true,tls.existingSecret=old-tls"
KEY_USAGES = {"digital signature": "keyUsage=digitalSignature", "client auth": "extendedKeyUsage=clientAuth"}


def issue(release: Release, ca: str) -> None:
    """Creates the file CA-ca.crt, the Secret CA-tls, and a client's file CA-client.pem."""
    values = release.values("tls:", "tls.yaml")
    rendered = release.run(f'helm template zk "$CHART" {IMAGE} {values} --show-only templates/certificate.yaml')
    wanted = yaml.safe_load(rendered)["spec"]
    names = ",".join(f"DNS:{name}" for name in wanted["dnsNames"])
    release.run(f"""
        new() {{ openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }}
        signed() {{ new -CA {ca}-ca.crt -CAkey {ca}-ca.key -addext basicConstraints=CA:FALSE "$@"; }}
        new -subj /CN={ca}-ca -keyout {ca}-ca.key -out {ca}-ca.crt
        signed -subj /CN={wanted["commonName"]} -addext 'subjectAltName={names}' -keyout pkcs8.key -out tls.crt
        openssl ec -in pkcs8.key -out tls.key
        signed -subj /CN=app -keyout - > {ca}-client.pem
        kubectl create secret generic {ca}-tls --from-file=tls.crt,tls.key,ca.crt={ca}-ca.crt
        cat ./*-ca.crt > trust.pem
        [ -e client.pem ] || cp {ca}-client.pem client.pem
        """)


def issue_for_browser(release: Release, ca: str) -> None:
    """Creates the Secret that the manual's Certificate describes, with cert-manager's default type of key."""
    release.values("kind: Certificate", "console.yaml")
    wanted = yaml.safe_load((release.folder / "console.yaml").read_text())["spec"]
    usages = " ".join(f"-addext {KEY_USAGES[usage]}" for usage in wanted["usages"])
    release.run(f"""
        openssl req -x509 -newkey rsa:2048 -nodes -CA {ca}-ca.crt -CAkey {ca}-ca.key -subj /CN={wanted["commonName"]} \\
          -addext basicConstraints=CA:FALSE {usages} -keyout pkcs8.key -out tls.crt
        openssl rsa -traditional -in pkcs8.key -out tls.key
        kubectl create secret generic {wanted["secretName"]} --from-file=tls.crt,tls.key,ca.crt={ca}-ca.crt
        """)


def admits(release: Release, ca: str) -> list[bool]:
    """Whether each ready server answers a client of this CA, which verifies the name of the Service."""
    context = ssl.create_default_context(cafile=release.folder / "trust.pem")
    context.load_cert_chain(release.folder / f"{ca}-client.pem")

    def answers(address: str) -> bool:
        with socket.create_connection((address, 2281), timeout=30) as plain:
            try:
                with context.wrap_socket(plain, server_hostname=f"zk-quoll.{release.namespace}.svc") as connection:
                    connection.sendall(b"srvr")
                    return b"Zookeeper version" in connection.recv(4096)
            except (ssl.SSLError, ConnectionError):
                return False

    return [answers(release.servers()[ordinal].address) for ordinal in release.ready()]
