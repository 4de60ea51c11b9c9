// Draws the tables of members, applications, recordings and streams.
const column = (title, key, style, show = String) => ({title, key, style, show});
const trend = title => column(title, null, '', (_, row) => sparkline(row));
const CHANNEL = column('Channel', 'channel', 'channel');
const STREAM = column('Stream', 'stream_id', 'number');
const RATE = column('Rate', 'bytes_per_s', 'number', rateText);
const POSITION = column('Position', 'position', 'number', countText);
const DELAY = column('Delay', 'delay_s', 'number', timeText);
const MATTER = column('What is the matter', null, 'matter', (_, row) => row.matter);

const TABLES = {
    members: {title: 'Cluster members', limit: 20, columns: [
        column('Member', 'member_id', '', (id, row) => `${id ?? '–'}${row.local ? ' (here)' : ''}`),
        column('Cluster', 'cluster_id', ''),
        column('Role', 'role', '', role => role === 'leader' ? element('b', {}, role) : role),
        column('Term', 'term', 'number', countText), POSITION,
        column('Lag', 'backlog', 'number', (lag, row) => row.position === null ? '–' : sizeText(lag)),
        trend('Last minute'), DELAY, MATTER]},
    applications: {title: 'Sequencer applications and gateways', limit: 10, columns: [
        column('Name', 'name', 'name'),
        column('Index', 'index', 'number', countText),
        column('Messages/s', 'messages_per_s', 'number', countText), trend('Last minute'),
        column('Behind for', 'delay_s', 'number', timeText),
        column('Per message', 'service_time_s', 'number', timeText),
        column('Waiting', 'waiting', 'number', countText), MATTER]},
    recordings: {title: 'Active recordings', limit: 10, columns: [
        column('Recording', 'recording_id', ''), CHANNEL, STREAM, POSITION, RATE, trend('Last minute'),
        column('Unsynced', 'backlog', 'number', sizeText), DELAY, MATTER]},
    streams: {title: 'Streams', limit: 50, columns: [
        column('Way', 'direction', ''), CHANNEL, STREAM,
        column('Session', 'session_id', 'number quiet', id => String(id || '–')),
        column('Clients', 'clients', 'name', names => names.join(', ')), RATE, trend('Last minute'),
        column('Backlog', 'backlog', 'number', sizeText), DELAY,
        column('NAKs/s', 'losses_per_s', 'number', count => countText(count || null)),
        column('Waits for', 'waits_for', 'name'), MATTER]},
};

const needsAttention = row => row.severity === 'warning' || row.severity === 'critical';

// Every word of the filter has to match. A number matches whole numbers only, so that 7 does not find stream 17.
function matches(row, words) {
    const text = [row.kind, row.channel, row.stream_id, row.session_id, row.member_id, row.recording_id, row.name, row.role,
        row.clients, row.waits_for, row.matter].join(' ').toLowerCase();
    return words.every(word => /^\d+$/.test(word) ? text.split(/[^\d.]+/).includes(word) : text.includes(word));
}

// Without a chosen column the server's order holds, but streams that merely lack a peer go to the end.
function sorted(rows, by) {
    if (!by) {
        return [...rows].sort((a, b) => (a.severity === 'notice') - (b.severity === 'notice'));
    }
    return [...rows].sort((a, b) => by.style.includes('number') ? b[by.key] - a[by.key] :
        String(a[by.key]).localeCompare(String(b[by.key]), 'en', {numeric: true}));
}

function headOf(id, each, redraw) {
    const table = TABLES[id];
    const choose = () => {
        table.sortedBy = table.sortedBy === each ? null : each;
        redraw();
    };
    const order = table.sortedBy === each ? {'aria-sort': each.style.includes('number') ? 'descending' : 'ascending'} : {};
    return element('th', {class: each.style, ...order}, each.key ? button(choose, {id: `${id}-by-${each.key}`}, each.title) : each.title);
}

function drawTable(id, all, words, redraw) {
    const table = TABLES[id];
    const found = sorted(words.length ? all.filter(row => matches(row, words)) : all, table.sortedBy);
    const rows = found.slice(0, table.limit).map(row => element('tr', {class: row.severity},
        ...table.columns.map(each => element('td', {class: each.style}, each.show(row[each.key], row)))));
    const showMore = () => {
        table.limit *= 4;
        redraw();
    };
    const notes = [];
    if (found.length > rows.length) {
        notes.push(`The first ${rows.length} are shown. `, button(showMore, {id: `${id}-more`}, 'Show more'));
    } else if (found.length === 0) {
        notes.push(all.length ? 'No stream matches the filter.' : 'No client publishes or subscribes yet.');
    } else if (id === 'members' && !all.some(row => row.local && row.role === 'leader')) {
        notes.push("The leader's page shows the lag of every member.");
    }
    at(id).hidden = found.length === 0 && id !== 'streams';
    at(id).replaceChildren(
        element('h2', {}, table.title, element('span', {}, (words.length ? `${countText(found.length)} of ` : '') + countText(all.length))),
        element('table', {}, element('thead', {}, element('tr', {}, ...table.columns.map(each => headOf(id, each, redraw)))),
            element('tbody', {}, ...rows)),
        element('p', {class: 'quiet'}, ...notes));
}
