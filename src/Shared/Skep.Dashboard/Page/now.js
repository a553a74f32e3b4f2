// The first screen: is the cluster healthy, what is wrong and why, and what changes now.
import { Comb } from "./comb.js";
import { h, show } from "./dom.js";
import { groupLabel } from "./labels.js";
import { Troubles } from "./troubles.js";
import { clockTime, command, count, number, withLink } from "./words.js";

export function now(place) {
    const sentence = h("div.sentence");
    const troubles = new Troubles();
    const changes = h("section.changes");
    const comb = new Comb(() => Math.max(300, innerHeight - 220 - changes.offsetHeight));
    place.append(h("div.first", {}, h("div", {}, sentence, troubles.element), h("div", {}, comb.element, changes)));
    return {
        close: () => comb.close(),
        update(overview) {
            show(sentence, headline(overview), standing(overview), welcome(overview));
            troubles.show(overview.Troubles, overview.TroublesTotal);
            show(changes, rollouts(overview));
            groupLabel().then(label => comb.load(label)).catch(() => { /* The next news brings the map. */ });
        },
    };
}

function headline({ Health, TroublesTotal, IsOld, Time }) {
    if (IsOld) return [h("h1", {}, h("i.cell"), `No data since ${clockTime(Time)}.`), h("p.standing", {}, "Last known state:")];
    const text = TroublesTotal === 0 ? "All is well." : TroublesTotal === 1 ? "1 problem."
      : `${number(TroublesTotal)} problems.`;
    return h("h1", {}, h(`i.cell.${Health}`), text);
}

const capital = text => text[0].toUpperCase() + text.slice(1);

/** The cluster in one sentence. Each number leads to what it counts. */
function standing({ Nodes, Services, Tasks, Managers, Resting }) {
    const link = (to, isWhole, ...text) => h("a", { href: isWhole ? to : `${to}?faults=1` }, text);
    const all = (some, total, one) => some < total ? `${number(some)} of ${count(total, one)}` : total === 1 ? `the ${one}` : `all ${count(total, one)}`;
    const reachable = Managers.filter(manager => manager.Role !== "unreachable").length;
    // While nobody leads, nobody knows who answers, only that they are too few.
    const managers = Managers.some(manager => manager.Role === "leader") ? all(reachable, Managers.length, "manager") : `too few of ${count(Managers.length, "manager")}`;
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
        h("p", {}, "Create your first service: ", command("docker service create --name web --publish 80:80 nginx")),
        Nodes.Total === 1 && h("p", {}, "To add a node, get the join command: ", command("docker swarm join-token worker")));
}

function rollouts({ Rollouts }) {
    if (Rollouts.length === 0) return [h("h2", {}, "No updates in progress")];
    return [h("h2", {}, "In progress"), Rollouts.map(({ ServiceId, Service, Text, Done, Total }) => h("div.rollout", {},
        h("p", {}, withLink(Text, Service, `#/services/${ServiceId}`)),
        h("progress", { value: Done, max: Math.max(1, Total), "aria-label": Service })))];
}
