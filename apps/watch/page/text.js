// Makes elements, and writes numbers with their units. A string always becomes a text node, never markup.
const at = id => document.getElementById(id);

function fill(node, attributes, children) {
    Object.entries(attributes).forEach(([name, value]) => node.setAttribute(name, value));
    node.append(...children);
    return node;
}
const element = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
const shape = (tag, attributes, ...children) => fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
const button = (onclick, attributes, ...children) => Object.assign(element('button', attributes, ...children), {onclick});

function withUnit(value, units) {
    let unit = 0;
    for (; value >= 999.5 && unit < units.length - 1; ++unit) {
        value /= 1000;
    }
    return `${Number(value.toFixed(unit === 0 || value >= 100 ? 0 : 1))} ${units[unit]}`;
}
const sizeText = bytes => withUnit(bytes, ['B', 'kB', 'MB', 'GB', 'TB']);
const rateText = bytes => `${sizeText(bytes)}/s`;
const timeText = seconds => seconds >= 7200 ? `${(seconds / 3600).toFixed(1)} h` : seconds >= 120 ? `${(seconds / 60).toFixed(1)} min` :
    seconds ? withUnit(seconds * 1e9, ['ns', 'µs', 'ms', 's']) : '–';
const countText = count => count === null ? '–' : Math.round(count).toLocaleString('en');
const clockText = ms => new Date(ms).toTimeString().slice(0, 8);
const plural = (count, noun) => `${countText(count)} ${noun}${Math.round(count) === 1 ? '' : 's'}`;
