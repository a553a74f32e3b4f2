"""One Nomad server, with nodes that are registered but run no client.

Settings: https://developer.hashicorp.com/nomad/docs/configuration/server
"""

import json
import os
import socket
import struct
import uuid
from pathlib import Path

from .api import Api
from .burst import Measurement, Shape, measure_placement, register_nodes
from .host import BenchError, ControlPlane, install

VERSION = "1.11.3"
API = Api(4646)
RPC_ADDRESS = ("127.0.0.1", 4647)
RPC_PREAMBLE = b"\x01"
EMPTY_ERROR_FIELD = b"\xa5Error\xa0"

# Only clients fingerprint clouds, and telemetry is off without a sink.
CONFIG = """
bind_addr            = "127.0.0.1"
disable_update_check = true
log_level            = "warn"
advertise {
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}
consul {
  auto_advertise   = false
  server_auto_join = false
}
server {
  enabled             = true
  bootstrap_expect    = 1
  heartbeat_grace     = "24h"       # The nodes send no heartbeats.
  enable_event_broker = false       # Saves an event for each allocation.
  raft_boltdb {
    no_freelist_sync = true         # Faster Raft writes, for a slower restart.
  }
  default_scheduler_config {
    scheduler_algorithm = "%s"
  }
  num_schedulers = %d
}
"""


class Nomad:
    version = VERSION
    measured = "placement only, which favours Nomad: no client fetches or reports an allocation, or sends heartbeats"

    def __init__(self) -> None:
        self._program = install("nomad", VERSION) / "nomad"

    def run(self, shape: Shape) -> Measurement:
        with ControlPlane() as plane:
            # As in the C2M record: schedulers do not compete for the fullest nodes. One for each core is the default.
            start_server(plane, self._program, algorithm="spread", schedulers=len(os.sched_getaffinity(0)))
            register_nodes(shape, register_node)
            return measure_placement(plane, shape, submit_job, count_placed, backlog=2 * (os.cpu_count() or 1))


def start_server(plane: ControlPlane, program: Path, algorithm: str, schedulers: int) -> None:
    (plane.folder / "server.hcl").write_text(CONFIG % (algorithm, schedulers))
    plane.start(program, "agent", "-config=server.hcl", f"-data-dir={plane.folder}/data")
    # Nodes and allocations need the signing key, which the leader creates after its election.
    plane.wait_for("Nomad", lambda: json.loads(API.request("/.well-known/jwks.json"))["keys"])


def register_node(name: str, cpu: int = 100_000, memory: int = 1_000_000) -> None:
    node = {
        "ID": str(uuid.uuid4()),
        "SecretID": str(uuid.uuid4()),
        "Name": name,
        "Datacenter": "dc1",
        "NodePool": "default",
        "Status": "ready",
        "SchedulingEligibility": "eligible",
        "Attributes": {"kernel.name": "linux", "nomad.version": VERSION, "driver.docker": "1"},
        "Drivers": {"docker": {"Detected": True, "Healthy": True}},
        "NodeResources": {
            "Cpu": {"CpuShares": cpu, "TotalCpuCores": 2, "ReservableCpuCores": [0, 1]},
            "Memory": {"MemoryMB": memory},
            "Disk": {"DiskMB": 30_000_000},
            "Networks": [{"Mode": "host", "Device": "lo", "CIDR": "127.0.0.1/32", "IP": "127.0.0.1", "MBits": 1000}],
        },
    }
    call("Node.Register", {"Node": node})
    call("Node.UpdateStatus", {"NodeID": node["ID"], "Status": "ready", "AuthToken": node["SecretID"]})


def submit_job(name: str, count: int, cpu: int = 1, memory: int = 10) -> None:
    resources = {"CPU": cpu, "MemoryMB": memory}
    task = {"Name": "web", "Driver": "docker", "Config": {"image": "box:1"}, "Resources": resources}
    # MaxParallel 0 saves tracking a deployment. There is no spread block, which would score more nodes.
    group = {"Name": "web", "Count": count, "Update": {"MaxParallel": 0}, "Tasks": [task]}
    API.request("/v1/jobs", {"Job": {"ID": name, "Type": "service", "Datacenters": ["dc1"], "TaskGroups": [group]}})


def count_placed() -> int:
    return sum(job["JobSummary"]["Summary"]["web"]["Starting"] for job in json.loads(API.request("/v1/jobs")))


def call(method: str, arguments: dict[str, object]) -> None:
    """Calls an RPC method, because the HTTP API cannot register nodes."""
    request = pack({"ServiceMethod": method, "Seq": 0}) + pack({**arguments, "Region": "global"})
    with socket.create_connection(RPC_ADDRESS, timeout=60) as connection, connection.makefile("rb") as stream:
        connection.sendall(RPC_PREAMBLE + request)
        connection.shutdown(socket.SHUT_WR)
        reply = stream.read()
    if EMPTY_ERROR_FIELD not in reply:
        raise BenchError(f"{method} failed: {reply!r}")


def pack(value: object) -> bytes:
    """Encodes the subset of MessagePack that the requests use."""
    match value:
        case bool():
            return b"\xc3" if value else b"\xc2"
        case int():
            return struct.pack(">Bq", 0xD3, value)
        case str():
            return struct.pack(">BH", 0xDA, len(value.encode())) + value.encode()
        case list():
            return struct.pack(">BH", 0xDC, len(value)) + b"".join(map(pack, value))
        case dict():
            return struct.pack(">BH", 0xDE, len(value)) + b"".join(pack(key) + pack(value[key]) for key in value)
    raise TypeError(f"cannot encode {value!r}")
