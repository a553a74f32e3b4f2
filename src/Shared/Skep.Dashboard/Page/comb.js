// All nodes as the cells of a honeycomb. Healthy ones are green, the darker the fuller. What is wrong stands out.
import { ask, usedLoads } from "./cluster.js";
import { h } from "./dom.js";
import { count } from "./words.js";

const smallest = 4;
const largest = 92;
const heading = 30;
const gap = 22;

/** What a cell's colour means. The canvas takes the colours from these swatches, so the style sheet alone decides. */
const kinds = [["load0", "little"], ["load1"], ["load2"], ["load3"], ["load4", "all reserved"], ["down", "down"], ["unknown", "unknown"], ["off", "not in use"]];
const words = { r: "ready", d: "down", u: "unknown", p: "paused", x: "drained", o: "offline (untrusted)" };

const kindOf = node => node.S === "r" ? `load${Math.min(4, Math.floor((node.U ?? node.L) / 20))}` : { d: "down", u: "unknown" }[node.S] ?? "off";

export class Comb {
    /** @param height How much height it may take, as a function. */
    constructor(height) {
        this.height = height;
        this.groups = [];
        this.cells = [];
        this.used = {};
        this.canvas = h("canvas", { role: "img", onclick: event => this.open(event), onmousemove: event => this.point(event), onmouseleave: () => this.tip.hidden = true });
        this.tip = h("p.tip", { hidden: true });
        this.swatches = kinds.map(([kind, word]) => h("span", {}, h(`i.cell.${kind}`), word));
        this.element = h("figure.comb", { hidden: true }, h("div", {}, this.canvas, this.tip), h("figcaption", {}, this.swatches));
        this.observer = new ResizeObserver(() => this.draw());
        this.observer.observe(this.element);
        this.dark = matchMedia("(prefers-color-scheme: dark)");
        this.redraw = () => this.draw();
        this.dark.addEventListener("change", this.redraw);
    }

    close() {
        this.observer.disconnect();
        this.dark.removeEventListener("change", this.redraw);
    }

    /** Asks for the nodes anew. While an answer is on its way, only the last wish is remembered. */
    async load(label) {
        this.wanted = label;
        usedLoads().then(used => this.colour(used));
        if (this.isLoading) return;
        this.isLoading = true;
        try {
            while (this.wanted !== null) {
                label = this.wanted;
                this.wanted = null;
                this.show(await ask("map", { label }));
            }
        } finally {
            this.isLoading = false;
        }
    }

    /** The map does not wait for what is used. */
    colour(used) {
        if (used === this.used) return;
        this.used = used;
        if (this.groups.length > 0) this.show(this.groups);
    }

    show(groups) {
        this.groups = groups;
        this.element.hidden = false;
        const nodes = this.groups.flatMap(group => group.Nodes);
        for (const node of nodes) node.U = this.used[node.Id];
        const present = new Set(nodes.map(kindOf));
        // Without agents, the colours tell only what is reserved.
        const isMeasured = nodes.some(node => node.U !== undefined);
        this.swatches[0].lastChild.data = isMeasured ? "idle" : "nothing reserved";
        this.swatches[4].lastChild.data = isMeasured ? "full" : "all reserved";
        this.swatches.forEach((swatch, i) => swatch.hidden = i > 4 && !present.has(kinds[i][0]));
        const lost = nodes.filter(node => node.S === "d").map(node => node.N);
        this.canvas.setAttribute("aria-label", `${count(nodes.length, "node")}${lost.length > 0 ? `, down: ${lost.slice(0, 20).join(", ")}` : ""}`);
        this.draw();
    }

    draw() {
        const width = this.canvas.parentElement.clientWidth;
        if (width === 0 || this.groups.length === 0) return;
        const height = this.place(width);
        const scale = devicePixelRatio;
        this.canvas.width = width * scale;
        this.canvas.height = height * scale;
        this.canvas.style.width = `${width}px`;
        this.canvas.style.height = `${height}px`;
        const pen = this.canvas.getContext("2d");
        pen.scale(scale, scale);
        const style = getComputedStyle(this.element);
        const colours = Object.fromEntries(kinds.map(([kind], i) => [kind, getComputedStyle(this.swatches[i].firstChild).backgroundColor]));
        const inks = Object.fromEntries(kinds.map(([kind], i) => [kind, getComputedStyle(this.swatches[i].firstChild).color]));
        for (const [kind] of kinds) {
            pen.beginPath();
            // In a crowd, what is wrong is drawn larger.
            const isFault = kind === "down" || kind === "unknown";
            const radius = Math.max(this.size / Math.sqrt(3) - (this.size > 12 ? 1.5 : 0.5), isFault ? 7 : 0);
            for (const cell of this.cells) if (cell.kind === kind) hexagon(pen, cell.x, cell.y, radius);
            pen.fillStyle = colours[kind];
            pen.fill();
        }
        pen.textBaseline = "middle";
        pen.fillStyle = style.color;
        pen.font = `600 14px ${style.fontFamily}`;
        for (const { text, x, y } of this.titles) pen.fillText(text, x, y);
        if (this.size < 48) return;
        pen.textAlign = "center";
        pen.font = `500 ${this.size > 70 ? 14 : 12}px ${style.fontFamily}`;
        for (const { node, kind, x, y } of this.cells) {
            pen.fillStyle = inks[kind];
            pen.fillText(shortened(pen, node.N, this.size - 12), x, y);
        }
    }

    /** Finds the largest cells with which all groups fit, and their places. Returns the height that they take. */
    place(width) {
        const isGrouped = this.groups.length > 1 || this.groups[0].Name !== "";
        // Rows of groups that are all equally long.
        const most = Math.max(1, Math.floor(width / 200));
        const across = Math.ceil(this.groups.length / Math.ceil(this.groups.length / most));
        const room = (width - gap * (across - 1)) / across;
        const top = isGrouped ? heading : 0;
        const limit = this.height();
        let rows;
        for (this.size = Math.min(largest, room / 1.5); ; this.size = Math.max(smallest, this.size * 0.96)) {
            rows = [];
            for (let i = 0; i < this.groups.length; i += across)
                rows.push(Math.max(...this.groups.slice(i, i + across).map(group => top + this.depth(group, room))));
            if (this.size === smallest || rows.reduce((sum, row) => sum + row + gap, -gap) <= limit) break;
        }
        this.cells = [];
        this.titles = [];
        let y = 0;
        this.groups.forEach((group, i) => {
            const x = (i % across) * (room + gap);
            if (isGrouped) this.titles.push({ text: `${group.Name || "no label"}  ${group.Nodes.length}`, x, y: y + 9 });
            const columns = this.columns(group, room);
            group.Nodes.forEach((node, j) => {
                const row = Math.floor(j / columns);
                this.cells.push({ node, kind: kindOf(node), x: x + this.size * (0.5 + j % columns + row % 2 / 2), y: y + top + this.size * (0.58 + row * 0.866) });
            });
            if (i % across === across - 1) y += rows[Math.floor(i / across)] + gap;
        });
        return rows.reduce((sum, row) => sum + row + gap, -gap);
    }

    /** Few cells form a comb, and not a line. */
    columns(group, room) {
        const most = Math.floor(room / this.size - 0.5);
        const { length } = group.Nodes;
        return Math.max(1, length > 30 ? most : Math.min(most, Math.max(3, Math.ceil(Math.sqrt(length) * 1.25))));
    }

    depth(group, room) {
        return this.size * (0.3 + 0.866 * Math.ceil(group.Nodes.length / this.columns(group, room)));
    }

    at(event) {
        const { left, top } = this.canvas.getBoundingClientRect();
        const [x, y] = [event.clientX - left, event.clientY - top];
        let [best, distance] = [null, Math.max(this.size / 2, 5) ** 2];
        for (const cell of this.cells) {
            const now = (cell.x - x) ** 2 + (cell.y - y) ** 2;
            if (now < distance) [best, distance] = [cell, now];
        }
        return best;
    }

    point(event) {
        const cell = this.at(event);
        this.canvas.style.cursor = cell ? "pointer" : "";
        this.tip.hidden = !cell;
        if (!cell) return;
        const { N, S, L, T, U } = cell.node;
        this.tip.textContent = `${N}: ${words[S]}, ${count(T, "task")}, ${U === undefined ? "" : `${U} % used, `}${T > 0 && L === 0 ? "nothing" : `${L} %`} reserved`;
        this.tip.style.left = `${Math.min(cell.x, this.canvas.clientWidth - this.tip.offsetWidth)}px`;
        this.tip.style.top = `${cell.y + Math.max(this.size / 2, 8) + 4}px`;
    }

    open(event) {
        const cell = this.at(event);
        if (cell) location.hash = `#/nodes/${cell.node.Id}`;
    }
}

function hexagon(pen, x, y, radius) {
    const half = radius * 0.866;
    pen.moveTo(x, y - radius);
    pen.lineTo(x + half, y - radius / 2);
    pen.lineTo(x + half, y + radius / 2);
    pen.lineTo(x, y + radius);
    pen.lineTo(x - half, y + radius / 2);
    pen.lineTo(x - half, y - radius / 2);
    pen.closePath();
}

function shortened(pen, text, width) {
    if (pen.measureText(text).width <= width) return text;
    let length = text.length - 1;
    while (length > 1 && pen.measureText(`${text.slice(0, length)}…`).width > width) length--;
    return `${text.slice(0, length)}…`;
}
