// What a node, a service or a task has used in the last hours, as curves.
import { ask } from "./cluster.js";
import { h } from "./dom.js";
import { bytes, count, withCommands } from "./words.js";

const minute = 60_000;
const mostMinutes = 240;

/** New curves are not stretched over the whole width. */
const fewest = 30;
const [width, height] = [240, 44];

export const cores = value => `${value < 10 ? +value.toFixed(2) : Math.round(value)} ${value === 1 ? "CPU" : "CPUs"}`;
const rate = value => `${bytes(value)}/s`;

const kinds = [
    { title: "CPU", of: usage => usage.Cores, limit: usage => usage.CoresLimit, text: cores },
    { title: "Memory", of: usage => usage.Memory, limit: usage => usage.MemoryLimit, text: bytes },
    { title: "Network", of: usage => usage.Received + usage.Sent, text: rate, parts: usage => `${rate(usage.Received)} in, ${rate(usage.Sent)} out` },
    { title: "Disk", of: usage => usage.Read + usage.Written, text: rate, parts: usage => usage.DiskLimit > 0
      ? `${bytes(usage.Disk)} of ${bytes(usage.DiskLimit)} used` : `${rate(usage.Read)} read, ${rate(usage.Written)} written` },
];

export class Usage {
    /** @param query Whose: node, or service, or service and task. */
    constructor(query) {
        this.query = query;
        this.points = [];
        this.next = 0;
        this.curves = kinds.map(kind => new Curve(kind));
        this.note = h("p.quiet");
        this.element = h("section.usage", { hidden: true }, h("div", {}, this.curves.map(curve => curve.element)), this.note);
    }

    /** There is a new figure each minute. */
    async refresh() {
        if (Date.now() < this.next) return;
        this.next = Date.now() + minute;
        try {
            const { Missing, Tasks, Points } = await ask("usage", { ...this.query, minutes: this.points.length > 0 ? 3 : mostMinutes });
            // Somebody may be bringing the agents just now.
            if (Missing) this.next = Date.now() + minute / 6;
            const known = new Set(Points.map(point => point.At));
            this.points = [...this.points.filter(point => !known.has(point.At)), ...Points].slice(-mostMinutes);
            this.element.hidden = this.points.length === 0 && !Missing;
            this.element.firstChild.hidden = this.points.length === 0;
            this.note.replaceChildren(...(Missing ? withCommands(Missing) : Tasks > 1 ? [
              `Average per task, over ${count(Tasks, "task")}.`] : []));
            if (this.points.length > 0) for (const curve of this.curves) curve.show(this.points);
        } catch {
            // The next minute may know more.
        }
    }
}

class Curve {
    constructor(kind) {
        this.kind = kind;
        [this.value, this.detail] = [h("b"), h("span")];
        [this.area, this.line] = [svg("path", { class: "area" }), svg("path", { class: "line" })];
        this.picture = svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img" }, this.area, this.line);
        this.picture.onpointermove = event => this.point(event);
        this.picture.onpointerleave = () => this.tell(this.points.at(-1));
        this.element = h("figure", {}, h("figcaption", {}, kind.title), h("p", {}, this.value, " ", this.detail), this.picture);
    }

    show(points) {
        const { of, limit, text, title } = this.kind;
        this.points = points;
        const values = points.map(point => of(point.Usage));
        const top = Math.max(limit?.(points.at(-1).Usage) ?? 0, 1.1 * Math.max(...values)) || 1;
        this.end = new Date(points.at(-1).At);
        this.span = Math.max(fewest * minute, this.end - new Date(points[0].At));
        const places = points.map((point, i) => [width * (1 - (this.end - new Date(point.At)) / this.span), height * (1 - values[i] / top)]);
        const shape = places.map(([x, y], i) => `${i === 0 ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`).join("");
        this.line.setAttribute("d", shape);
        this.area.setAttribute("d", `${shape}L${width} ${height}L${places[0][0].toFixed(1)} ${height}Z`);
        this.picture.setAttribute("aria-label", `${title} since ${time(points[0])}: from ${text(Math.min(...values))} to ${text(Math.max(...values))}`);
        this.tell(points.at(-1));
    }

    /** Says a point in words: the last one, or the one below the pointer. */
    tell(point) {
        const { of, limit, text, parts } = this.kind;
        const most = limit?.(point.Usage);
        this.value.textContent = text(of(point.Usage));
        this.detail.textContent = point !== this.points.at(-1) ? `at ${time(point)}` : most > 0 ? `of ${text(most)}` : parts?.(point.Usage) ?? "";
    }

    point(event) {
        const { left, width: shown } = this.picture.getBoundingClientRect();
        const at = this.end - this.span * (1 - (event.clientX - left) / shown);
        this.tell(this.points.reduce((best, point) => Math.abs(new Date(point.At) - at) < Math.abs(new Date(best.At) - at) ? point : best));
    }
}

const time = ({ At }) => new Date(At).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });

function svg(tag, attributes, ...children) {
    const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    element.append(...children);
    return element;
}
