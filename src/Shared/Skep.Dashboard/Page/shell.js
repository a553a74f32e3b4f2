// A shell in a task's container.
import { openShell, resizeShell, typeInShell } from "./cluster.js";
import { h, show } from "./dom.js";
import { Screen } from "./screen.js";

const keys = {
    Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b", Delete: "\x1b[3~", Insert: "\x1b[2~", PageUp: "\x1b[5~", PageDown: "\x1b[6~",
    F1: "\x1bOP", F2: "\x1bOQ", F3: "\x1bOR", F4: "\x1bOS", F5: "\x1b[15~", F6: "\x1b[17~", F7: "\x1b[18~", F8: "\x1b[19~", F9: "\x1b[20~", F10: "\x1b[21~",
};

const arrows = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D", Home: "H", End: "F" };

/** Lines above the screen, for those who scroll up. */
const mostPast = 2000;

/** A server takes no larger request. */
const mostTyped = 4000;

export class Shell {
    constructor(task) {
        this.screen = new Screen(text => this.type(text));
        this.field = h("textarea", { "aria-label": "Shell input", autocomplete: "off", autocapitalize: "off", spellcheck: "false", onkeydown: event => this.press(event), oninput: () => this.take() });
        this.probe = h("span.probe", { "aria-hidden": "true" }, "0".repeat(100));
        this.past = h("div");
        this.text = h("div");
        this.element = h("section.shell", { onclick: () => getSelection().isCollapsed && this.field.focus({ preventScroll: true }) }, this.probe, this.past, this.text, this.field);
        this.typed = "";
        this.end = new AbortController();
        this.observer = new ResizeObserver(() => this.fit());
        this.observer.observe(this.element);
        requestAnimationFrame(() => this.run(task));
    }

    close() {
        this.end.abort();
        this.observer.disconnect();
    }

    async run(task) {
        this.fit();
        this.field.focus({ preventScroll: true });
        try {
            const { id, output } = await openShell(task, this.screen.columns, this.screen.rows, this.end.signal);
            this.id = id;
            this.type("");
            for await (const text of output) this.print(text);
            this.print("\r\nThe shell has exited.\r\n");
        } catch (failure) {
            if (!this.end.signal.aborted) this.print(`\r\n${failure.message}.\r\n`);
        }
        this.id = null;
    }

    print(text) {
        this.screen.write(text);
        this.drawing ??= requestAnimationFrame(() => this.draw());
    }

    /** Sends what is typed, one request after the other, so that no key overtakes another. */
    async type(text) {
        this.typed += text;
        if (this.isSending || !this.id) return;
        this.isSending = true;
        try {
            while (this.typed) {
                const part = this.typed.slice(0, mostTyped);
                this.typed = this.typed.slice(mostTyped);
                await typeInShell(this.id, part);
            }
        } catch (failure) {
            this.typed = "";
            this.print(`\r\n${failure.message}.\r\n`);
        } finally {
            this.isSending = false;
        }
    }

    press(event) {
        const { key, ctrlKey, altKey, metaKey, shiftKey } = event;
        const plain = keys[key] ?? (arrows[key] && `\x1b${this.screen.hasKeypad ? "O" : "["}${arrows[key]}`);
        const isLetter = key.length === 1;
        // What the browser does with its own keys, copying and pasting among them, stays.
        if (metaKey || (ctrlKey && (shiftKey || key === "v")) || (isLetter && !ctrlKey && !altKey) || !(plain || isLetter) || (key === "Tab" && shiftKey)) return;
        event.preventDefault();
        this.type(`${altKey ? "\x1b" : ""}${plain ?? (ctrlKey ? String.fromCharCode(key.toUpperCase().charCodeAt(0) & 31) : key)}`);
    }

    /** Letters, also those of other keyboards and phones, and what is pasted. */
    take() {
        const text = this.field.value.replace(/\r?\n/g, "\r");
        this.field.value = "";
        this.type(text.length > 1 && this.screen.pastes ? `\x1b[200~${text}\x1b[201~` : text);
    }

    fit() {
        const { width, height } = this.probe.getBoundingClientRect();
        const [columns, rows] = [Math.floor(this.text.clientWidth / (width / 100)), Math.floor(this.element.clientHeight / height) - 1];
        if (!(columns > 10 && rows > 2) || (columns === this.screen.columns && rows === this.screen.rows)) return;
        this.screen.resize(columns, rows);
        this.draw();
        if (this.id) resizeShell(this.id, columns, rows).catch(() => { /* The shell has just ended. */ });
    }

    draw() {
        this.drawing = null;
        const { past, lines, x, y, hasCursor, columns } = this.screen;
        const lineOf = (line, cursor) => h("div", {}, runs(line, cursor));
        const isAtEnd = this.element.scrollHeight - this.element.scrollTop - this.element.clientHeight < 40;
        this.past.append(...past.splice(0).map(line => lineOf(line, -1)));
        while (this.past.childElementCount > mostPast) this.past.firstChild.remove();
        show(this.text, lines.map((line, i) => lineOf(line, hasCursor && i === y ? Math.min(x, columns - 1) : -1)));
        if (isAtEnd) this.element.scrollTop = this.element.scrollHeight;
    }
}

/** A line as few elements: one for each run of letters in one style. */
function runs(line, cursor) {
    const found = [];
    for (let i = 0; i < Math.max(line.length, cursor + 1); i++) {
        const { letter, style } = line[i] ?? { letter: " ", style: "" };
        const name = i === cursor ? `${style} cursor` : style;
        if (found.at(-1)?.name === name) found.at(-1).text += letter;
        else found.push({ name, text: letter });
    }
    return found.length === 0 ? "\u200b" : found.map(({ name, text }) => name ? h(["span", ...name.split(" ").filter(part => part)].join("."), {}, text) : text);
}
