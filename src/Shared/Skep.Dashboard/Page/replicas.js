// Replicated volumes: their owners, their standbys, and whether these could take over.
import { state } from "./columns.js";
import { h } from "./dom.js";
import { table } from "./table.js";

const colours = { "in-sync": "good", single: "warning", unavailable: "critical", unconfirmed: "critical" };

const texts = { "in-sync": "in sync", single: "single copy" };

export const replicaState = ({ State, Percent }) =>
    state(colours[State] ?? "change", State === "resyncing" ? `resynchronising, ${Percent} %` : texts[State] ?? State);

export const replicaTable = ({ Replicas, IsOutdated }) => Replicas?.length > 0 && [
    h("h2", {}, "Replicated volumes"),
    table("Replicated volumes", Replicas, {
        Volume: ({ Volume }) => Volume,
        Owner: ({ Owner }) => Owner,
        Standby: ({ Standby }) => Standby,
        State: replica => IsOutdated ? state("", "unknown") : replicaState(replica),
    })];
