"""Places Alibaba's trace by CPU and memory, with Skep's packing, its spreading, and Nomad's bin packing.

The trace is cluster-trace-gpu-v2023 of Alibaba's cluster trace program (Weng et al., USENIX ATC 2023), as published in
https://github.com/hkust-adsl/kubernetes-scheduler-simulator. All pods arrive in their order, and none ends.
Run it as root, because Nomad gets a network namespace of its own.
"""

import argparse
import csv
import json
import math
import sys
import tempfile
import time
from itertools import accumulate
from pathlib import Path

from . import nomad
from .host import ROOT, BenchError, ControlPlane, install, isolate_network, output_of, progress

NODES = "openb_node_list_all_node.csv"
PODS = "openb_pod_list_default.csv"
MARGIN = 1.05
BENCH = ROOT / "bench/Skep.Bench"

Size = tuple[int, int]  # Millicores and MiB.


def read(path: Path) -> list[Size]:
    with path.open(newline="") as file:
        return [(int(row["cpu_milli"]), int(row["memory_mib"])) for row in csv.DictReader(file)]


def lower_bound(nodes: list[Size], pods: list[Size]) -> int:
    """The fewest nodes whose sum holds the pods' CPU, or their memory, if pods could be cut."""

    def count(resource: int) -> int:
        needed = sum(pod[resource] for pod in pods)
        totals = accumulate(sorted((node[resource] for node in nodes), reverse=True))
        return 1 + sum(total < needed for total in totals)

    return max(count(0), count(1))


def run_skep(nodes: list[Size], pods: Path, *options: str) -> tuple[int, int]:
    with tempfile.NamedTemporaryFile("w") as file:
        csv.writer(file).writerows([("name", "cpu_milli", "memory_mib"), *(("node", *node) for node in nodes)])
        file.flush()
        program = BENCH / "bin/Release/net11.0/Skep.Bench"
        used, pending = output_of(program, "packing", file.name, pods, *options, timeout=600).split()
    return int(used), int(pending)


def run_nomad(program: Path, nodes: list[Size], pods: list[Size]) -> tuple[int, int]:
    with ControlPlane() as plane:
        # One scheduler keeps the order of the jobs.
        nomad.start_server(plane, program, algorithm="binpack", schedulers=1)
        for number, (cpu, memory) in enumerate(nodes):
            nomad.register_node(f"node-{number}", cpu, memory)
        for number, (cpu, memory) in enumerate(pods):
            # Nomad refuses less than 10 MiB.
            nomad.submit_job(f"pod-{number}", 1, cpu, max(10, memory))
            if number % 1000 == 0:
                progress(f"Nomad: {number:,} of {len(pods):,} jobs")
        deadline = time.monotonic() + 1800
        while json.loads(nomad.API.request("/v1/evaluations?status=pending&per_page=1")):
            if time.monotonic() > deadline:
                raise BenchError("Nomad has not placed the jobs within 30 minutes")
            plane.check_running()
            time.sleep(2)
        allocations = json.loads(nomad.API.request("/v1/allocations?task_states=false"))
    return len({allocation["NodeID"] for allocation in allocations}), len(pods) - len(allocations)


def main() -> int:
    parser = argparse.ArgumentParser(
        "bench/packing", description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("folder", type=Path, help="data/csv of a clone of that repository")
    parser.add_argument("--without-nomad", action="store_true")
    arguments = parser.parse_args()
    pods_file = arguments.folder / PODS
    nodes, pods = read(arguments.folder / NODES), read(pods_file)
    program = None if arguments.without_nomad else install("nomad", nomad.VERSION) / "nomad"
    progress("compiling")
    output_of(ROOT / "scripts/compile", BENCH.relative_to(ROOT), timeout=1800)
    if program:
        isolate_network()

    bound = lower_bound(nodes, pods)
    fewest = sorted(nodes, reverse=True)[: math.floor(bound * MARGIN)]
    print(f"{len(pods):,} pods need at least {bound} nodes.")
    print(f"{'':16}{'nodes given':>12}{'nodes used':>12}{'over bound':>12}{'not placed':>12}")
    is_met = True
    for given in (nodes, fewest):
        results = {
            "Skep, packing": run_skep(given, pods_file),
            "Skep, spreading": run_skep(given, pods_file, "--spread"),
        }
        if program:
            results["Nomad, binpack"] = run_nomad(program, given, pods)
        for name, (used, pending) in results.items():
            print(f"{name:16}{len(given):12}{used:12}{used / bound - 1:12.1%}{pending:12}", flush=True)
        used, pending = results["Skep, packing"]
        is_met &= pending == 0 and used <= bound * MARGIN
    return 0 if is_met else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (BenchError, OSError) as error:
        sys.exit(f"bench/packing: {error}")
