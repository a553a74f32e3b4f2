// By which label the map groups nodes. The choice is remembered by the browser.
import { ask } from "./cluster.js";

/** Labels that people use for places. */
const places = ["site", "region", "datacenter", "dc", "zone", "az", "rack"];
const storage = "skep-group";

let names;

/** The names of the nodes' labels, as far as the first nodes have them. */
export async function labelNames() {
    if (!names) {
        const { Rows } = await ask("nodes", { take: 200 });
        names = [...new Set(Rows.flatMap(node => Object.keys(node.Labels)))].sort();
    }
    return names;
}

export async function groupLabel() {
    const chosen = localStorage.getItem(storage);
    const known = await labelNames();
    return chosen !== null && (chosen === "" || known.includes(chosen)) ? chosen : places.find(place => known.includes(place)) ?? "";
}

export const chooseGroup = label => localStorage.setItem(storage, label);
