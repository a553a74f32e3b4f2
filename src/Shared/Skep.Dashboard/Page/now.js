// The first screen: is the cluster healthy, what is wrong and why, how each application does, and what changes now.
import { applicationCards } from "./applications.js";
import { Comb } from "./comb.js";
import { h, show } from "./dom.js";
import { groupLabel } from "./labels.js";
import { replicaTable } from "./replicas.js";
import { Troubles } from "./troubles.js";
import { ago, clockTime, command, count, number, withLink } from "./words.js";

export function now(place) {
    const sentence = h("div.sentence");
    const troubles = new Troubles();
    const unknown = h("ul.doubts");
    const applications = h("section.applications");
    const replicas = h("section.replicas");
    const changes = h("section.changes");
    const tokens = h("section.tokens");
    const comb = new Comb(() => Math.max(300, innerHeight - 220 - changes.offsetHeight));
    place.append(h("div.first", {},
        h("div", {}, sentence, troubles.element, unknown, applications, replicas, tokens), h("div", {}, comb.element, changes)));
    return {
        close: () => comb.close(),
        update(overview) {
            show(sentence, headline(overview), overview.IsOutdated ? lastKnown(overview) : standing(overview), welcome(overview));
            troubles.show(overview.Troubles, overview.TroublesTotal);
            show(unknown, overview.Unknown.slice(0, 5).map(({ Evidence }) => h("li", {}, h("i.cell", { title: "unknown" }), " ", Evidence)));
            show(applications, applicationCards(overview));
            show(replicas, replicaTable(overview));
            show(tokens, byToken(overview));
            show(changes, rollouts(overview));
            groupLabel().then(label => comb.load(label)).catch(() => { /* The next news brings the map. */ });
        },
    };
}

export const verdict = ({ Health, TroublesTotal }) => TroublesTotal > 0 ? count(TroublesTotal, "problem") : Health === "good" ? "All is well" : "Health is unknown";

function headline(overview) {
    const { Health, IsOld, Time } = overview;
    if (IsOld) return [h("h1", {}, h("i.cell"), `No data since ${clockTime(Time)}.`), h("p.standing", {}, "Last known state:")];
    return h("h1", {}, h(Health === "unknown" ? "i.cell" : `i.cell.${Health}`), `${verdict(overview)}.`);
}

/** Without a leader, the state stands still. */
const lastKnown = ({ Nodes, Tasks, LastKnown }) => h("p.standing", {}, "The state of nodes and tasks is unknown.",
    LastKnown && ` At the last change, ${ago(LastKnown)}, ${number(Nodes.Ready)} of ${count(Nodes.Total, "node")} were ready, `
    + `and ${number(Tasks.Running)} of ${count(Tasks.Wanted, "task")} ran.`);

const capital = text => text[0].toUpperCase() + text.slice(1);

/** The cluster in one sentence. Each number leads to what it counts. */
function standing({ Nodes, Services, Tasks, Managers, Resting }) {
    const link = (to, isWhole, ...text) => h("a", { href: isWhole ? to : `${to}?faults=1` }, text);
    const all = (some, total, one) => some < total ? `${number(some)} of ${count(total, one)}` : total === 1 ? `the ${one}` : `all ${count(total, one)}`;
    const reachable = Managers.filter(manager => manager.Role !== "unreachable").length;
    const managers = all(reachable, Managers.length, "manager");
    return h("p.standing", {},
        link("#/nodes", Nodes.Ready === Nodes.Total, capital(all(Nodes.Ready, Nodes.Total, "node"))), Nodes.Ready === 1 ? " is ready" : " are ready",
        Services.Total === 0 ? "." : [", ", link("#/tasks", Tasks.Running >= Tasks.Wanted, all(Tasks.Running, Tasks.Wanted, "task")), Tasks.Running === 1 ? " is running" : " are running",
            " in ", link("#/services", Services.Whole === Services.Total, count(Services.Total, "service")), "."],
        Managers.length > 1 && [" ", h("a", { href: "#/managers" }, capital(managers)), reachable === 1 ? " is reachable." : " are reachable."],
        Resting && ` ${Resting}`);
}

/** For somebody whose cluster is new. */
function welcome({ Services, Nodes }) {
    return Services.Total === 0 && h("section.welcome", {}, h("h2", {}, "No services yet"),
        h("p", {}, "Deploy a Compose project from its folder: ", command("skep deploy")),
        h("p", {}, "Or create a single service: ", command("docker service create --name web --publish 80:80 nginx")),
        Nodes.Total === 1 && h("p", {}, "To add a node, get the join command: ", command("docker swarm join-token worker")));
}

/** Who has contributed how many nodes. */
function byToken({ Tokens }) {
    const row = ({ Name, IsUntrusted, Nodes, Ready, Pending, RunningTasks }) => h("tr", {},
        h("td", {}, h("a", { href: `#/nodes?filter=${encodeURIComponent(`skep.token=${Name}`)}` }, Name), IsUntrusted && " (untrusted)"),
        h("td", {}, `${number(Ready)} of ${number(Nodes)}`, Pending > 0 && `, ${number(Pending)} awaiting approval`),
        h("td", {}, number(RunningTasks)));
    const head = h("tr", {}, ["Token", "Nodes ready", "Running tasks"].map(title => h("th", { scope: "col" }, title)));
    return Tokens?.length > 0 && [h("h2", {}, "Nodes by join token"), h("table", {}, head, Tokens.map(row))];
}

function rollouts({ Rollouts }) {
    if (Rollouts.length === 0) return [h("h2", {}, "No updates in progress")];
    return [h("h2", {}, "In progress"), Rollouts.map(({ ServiceId, Service, Text, Done, Total }) => h("div.rollout", {},
        h("p", {}, withLink(Text, Service, `#/services/${ServiceId}`)),
        h("progress", { value: Done, max: Math.max(1, Total), "aria-label": Service })))];
}
