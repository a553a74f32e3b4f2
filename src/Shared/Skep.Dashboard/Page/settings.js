// A service's settings in words, and how they have changed.
import { ask } from "./cluster.js";
import { h, show } from "./dom.js";
import { clockTime, day, since } from "./words.js";

const mostChanges = 50;

export class Settings {
    constructor(service) {
        this.service = service;
        this.element = h("section.settings");
    }

    close() { }

    /** @param name The service's name, by which the history knows it. */
    async refresh(name) {
        try {
            const [{ UpdatedAt, Settings, Changes }, past] = await Promise.all([ask("version", { service: this.service }), ask("history", { service: name, kind: "service", filter: "updated", limit: mostChanges }).catch(() => [])]);
            const earlier = past.filter(entry => entry.What === "updated").sort((a, b) => b.At.localeCompare(a.At)).slice(1);
            show(this.element,
                Changes.length > 0 && [h("h2", {}, `Changed ${since(UpdatedAt)} ago`), table(["setting", "before", "now"], Changes.map(({ Name, Before, Now }) => [Name, lines(Before), lines(Now)]))],
                h("h2", {}, "All settings"), table([], Settings.map(({ Name, Values }) => [Name, lines(Values)])),
                earlier.length > 0 && [h("h2", {}, "Earlier changes"), table([], earlier.map(({ At, Text }) => [`${day(At)}, ${clockTime(At)}`, Text]))],
                h("p.note", {}, "Values that may be secret are not shown."));
        } catch (failure) {
            show(this.element, h("p.note", {}, `${failure.message}.`));
        }
    }
}

const lines = values => values.map(value => h("div", {}, value));

const table = (titles, rows) => h("table", {}, titles.length > 0 && h("thead", {}, h("tr", {}, titles.map(title => h("th", { scope: "col" }, title)))),
    h("tbody", {}, rows.map(([name, ...cells]) => h("tr", {}, h("th", { scope: "row" }, name), cells.map(cell => h("td", {}, cell))))));
