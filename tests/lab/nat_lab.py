"""Sites that are set up by the README's commands. Some stand behind a router that lets no connection in."""
import functools
import re
import secrets
import socket
import subprocess
import time

from lab import ACCESS_KEY, SECRET, Lab, run

PUBLIC_NAME = "covey.example.net"
# Both homes have the same private addresses, and their routers choose ports by chance.
ROUTER = """
table ip home {
  chain out { type nat hook postrouting priority 100; oifname "wan" masquerade fully-random; }
  chain through { type filter hook forward priority 0; iifname "wan" ct state != established drop; }
  chain own { type filter hook input priority 0; iifname "wan" drop; }
}"""
OWN_NAMES = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"'


def is_listening(wireguard, device):
    """Does not use `wg show`, which deletes a socket that is bound but not yet listening."""
    assert wireguard.poll() is None, f"wireguard-go exited with status {wireguard.returncode}"
    with socket.socket(socket.AF_UNIX) as control:
        return control.connect_ex(f"/var/run/wireguard/{device}.sock") == 0


class NatLab(Lab):
    """Site 0 can be dialled, by PUBLIC_NAME. With `wireguard` the others have a tunnel to it, and none to each other."""

    def __init__(self, behind_nat=(1, 2), wireguard=False, ipv6=False, firewall="", options=None, **more):
        super().__init__(**more)
        self.behind_nat, self.wireguard, self.ipv6, self.first_firewall = behind_nat, wireguard, ipv6, firewall
        self.options = options or {}  # of `covey init` or `covey join`, by site
        self.names = {}  # by site, instead of boxN
        self.public = "2001:db8:1::1" if ipv6 else self.address(0)

    def namespace(self, site):
        return self.line_namespace(site) + ("-box" if site in self.behind_nat else "")

    def command(self, site, *args):
        return ["unshare", "--mount", "sh", "-c", OWN_NAMES, self.dir, *super().command(site, *args)]

    def ip(self, namespace, *commands):
        for command in commands:
            run("ip", "-n", namespace, *command.split())

    def connect(self):
        super().connect()
        (self.dir / "resolv.conf").write_text("nameserver 127.0.0.1\n")  # nothing answers there
        self.publish()
        for site in self.behind_nat:
            self.add_router(site)
        for site in self.sites if self.ipv6 else ():
            self.ip(self.namespace(site), "-4 address flush dev wan", f"address add 2001:db8:{site + 1}::1 dev wan nodad",
                    "-6 route add default dev wan")
        if self.wireguard:
            self.add_wireguard()
        self.firewall(0, self.first_firewall)

    def add_router(self, site):
        router, box = self.line_namespace(site), self.namespace(site)
        run("ip", "netns", "add", box)
        self.cleanup.callback(run, "ip", "netns", "del", box)
        self.ip(router, f"link add lan type veth peer name eth0 netns {box}", "address add 192.168.1.1/24 dev lan", "link set lan up")
        self.ip(box, "link set lo up", "address add 192.168.1.10/24 dev eth0", "link set eth0 up",
                f"route add default via 192.168.1.1 congctl {self.congestion}")
        run("ip", "netns", "exec", router, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        self.nft(router, ROUTER)

    @staticmethod
    def nft(namespace, rules):
        subprocess.run(["ip", "netns", "exec", namespace, "nft", "-f", "-"], input=rules, text=True, check=True)

    def firewall(self, site, rules):
        """Replaces the box's rules for what comes in, such as "udp dport 3901 drop;"."""
        self.nft(self.namespace(site), f"flush ruleset\ntable inet box {{ chain own {{ type filter hook input priority 0; {rules} }}; }}")

    def forward_ports(self, site):
        self.nft(self.line_namespace(site), """
            insert rule ip home through ct status dnat accept
            add chain ip home in { type nat hook prerouting priority -100; }
            add rule ip home in iifname "wan" meta l4proto { tcp, udp } th dport 3901-3902 dnat to 192.168.1.10""")

    def wg(self, site, *args):
        run("ip", "netns", "exec", self.namespace(site), "wg", "set", self.devices[site], *args)

    def add_wireguard(self):
        def wg_says(command, text=None):
            return subprocess.run(["wg", command], input=text, capture_output=True, text=True, check=True).stdout.strip()

        self.devices, self.keys = [f"wg{secrets.token_hex(4)}" for _ in self.sites], []
        for site, device in enumerate(self.devices):
            with self.inside(site):
                process = self.spawn("wireguard-go", "--foreground", device)
            self.cleanup.callback(process.wait)
            self.cleanup.callback(process.terminate)  # it then removes its socket
            self.wait("WireGuard runs", functools.partial(is_listening, process, device))
            key = self.dir / device
            key.write_text(wg_says("genkey"))
            self.keys.append(wg_says("pubkey", key.read_text()))
            self.wg(site, "private-key", key, "listen-port", 51820)
            self.ip(self.namespace(site), f"address add 10.9.0.{site + 1}/24 dev {device}", f"link set {device} mtu 1280 up")
        for site in self.sites[1:]:
            self.wg(0, "peer", self.keys[site], "allowed-ips", f"10.9.0.{site + 1}/32")
        self.dial_wireguard()

    def dial_wireguard(self):
        for site in self.sites[1:]:
            self.wg(site, "peer", self.keys[0], "allowed-ips", "10.9.0.0/24", "endpoint", f"{self.public}:51820", "persistent-keepalive", 25)

    def publish(self):
        with open(self.dir / "hosts", "w") as hosts:  # the same file, because it is mounted
            hosts.write(f"127.0.0.1 localhost\n{self.public} {PUBLIC_NAME}\n")

    def change_address(self, site):
        """The provider gives the site another address. The name of site 0 follows."""
        new = f"198.18.{site + 1}.{2 + secrets.randbelow(250)}"
        self.ip(self.line_namespace(site), "-4 address flush dev wan", f"address add {new} dev wan", "route replace default dev wan")
        if site == 0:
            self.public = new
            self.publish()
        if site == 0 and self.wireguard:
            time.sleep(1)  # a last packet from the old address would lead WireGuard back to it
            self.dial_wireguard()  # as WireGuard's own script does, which looks names up again

    def set_up(self, site, *command):
        """covey init or covey join. Returns what the command did."""
        self.home(site).mkdir(exist_ok=True)
        advertise = ["--advertise", f"10.9.0.{site + 1}"] if self.wireguard else ["--advertise", PUBLIC_NAME] * (site == 0 and not self.ipv6)
        return self.covey(site, *command, "--name", self.names.get(site, f"box{site}"), "--zone", f"site{site}", *advertise, *self.options.get(site, ()))

    def found(self, site):
        self.set_up(site, "init").check_returncode()
        self.start(site)
        self.wait("the first node is healthy", lambda: self.status(site)["healthy"])
        self.covey(site, "key", "import", "--access-key", ACCESS_KEY, "--secret-key-stdin", "--name", "me", input=SECRET, check=True)

    def join(self, site, inviter, *invite):
        """Runs the command that `covey invite` prints, without --serve."""
        words = re.search(r"covey (join .*) --serve", self.covey(inviter, "invite", *invite, check=True).stdout)[1].split()
        done = self.set_up(site, *words)
        if done.returncode == 0:
            self.start(site)
        return done

    def start_cluster(self):
        self.found(0)
        for site in self.sites[1:]:
            done = self.join(site, 0)
            assert done.returncode == 0, done.stderr
        self.wait_healthy()


class FirstBox(NatLab):
    """Only this site has a node at first."""

    def __init__(self, first, **more):
        super().__init__(**more)
        self.first = first

    def start_cluster(self):
        self.found(self.first)
