// When each task of a service ran, where, and with which image.
import { ask } from "./cluster.js";
import { versionOf } from "./columns.js";
import { h, show } from "./dom.js";
import { clockTime, count, day, managersTime, since } from "./words.js";

/** Managers keep the last tasks of each slot. More slots than this are no picture any more. */
const mostTasks = 1000;
const mostSlots = 40;

const longest = 24 * 3600_000;
const shortest = 10 * 60_000;
const pause = 5000;

const kinds = { running: "good", complete: "good", failed: "critical", rejected: "critical", shutdown: "off", remove: "off" };
const hasEnded = ({ State }) => ["complete", "failed", "rejected", "shutdown", "remove", "orphaned"].includes(State);

export class Timeline {
    constructor(service) {
        this.service = service;
        this.next = 0;
        this.element = h("section.timeline");
    }

    close() { }

    async refresh() {
        if (Date.now() < this.next) return;
        this.next = Date.now() + pause;
        try {
            const { Total, Rows } = await ask("tasks", { service: this.service, take: mostTasks });
            this.draw(Rows, Total);
        } catch (failure) {
            show(this.element, h("p.note", {}, `${failure.message}.`));
        }
    }

    draw(tasks, total) {
        const now = managersTime();
        const start = ({ Created }) => new Date(Created);
        const end = task => hasEnded(task) ? new Date(task.Since) : now;
        // What changed last comes first. Slots in which nothing has happened look all alike.
        const slots = [...Map.groupBy(tasks, task => task.Name)].map(([name, ofSlot]) => ({ name, ofSlot, last: Math.max(...ofSlot.map(start)) })).sort((a, b) => b.last - a.last).slice(0, mostSlots);
        // The last changes fill the picture. Where there are none, it shows the whole time.
        const ended = slots.flatMap(slot => slot.ofSlot).filter(hasEnded);
        const first = Math.min(...(ended.length > 0 ? ended : slots.flatMap(slot => slot.ofSlot)).map(start));
        const span = Math.min(longest, Math.max(shortest, 1.05 * (now - first)));
        const place = time => 100 * Math.max(0, 1 - (now - time) / span);
        const bar = task => {
            const [left, right] = [place(start(task)), place(end(task))];
            const short = `${versionOf(task.Image)} ${task.Node || "without a node"}`;
            const words = `${short}: ${task.State}, ${day(task.Created)} ${clockTime(task.Created)}${hasEnded(task) ? ` to ${clockTime(task.Since)}` : ""}${task.Error && `: ${task.Error}`}`;
            const isWide = right - left > 12;
            return right > 0 && h(`a.bar.${kinds[task.State] ?? "warning"}`, { href: `#/tasks/${task.Id}?service=${task.ServiceId}`, title: words, "aria-label": words, style: { left: `${left}%`, width: `${right - left}%` } }, isWide && short);
        };
        show(this.element,
            h("p.scale", {}, h("span", {}, `${since(now - span)} ago`), h("span", {}, "now")),
            slots.map(({ name, ofSlot }) => h("div.slot", {}, h("span", {}, ofSlot[0].Node && name.endsWith(ofSlot[0].NodeId) ? ofSlot[0].Node : name), h("div", {}, ofSlot.toReversed().map(bar)))),
            slots.length === 0 && h("p.note", {}, "It has had no tasks yet."),
            slots.length === mostSlots && h("p.note", {}, `Showing the latest changes of ${count(total, "task")}.`));
    }
}
