// What a program in a terminal has drawn: text, a cursor, and the control sequences of an xterm that shells, editors and the like use.

/** So many lines that have left the screen wait to be drawn. */
const mostPast = 2000;

/** A sequence that is longer does not end at all. */
const longest = 1000;

const blank = { letter: " ", style: "" };

export class Screen {
    /** @param answer Sends what programs ask the terminal for, such as the cursor's place. */
    constructor(answer) {
        Object.assign(this, { answer, columns: 80, rows: 24, past: [] });
        this.reset();
    }

    reset() {
        Object.assign(this, { lines: [], x: 0, y: 0, top: 0, bottom: this.rows - 1, colours: {}, style: "", rest: "", saved: { x: 0, y: 0 }, hasCursor: true, hasKeypad: false, pastes: false, main: null });
        while (this.lines.length < this.rows) this.lines.push([]);
    }

    resize(columns, rows) {
        while (this.lines.length > rows && this.y < this.lines.length - 1) this.lines.pop();
        while (this.lines.length > rows) this.leave(this.lines.shift());
        while (this.lines.length < rows) this.lines.push([]);
        Object.assign(this, { columns, rows, top: 0, bottom: rows - 1, x: Math.min(this.x, columns - 1), y: Math.min(this.y, rows - 1) });
    }

    write(text) {
        text = this.rest + text;
        this.rest = "";
        // Control sequences, control characters, and runs of text.
        const parts = /\x1b\[([?>=!]?)([\d;:]*)[ -/]*([@-~])|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b[()*+#%].|\x1b[^[\]()*+#%]|[\x00-\x1f\x7f]|[^\x00-\x1f\x7f]+/gy;
        while (parts.lastIndex < text.length) {
            const at = parts.lastIndex;
            const part = parts.exec(text);
            if (part[0] === "\x1b") {
                // The end of the sequence is still on its way.
                if (text.length - at < longest) return void (this.rest = text.slice(at));
            } else if (part[3]) this.control(part[1], part[2].split(/[;:]/).map(Number), part[3]);
            else if (part[0][0] === "\x1b") this.escape(part[0][1]);
            else if (part[0] < " " || part[0] === "\x7f") this.character(part[0]);
            else for (const letter of part[0]) this.put(letter);
        }
    }

    put(letter) {
        if (this.x >= this.columns) {
            this.x = 0;
            this.feed();
        }
        const line = this.lines[this.y];
        while (line.length < this.x) line.push(blank);
        line[this.x++] = { letter, style: this.style };
    }

    character(code) {
        if (code === "\n" || code === "\v" || code === "\f") this.feed();
        else if (code === "\r") this.x = 0;
        else if (code === "\b") this.x = Math.max(0, Math.min(this.x, this.columns) - 1);
        else if (code === "\t") this.x = Math.min(this.columns - 1, (Math.floor(this.x / 8) + 1) * 8);
    }

    escape(code) {
        if (code === "7") this.saved = { x: this.x, y: this.y };
        else if (code === "8") Object.assign(this, this.saved);
        else if (code === "D") this.feed();
        else if (code === "E") this.write("\r\n");
        else if (code === "M") this.y === this.top ? this.scroll(-1) : this.y = Math.max(0, this.y - 1);
        else if (code === "c") this.reset();
    }

    control(mark, numbers, code) {
        const first = numbers[0] || 1;
        const line = this.lines[this.y];
        const to = (x, y) => [this.x, this.y] = [Math.max(0, Math.min(x, this.columns - 1)), Math.max(0, Math.min(y, this.rows - 1))];
        if (mark === "?" && (code === "h" || code === "l")) return numbers.forEach(mode => this.mode(mode, code === "h"));
        if (mark) return;
        switch (code) {
            case "A": return to(this.x, this.y - first);
            case "B": case "e": return to(this.x, this.y + first);
            case "C": case "a": return to(this.x + first, this.y);
            case "D": return to(this.x - first, this.y);
            case "E": return to(0, this.y + first);
            case "F": return to(0, this.y - first);
            case "G": case "`": return to(first - 1, this.y);
            case "d": return to(this.x, first - 1);
            case "H": case "f": return to((numbers[1] || 1) - 1, first - 1);
            case "J":
                if (numbers[0] < 2) this.control("", numbers, "K");
                this.lines = this.lines.map((each, i) => numbers[0] >= 2 || (numbers[0] === 1 ? i < this.y : i > this.y) ? [] : each);
                return;
            case "K":
                if (numbers[0] === 1) for (let i = 0; i <= this.x && i < line.length; i++) line[i] = blank;
                else line.length = numbers[0] === 2 ? 0 : Math.min(line.length, this.x);
                return;
            case "L": case "M": return this.y >= this.top && this.y <= this.bottom && this.scroll(code === "L" ? -first : first, this.y);
            case "P": return line.splice(this.x, first);
            case "@": return this.x < line.length && line.splice(this.x, 0, ...Array(Math.min(first, this.columns)).fill(blank)) && (line.length = Math.min(line.length, this.columns));
            case "X": for (let i = this.x; i < Math.min(this.x + first, line.length); i++) line[i] = blank; return;
            case "S": return this.scroll(first);
            case "T": return this.scroll(-first);
            case "r":
                [this.top, this.bottom] = [Math.min(first - 1, this.rows - 1), Math.min((numbers[1] || this.rows) - 1, this.rows - 1)];
                return to(0, 0);
            case "s": return this.escape("7");
            case "u": return this.escape("8");
            case "m": return this.paint(numbers);
            case "n": return numbers[0] === 6 && this.answer(`\x1b[${this.y + 1};${Math.min(this.x, this.columns - 1) + 1}R`);
            case "c": return this.answer("\x1b[?1;2c");
        }
    }

    mode(mode, isOn) {
        if (mode === 1) this.hasKeypad = isOn;
        else if (mode === 25) this.hasCursor = isOn;
        else if (mode === 2004) this.pastes = isOn;
        else if ((mode === 47 || mode === 1047 || mode === 1049) && isOn !== (this.main !== null)) {
            // Editors draw on a screen of their own, and leave the shell's as it was.
            const { main, lines, x, y } = this;
            if (isOn) Object.assign(this, { main: { lines, x, y }, lines: lines.map(() => []) });
            else Object.assign(this, main, { main: null });
            this.resize(this.columns, this.rows);
        }
    }

    /** Colours and the like, as names of classes. */
    paint(numbers) {
        for (let i = 0; i < numbers.length; i++) {
            const code = numbers[i];
            if (code === 0) this.colours = {};
            else if (code === 1 || code === 4 || code === 7) this.colours[code] = `t${code}`;
            else if (code === 22) delete this.colours[1];
            else if (code === 24 || code === 27) delete this.colours[code - 20];
            else if (code === 38 || code === 48) {
                const [kind, colour] = numbers.slice(i + 1);
                this.colours[code] = kind === 5 && colour < 16 ? `${code === 38 ? "f" : "b"}${colour}` : "";
                i += kind === 5 ? 2 : 4;
            } else if (code === 39 || code === 49) delete this.colours[code - 1];
            else if (code >= 30 && code <= 37) this.colours[38] = `f${code - 30}`;
            else if (code >= 90 && code <= 97) this.colours[38] = `f${code - 82}`;
            else if (code >= 40 && code <= 47) this.colours[48] = `b${code - 40}`;
            else if (code >= 100 && code <= 107) this.colours[48] = `b${code - 92}`;
        }
        this.style = Object.values(this.colours).filter(name => name).join(" ");
    }

    feed() {
        if (this.y === this.bottom) this.scroll(1);
        else this.y = Math.min(this.y + 1, this.rows - 1);
    }

    /** Moves the lines of the scrolling part up, or down for a negative number. */
    scroll(by, from = this.top) {
        for (let i = 0; i < Math.min(Math.abs(by), this.rows); i++) {
            if (by > 0) {
                const [line] = this.lines.splice(from, 1);
                if (from === 0 && !this.main) this.leave(line);
                this.lines.splice(this.bottom, 0, []);
            } else {
                this.lines.splice(this.bottom, 1);
                this.lines.splice(from, 0, []);
            }
        }
    }

    leave(line) {
        this.past.push(line);
        if (this.past.length > mostPast) this.past.shift();
    }
}
