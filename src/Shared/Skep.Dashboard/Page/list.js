// A list of any length. Only the rows on the screen are in the page, and only they are asked for.
import { ask } from "./cluster.js";
import { adopt, h, show } from "./dom.js";
import { number } from "./words.js";

const chunk = 100;

/** Browsers lay out no element that is much higher. */
const mostRows = 300_000;

/** A manager is asked for at most this share of the time that its answers take. */
const rest = 10;

export class List {
    /**
     * @param what The name of the list: nodes, services, tasks or networks.
     * @param columns Each with a title, a function that makes a row's cell, and how it is sorted at the first click.
     * @param nothing What is said when there are no rows.
     */
    constructor(what, columns, nothing, query = {}) {
        Object.assign(this, { what, columns, nothing, query, total: 0, chunks: new Map(), loading: new Set(), shown: new Map(), asked: 0 });
        this.rows = h("div.rows", { role: "rowgroup" });
        this.note = h("p.note", { hidden: true });
        this.titles = h("div.row.titles", { role: "row" });
        this.element = h(`div.list.${what}`, { role: "table", "aria-label": what }, this.titles, this.rows, this.note);
        this.drawTitles();
        this.onscroll = () => this.draw();
        addEventListener("scroll", this.onscroll, { passive: true });
        addEventListener("resize", this.onscroll, { passive: true });
        this.refresh(true);
    }

    close() {
        this.isClosed = true;
        clearTimeout(this.timer);
        removeEventListener("scroll", this.onscroll);
        removeEventListener("resize", this.onscroll);
    }

    /** Sorts by a column: at the second click the other way round, and at the third as it was. */
    sort({ sort }) {
        const turned = sort.startsWith("-") ? sort.slice(1) : `-${sort}`;
        const wanted = this.query.sort === sort ? turned : this.query.sort === turned ? "" : sort;
        this.onsort ? this.onsort(wanted) : this.search({ ...this.query, sort: wanted });
    }

    drawTitles() {
        const { sort = "" } = this.query;
        show(this.titles, this.columns.map(column => {
            const isSorted = column.sort && sort.replace("-", "") === column.sort.replace("-", "");
            return h(column.kind === "uses" ? "span.usage-title" : "span", { role: "columnheader", "aria-sort": isSorted && (sort.startsWith("-") ? "descending" : "ascending") },
                column.sort ? h("button", { type: "button", onclick: () => this.sort(column) }, column.title) : column.title);
        }));
    }

    /** Shows other rows. Until they are there, the old ones stay. */
    search(query) {
        this.query = query;
        this.drawTitles();
        this.refresh(true);
    }

    /** Asks again for what is on the screen: at once for a person, and for mere news not too often. */
    refresh(isUrgent = false) {
        if (!isUrgent && this.timer) return;
        clearTimeout(this.timer);
        this.timer = setTimeout(() => {
            this.timer = null;
            this.asked++;
            this.loading.clear();
            const [first, last] = this.onScreen();
            for (const index of this.chunks.keys()) if (index < Math.floor(first / chunk) || index > Math.floor(last / chunk)) this.chunks.delete(index);
            for (let index = Math.floor(first / chunk); index <= Math.floor(last / chunk); index++) this.load(index);
        }, isUrgent ? 0 : Math.min(30_000, (this.cost ?? 0) * rest));
    }

    async load(index) {
        if (this.loading.has(index)) return;
        this.loading.add(index);
        const asked = this.asked;
        const began = performance.now();
        try {
            const page = await ask(this.what, { ...this.query, skip: index * chunk, take: chunk });
            if (asked !== this.asked || this.isClosed) return;
            this.cost = performance.now() - began;
            this.total = page.Total;
            this.chunks.set(index, page.Rows);
            this.message = null;
        } catch (failure) {
            this.message = failure.message;
        }
        this.draw();
    }

    /** The first and the last row that a person can see, with some to scroll to. */
    onScreen() {
        const height = parseFloat(getComputedStyle(this.element).getPropertyValue("--row"));
        const top = -this.rows.getBoundingClientRect().top;
        const first = Math.max(0, Math.floor(top / height) - 10);
        return [first, Math.max(first, Math.ceil((top + innerHeight) / height) + 10), height];
    }

    draw() {
        if (this.isClosed) return;
        const shown = Math.min(this.total, mostRows);
        const [first, last, height] = this.onScreen();
        this.rows.style.height = `${shown * height}px`;
        for (const [i, element] of this.shown) {
            if (i >= first && i < Math.min(last, shown)) continue;
            element.remove();
            this.shown.delete(i);
        }
        // Each row keeps its element while it is on the screen, and so its focus.
        let next = this.rows.firstChild;
        for (let i = first; i < Math.min(last, shown); i++) {
            const row = this.chunks.get(Math.floor(i / chunk))?.[i % chunk];
            const old = this.shown.get(i);
            if (old) next = old.nextSibling;
            if (!row) {
                this.load(Math.floor(i / chunk));
            } else if (old) {
                adopt(old, this.rowOf(row, i, height));
            } else {
                this.shown.set(i, this.rowOf(row, i, height));
                this.rows.insertBefore(this.shown.get(i), next);
            }
        }
        this.element.setAttribute("aria-rowcount", this.total);
        this.note.hidden = this.total > 0 && this.total <= mostRows && !this.message;
        this.note.textContent = this.message ?? (this.total === 0 ? this.nothing
          : `Showing the first ${number(mostRows)} of ${number(this.total)}. Use the filter to find the others.`);
    }

    rowOf(row, index, height) {
        const cells = this.columns.map(column => h(`span.${column.kind ?? "plain"}`, { role: "cell" }, column.cell(row)));
        return h("div.row", { role: "row", "aria-rowindex": index + 1, style: { top: `${index * height}px` } }, cells);
    }
}
