// Elements, made and renewed without markup: text from the cluster can never become more than text.

/** Makes an element: h("a.name", { href: "#/now" }, "some text", anotherElement). */
export function h(kind, attributes = {}, ...children) {
    const [tag, ...classes] = kind.split(".");
    const element = document.createElement(tag);
    if (classes.length > 0) element.className = classes.join(" ");
    for (const [name, value] of Object.entries(attributes)) {
        if (name.startsWith("on")) element[name] = value;
        else if (name === "style") for (const [property, text] of Object.entries(value)) element.style.setProperty(property, text);
        else if (value !== false && value != null) element.setAttribute(name, value === true ? "" : value);
    }
    element.append(...children.flat(3).filter(child => child != null && child !== false));
    return element;
}

/** Makes the place's content equal to the new one, and touches only what differs. So focus, selected text and animations survive news. */
export function show(place, ...children) {
    const next = children.flat(3).filter(child => child != null && child !== false).map(child => child instanceof Node ? child : document.createTextNode(child));
    renew(place, next);
}

function renew(place, next) {
    const old = [...place.childNodes];
    next.forEach((node, i) => {
        if (i >= old.length) place.append(node);
        else if (old[i] === node) return;
        else if (old[i].nodeName !== node.nodeName) old[i].replaceWith(node);
        else adopt(old[i], node);
    });
    old.slice(next.length).forEach(node => node.remove());
}

/** Makes an element equal to another one of its kind. */
export function adopt(old, node) {
    if (old.nodeType === Node.TEXT_NODE) {
        if (old.data !== node.data) old.data = node.data;
        return;
    }
    for (const { name } of [...old.attributes]) if (name !== "style" && !node.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of node.attributes) if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value);
    if (old.style.cssText !== node.style.cssText) old.style.cssText = node.style.cssText;
    old.onclick = node.onclick;
    renew(old, [...node.childNodes]);
}
