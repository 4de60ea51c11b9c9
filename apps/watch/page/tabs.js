// Chooses the tab by the URL's fragment, and draws only that one. Each tab keeps its own filter.
const hasService = () => Boolean(shown.service);
// A member without a leader has no index in its view, but it has one in its driver's files.
const hasSequencer = () => hasService() && [shown.service.cluster, ...shown.clusters].some(row => Number.isInteger(row?.index));

const TABS = [
    {id: 'service', title: 'Service', exists: hasService, draw: drawService, hint: 'Filter by name, address or state'},
    {id: 'latency', title: 'Latency', exists: hasSequencer, draw: drawLatency, hint: 'Filter by application'},
    {id: 'gateways', title: 'Gateways', exists: hasSequencer, draw: drawGateways, hint: 'Filter by name, state or recipient'},
    {id: 'driver', title: 'This driver', exists: () => true, draw: drawDriver, hint: 'Filter by channel, stream, name or problem'},
    {id: 'messages', title: 'Messages', exists: () => shown.has_messages, draw: drawMessages, refresh: refreshMessages},
];
let openTab = null;

function chooseTab(id) {
    location.hash = id;
    draw();
}

function findOnDriver(text) {
    chooseTab('driver');
    at('filter').value = at('filter').value === text ? '' : text;
    turnToFirstPages();
    draw();
}

function enter(tab) {
    if (openTab) {
        openTab.filter = at('filter').value;
    }
    openTab = tab;
    Object.assign(at('filter'), {value: tab.filter ?? '', placeholder: tab.hint ?? '', hidden: !tab.hint});
    TABS.forEach(each => at(`${each.id}-panel`).hidden = each !== tab);
    tab.refresh?.();
}

function drawTabs() {
    const tabs = TABS.filter(tab => tab.exists());
    const chosen = tabs.find(tab => `#${tab.id}` === location.hash) ?? tabs[0];
    if (chosen !== openTab) {
        enter(chosen);
    }
    at('tabs').hidden = tabs.length === 1;
    patch(at('tabs'), ...tabs.map(tab => button(() => chooseTab(tab.id), {id: `${tab.id}-tab`, role: 'tab',
        'aria-selected': tab === chosen, 'aria-controls': `${tab.id}-panel`, tabindex: tab === chosen ? 0 : -1}, tab.title)));
    chosen.draw();
}

at('tabs').onkeydown = event => {
    const tabs = [...at('tabs').children];
    const here = tabs.indexOf(event.target);
    const there = {ArrowLeft: here - 1, ArrowRight: (here + 1) % tabs.length, Home: 0, End: -1}[event.key];
    if (there !== undefined && !event.altKey && !event.metaKey) {
        event.preventDefault();
        tabs.at(there).focus();
        tabs.at(there).click();
    }
};
at('filter').oninput = () => {
    turnToFirstPages();
    draw();
};
