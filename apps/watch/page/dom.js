// Makes elements, and brings those on the page up to date. A string always becomes a text node, never markup.
const at = id => document.getElementById(id);

function fill(node, attributes, children) {
    Object.entries(attributes).forEach(([name, value]) => node.setAttribute(name, value));
    node.append(...children);
    return node;
}
const element = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
const shape = (tag, attributes, ...children) => fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
const button = (onclick, attributes, ...children) =>
    Object.assign(element('button', {type: 'button', ...attributes}, ...children), {onclick});
const quiet = (...children) => element('span', {class: 'quiet'}, ...children);
const bold = text => element('b', {}, text);

const isInUse = node => node.contains(document.activeElement) ||
    (!getSelection().isCollapsed && getSelection().containsNode(node, true));
const identityOf = node => `${node.nodeName} ${node.id || (node.dataset?.key ?? '')}`;

function update(old, fresh) {
    if (old instanceof Text) {
        // Even an equal text would end a selection.
        if (old.data !== fresh.data) {
            old.data = fresh.data;
        }
        return old;
    }
    // The reader decides whether a fold is open.
    old.getAttributeNames().filter(name => name !== 'open' && !fresh.hasAttribute(name)).forEach(name => old.removeAttribute(name));
    [...fresh.attributes].filter(({name, value}) => old.getAttribute(name) !== value)
        .forEach(({name, value}) => old.setAttribute(name, value));
    old.onclick = fresh.onclick;
    patch(old, ...fresh.childNodes);
    return old;
}

// Works like replaceChildren, but keeps the nodes that stay, and with them the focus, the selection and scroll positions.
// A node is recognized by its id or data-key, and otherwise by its tag and its place.
function patch(parent, ...children) {
    const unused = new Map([...parent.childNodes].map(node => [identityOf(node), []]));
    parent.childNodes.forEach(node => unused.get(identityOf(node)).push(node));
    const nodes = children.map(child => child instanceof Node ? child : new Text(child)).filter(node => node.data !== '').map(fresh => {
        const old = unused.get(identityOf(fresh))?.shift();
        return old ? update(old, fresh) : fresh;
    });
    [...unused.values()].flat().forEach(node => node.remove());
    let next = parent.firstChild;
    for (const node of nodes) {
        // A node that is moved loses the focus and the selection, so the others move around it.
        const isAhead = next && node.parentNode === parent && next.compareDocumentPosition(node) & Node.DOCUMENT_POSITION_FOLLOWING;
        if (node === next || (isAhead && isInUse(node))) {
            next = node.nextSibling;
        } else {
            parent.insertBefore(node, next);
        }
    }
}
