// What is wrong, why, and what helps.
import { addressOf } from "./applications.js";
import { h, show } from "./dom.js";
import { number, since, withCommands, withLink } from "./words.js";

const pages = { service: "#/services/", node: "#/nodes/", link: "#/nodes/", application: "#/applications/" };

const mostApplications = 5;

const stepNames = { dns: "DNS", "public-port": "public port" };

/** The path of a request or a task, with the first step that fails. */
function path({ Step, Name, Path }) {
    const steps = Path.map(step => step === Step
        ? h("li.failing", { "aria-current": "step" }, `${stepNames[step] ?? step}: ${Name}`)
        : h("li", {}, stepNames[step] ?? step));
    return h("ol.path", { "aria-label": "Where it fails" }, steps);
}

export class Troubles {
    constructor() {
        this.element = h("section.troubles");
    }

    /** @param total How many there are, if these are only the worst. */
    show(troubles, total = troubles.length) {
        const more = troubles.some(trouble => trouble.Place)
            && h("p.quiet", {}, withCommands("`skep status` looks for the cause on the hosts."));
        show(this.element, troubles.map(trouble => this.entry(trouble)), more,
            total > troubles.length && h("p.quiet", {}, `${number(total - troubles.length)} more are not shown.`));
    }

    entry({ Severity, Kind, Id, Name, Text, Remedy, Since, LastWords, Place, Applications = [] }) {
        const affected = Applications.filter(name => !Text.includes(name) && !location.hash.startsWith(addressOf(name)));
        const [first, ...details] = Text.split("\n");
        return h("article", {},
            h(Severity === "unknown" ? "i.cell" : `i.cell.${Severity}`, { title: Severity }),
            h("div", {},
                h("p.what", {}, withLink(first, Name, Id && pages[Kind] && pages[Kind] + Id),
                    Since && h("time.since", { datetime: Since, title: new Date(Since).toLocaleString("en-GB") }, `for ${since(Since)}`)),
                Place && path(Place),
                details.length > 0 && h("ul", {}, details.map(line => h("li", {}, line.trim()))),
                affected.length > 0 && h("p.affected", {}, "Affects ", affected.slice(0, mostApplications).map((name, i) => [i > 0 && ", ", h("a", { href: addressOf(name) }, name)]),
                    affected.length > mostApplications && ` and ${number(affected.length - mostApplications)} more`),
                LastWords?.length > 0 && h("pre", {}, LastWords.join("\n")),
                Remedy && h("p.remedy", {}, withCommands(Remedy))));
    }
}
