// The page of one application.
import { applicationState, backup, release, traffic, urls } from "./applications.js";
import { ask } from "./cluster.js";
import { nothing, places, serviceColumns, state } from "./columns.js";
import { page } from "./details.js";
import { h, show } from "./dom.js";
import { Events } from "./events.js";
import { List } from "./list.js";
import { Log } from "./log.js";
import { Releases } from "./releases.js";
import { replicaState } from "./replicas.js";
import { table } from "./table.js";
import { ago, bytes, command, count, managersTime, moment, number, since } from "./words.js";

export function application(place, { id, part, settings }) {
    const name = decodeURIComponent(id);
    const parts = {
        health: { title: "Health", make: () => drawn(conditions) },
        services: { title: "Services", make: () => new List("services", serviceColumns, nothing.services, { stack: name }) },
        releases: { title: "Releases", make: () => new Releases(name, settings) },
        log: { title: "Log", make: () => new Log({ application: name }) },
        routes: { title: "Routes", make: () => drawn(routes) },
        volumes: { title: "Volumes", make: () => new Volumes(settings) },
        schedules: { title: "Schedules", make: () => drawn(schedules) },
        history: { title: "History", make: () => new Events("project") },
    };
    return page(place, `#/applications/${id}`, parts, part, null, async () => {
        const details = await ask("application", { name });
        const { Row } = details;
        return {
            name,
            details,
            facts: {
                Health: applicationState(Row),
                URLs: Row.Urls.length > 0 ? urls(Row) : "",
                Release: release(Row),
                Tasks: `${number(Row.Running)} of ${number(Row.Wanted)} running`,
                "Last 5 minutes": traffic(Row.Requests),
                Data: backup(Row),
            },
            troubles: details.Troubles,
        };
    });
}

/** A part that is made of the application's details alone. */
function drawn(draw) {
    const element = h("section.part");
    return { element, close() { }, show: details => show(element, draw(details)) };
}

const colours = { good: "good", bad: "critical", unknown: "", pending: "" };

const stateOf = ({ State }) => state(colours[State], State);

const conditions = ({ Conditions }) => table("Conditions", Conditions, {
    Condition: ({ Kind }) => Kind,
    Of: ({ Subject }) => Subject,
    State: stateOf,
    Evidence: ({ Evidence }) => Evidence,
    Age: ({ At }) => At ? since(At) : "",
});

function routes({ Routes, Conditions }) {
    if (Routes.length === 0) return h("p.note", {}, "It has no routes. To add one, put x-ports into its Compose file.");
    const conditionOf = (kind, { Address }) => Conditions.find(({ Kind, Subject }) => Kind === kind && Subject === Address);
    const certificate = (route, condition = conditionOf("certificate", route)) => condition ? state(colours[condition.State], route.Certificate) : route.Certificate;
    return table("Routes", Routes, {
        URL: ({ Route }) => places({ Addresses: [Route.Address], Ports: [] }),
        State: ({ Route }) => stateOf(conditionOf("route", Route)),
        Service: ({ Route }) => [h("a", { href: `#/services/${Route.ServiceId}` }, Route.Service), Route.Port > 0 && `, port ${Route.Port}`],
        Certificate: ({ Route }) => certificate(Route),
        "Its service's last 5 minutes": ({ Requests }) => traffic(Requests),
    });
}

function schedules({ Schedules }) {
    if (Schedules.length === 0) return h("p.note", {}, "It has no scheduled jobs. To add one, put x-schedule into its Compose file.");
    const last = ({ Error, Started, Failed, Failure, Succeeded }) => Error ? state("warning", Error)
        : Started ? state("change", `running for ${since(Started)}`)
        : Failed ? state("warning", `failed ${ago(Failed)}: ${Failure}`)
        : Succeeded ? state("good", `succeeded ${ago(Succeeded)}`) : "none yet";
    return table("Scheduled jobs", Schedules, {
        Job: ({ ServiceId, Service }) => [h("a", { href: `#/services/${ServiceId}` }, Service), " (", h("a", { href: `#/services/${ServiceId}/tasks` }, "runs"), ")"],
        Schedule: ({ Cron }) => h("code", {}, Cron),
        "Last run": last,
        "Last success": ({ Succeeded }) => Succeeded ? moment(Succeeded) : "never",
        "Next run": ({ Next }) => Next ? moment(Next) : "",
        "Run it now": ({ Service }) => command(`docker service update --detach --force ${Service}`),
    });
}

class Volumes {
    constructor(settings) {
        Object.assign(this, { settings, element: h("section.part"), snapshots: new Map() });
    }

    close() { }

    show({ Volumes }) {
        this.volumes = Volumes;
        show(this.element, Volumes.length === 0 && h("p.note", {}, "It has no named volumes."), Volumes.map(volume => this.volume(volume)));
    }

    volume({ Name, ServiceId, Service, Node, Backup, Replica }) {
        const due = Backup?.Due && new Date(Backup.Due) > managersTime() ? moment(Backup.Due) : "";
        const facts = {
            Service: h("a", { href: `#/services/${ServiceId}` }, Service),
            Node,
            Standby: Replica?.Standby,
            Replication: Replica && replicaState(Replica),
            "Last backup": Backup?.Failure ? state("warning", `failed ${ago(Backup.Failure.At)}`)
                : Backup?.Saved ? state("good", `${ago(Backup.Saved)}, ${bytes(Backup.Size)}`) : state("warning", "none"),
            "Next backup": due,
            "Restore test": Backup?.VerifyFailure ? state("warning", "failed") : Backup?.Verified ? `passed ${ago(Backup.Verified)}` : "",
            Storage: Backup?.Repository,
        };
        const canList = Backup && this.settings.HasProjects && !Name.includes("@");
        return h("div.about", {}, h("h2", {}, Name),
            h("dl", {}, Object.entries(facts).filter(([, value]) => value).map(([title, value]) => h("div", {}, h("dt", {}, title), h("dd", {}, value)))),
            h("p.commands", {}, command(`skep volume backup ${Name}`), Backup && [" ", command(`skep volume restore ${Name}`)], Backup && !canList && [" ", command(`skep volume snapshots ${Name}`)]),
            canList && h("p.actions", {}, h("button", { type: "button", onclick: () => this.list(Name) }, "List snapshots")),
            h("div", { "aria-live": "polite" }, this.snapshots.get(Name)?.()));
    }

    async list(volume) {
        const draw = content => {
            this.snapshots.set(volume, content);
            this.show({ Volumes: this.volumes });
        };
        draw(() => h("p.note", {}, "Reading the storage…"));
        try {
            const rows = (await ask("snapshots", { volume })).reverse();
            draw(() => table(count(rows.length, "snapshot"), rows, {
                Snapshot: ({ Id }) => h("code", {}, Id),
                Time: ({ Time }) => moment(Time),
                Size: ({ Size }) => Size === null ? "" : bytes(Size),
                Note: ({ Note }) => Note,
            }));
        } catch (failure) {
            draw(() => h("p.note", {}, `Cannot list the snapshots: ${failure.message}.`));
        }
    }
}
