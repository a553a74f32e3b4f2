// Changes of the cluster. Each says first what it will do.
import { tell } from "./cluster.js";
import { h, show } from "./dom.js";

/** What somebody types for a change: the field's title, its kind, and the part of the request that it fills. */
const fields = {
    scale: { title: "Tasks", part: "Replicas", attributes: { type: "number", min: 0, max: 1_000_000, required: true }, read: field => field.valueAsNumber },
    image: { title: "Image", part: "Image", attributes: { required: true, autocomplete: "off", spellcheck: "false" }, read: field => field.value.trim() },
};

/** The buttons for an object; none where the page may only look. Each action has a name, its words, and what its field begins with. */
export const buttons = (settings, id, ...actions) => settings.CanWrite && h("p.actions", {}, actions.map(([action, label, value]) => h("button", { type: "button", onclick: () => ask(action, id, value) }, label)));

async function ask(action, id, value) {
    const dialog = h("dialog", { onclose: () => dialog.remove() });
    const typed = fields[action];
    const field = typed && h("input", { ...typed.attributes, value, oninput: () => plan() });
    const words = h("div", { "aria-live": "polite" });
    const button = h("button.main", { disabled: true }, "…");
    /** The change that the words are about, and the only one that the button makes. */
    let planned = null;
    let asked = 0;

    async function plan() {
        const mine = ++asked;
        planned = null;
        button.disabled = true;
        if (field && !field.checkValidity()) return show(words, h("h2", {}, typed.title), h("p", {}, field.validationMessage));
        try {
            const request = { Action: action, Id: id, ...(field && { [typed.part]: typed.read(field) }) };
            const { Title, Text, Button, Version } = await tell("plan", request);
            // Somebody has typed on, and another answer is on its way.
            if (mine !== asked) return;
            planned = { ...request, Version };
            show(words, h("h2", {}, Title), h("p", {}, Text));
            button.textContent = Button;
            button.disabled = false;
        } catch (failure) {
            if (mine === asked) show(words, h("h2", {}, "This change is not possible"), h("p", {}, `${failure.message}.`));
        }
    }

    async function change(event) {
        event.preventDefault();
        if (!planned) return;
        button.disabled = true;
        try {
            await tell("change", planned);
            dialog.close();
        } catch (failure) {
            show(words, h("h2", {}, "The change failed"), h("p", {}, `${failure.message}.`));
        }
    }

    // Who has two clusters open must see which one he changes.
    const cluster = document.querySelector("header .cluster").cloneNode(true);
    dialog.append(h("form", { onsubmit: change, noValidate: true }, cluster, words, field && h("label.typed", {}, typed.title, field), h("p.actions", {}, button, h("button", { type: "button", autofocus: !field, onclick: () => dialog.close() }, "Cancel"))));
    document.body.append(dialog);
    await plan();
    dialog.showModal();
    // Mostly only the version of an image is another one.
    if (action === "image") field.setSelectionRange(value.search(/[^:/]*$/), value.length);
    else field?.select();
}
