// What is wrong, why, and what helps.
import { h, show } from "./dom.js";
import { number, since, withCommands, withLink } from "./words.js";

const pages = { service: "#/services/", node: "#/nodes/" };

export class Troubles {
    constructor() {
        this.element = h("section.troubles");
    }

    /** @param total How many there are, if these are only the worst. */
    show(troubles, total = troubles.length) {
        show(this.element, troubles.map(trouble => this.entry(trouble)), total > troubles.length && h("p.quiet", {}, `${number(total - troubles.length)} more are not shown.`));
    }

    entry({ Severity, Kind, Id, Name, Text, Remedy, Since, LastWords }) {
        const [first, ...details] = Text.split("\n");
        return h("article", {},
            h(`i.cell.${Severity}`, { title: Severity }),
            h("div", {},
                h("p.what", {}, withLink(first, Name, Id && pages[Kind] && pages[Kind] + Id),
                    Since && h("time.since", { datetime: Since, title: new Date(Since).toLocaleString("en-GB") }, `for ${since(Since)}`)),
                details.length > 0 && h("ul", {}, details.map(line => h("li", {}, line.trim()))),
                LastWords?.length > 0 && h("pre", {}, LastWords.join("\n")),
                Remedy && h("p.remedy", {}, withCommands(Remedy))));
    }
}
