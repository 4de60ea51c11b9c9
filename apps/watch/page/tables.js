// Draws the tables. The service comes first, and the streams last.
const column = (title, key, style, show = String) => ({title, key, style, show});
const trend = title => column(title, null, '', (_, row) => sparkline(row));
const CHANNEL = column('Channel', 'channel', 'channel');
const STREAM = column('Stream', 'stream_id', 'number');
const RATE = column('Rate', 'bytes_per_s', 'number', rateText);
const POSITION = column('Position', 'position', 'number', countText);
const DELAY = column('Delay', 'delay_s', 'number', timeText);
const MATTER = column('Problem', null, 'matter', (_, row) => row.matter);
const DISK_FREE = column('Disk free', 'disk_free', 'number', bytes => bytes === null ? '–' : sizeText(bytes));
const SNAPSHOT_AGE = column('Snapshot age', 'snapshot_age_s', 'number', timeText);
const STATE = column('State', 'state', '');
const count = (title, key) => column(title, key, 'number', countText);
const ofSequencer = each => ({...each, isShown: rows => rows.some(row => row.index !== null)});
const ofCanaries = each => ({...each, isShown: rows => rows.some(row => row.canaries || row.canary_differences)});
const clockDifference = seconds => seconds ? (seconds < 0 ? '−' : '+') + timeText(Math.abs(seconds)) : '–';
const versions = (lowest, row) => lowest === null ? '–' : [...new Set([lowest, row.highest_version])].join(' to ') +
    (lowest !== row.highest_version && Number.isInteger(row.active_version) ? ` (${row.active_version} active)` : '');
const channelWithPurpose = (channel, row) => row.purpose ?
    element('span', {title: channel}, element('b', {}, row.purpose), ' ', /(?:endpoint|control)=([^|]*)/.exec(channel)?.[1] ?? '') : channel;
const sourcesWith = role => overview => overview.sources.filter(row => row.role === role);

// A table shows the overview's list of the same name, unless it has a function for its rows.
const TABLES = {
    clusters: {title: 'Cluster', limit: 10, columns: [
        column('Cluster', 'cluster_id', ''),
        column('Leader', 'leader', '', id => id === null ? 'none' : `member ${id}`),
        column('Failures it can bear', 'failures_bearable', 'number', left => countText(left && Math.max(left, 0))),
        ...[column('Inputs', 'inputs', '', state => state || '–'), count('Index', 'index'), count('Messages/s', 'messages_per_s'),
            trend('Last minute'), count('Refused', 'refused'), count('Open gateways', 'gateways')].map(ofSequencer), MATTER]},
    members: {title: 'Members', limit: 20, columns: [
        column('Member', 'member_id', '', (id, row) => `${id ?? '–'}${row.local ? ' (here)' : ''}`),
        column('Cluster', 'cluster_id', ''),
        column('Role', 'role', '', role => role === 'leader' ? element('b', {}, role) : role),
        column('Standing', 'standing', '', standing => standing || '–'), count('Term', 'term'), POSITION,
        column('Lag', 'backlog', 'number', (lag, row) => row.position === null ? '–' : sizeText(lag)),
        trend('Last minute'), DELAY, column('Clock', 'clock_difference_s', 'number', clockDifference), DISK_FREE, SNAPSHOT_AGE,
        MATTER]},
    programs: {title: 'Applications', rows: sourcesWith('application'), limit: 20, columns: [
        column('Name', 'name', 'name'), STATE, count('Live replicas', 'replicas'),
        {...count('Parked', 'parked'), isShown: rows => rows.some(row => row.parked)}, count('Standbys', 'standbys'),
        count('Diverged', 'diverged'), column('Version', 'lowest_version', 'number', versions), count('Messages behind', 'lag'),
        SNAPSHOT_AGE,
        ...[count('Canaries', 'canaries'), count('Compared', 'canary_outputs'), count('Differences', 'canary_differences')].map(ofCanaries),
        MATTER]},
    gateways: {title: 'Gateways', rows: sourcesWith('gateway'), limit: 5, columns: [column('Name', 'name', 'name'), STATE, MATTER]},
    applications: {title: 'Replicas and gateways on this driver', limit: 10, columns: [
        column('Name', 'name', 'name'),
        column('Index', 'index', 'number', countText),
        column('Messages/s', 'messages_per_s', 'number', countText), trend('Last minute'),
        column('Behind for', 'delay_s', 'number', timeText),
        column('Per message', 'service_time_s', 'number', timeText),
        column('Waiting', 'waiting', 'number', countText), MATTER]},
    archives: {title: 'Archive', limit: 10, columns: [
        column('Archive', 'archive_id', ''), count('Clients', 'control_sessions'), count('Recordings', 'recordings'),
        count('Replays', 'replays'), count('Errors', 'errors'), DISK_FREE, MATTER]},
    recordings: {title: 'Active recordings', limit: 10, columns: [
        column('Recording', 'recording_id', ''), CHANNEL, STREAM, POSITION, RATE, trend('Last minute'),
        column('Unsynced', 'backlog', 'number', sizeText), DELAY, MATTER]},
    ports: {title: 'Ports', limit: 10, columns: [
        column('Port', 'name', 'name'), column('Link', 'link', '', isUp => isUp ? 'up' : 'down'),
        count('Packets received', 'received'), count('Sent', 'sent'), count('Missed', 'missed'), MATTER]},
    paths: {title: 'Network paths', limit: 10, columns: [column('Limit', 'name', 'name'), MATTER]},
    links: {title: 'Sealed links', limit: 1, columns: [
        column('Driver', 'name', 'name'), column('Role', 'role', '', role => role || '–'), column('Mode', 'mode', ''),
        count('Links', 'links'), count('Plain packets', 'plain_packets'),
        column('Certificate expires', 'expires_at_s', '', time => new Date(time ? time * 1000 : NaN).toJSON()?.split('T')[0] ?? '–'), MATTER]},
    streams: {title: 'Streams', limit: 50, columns: [
        column('Way', 'direction', ''), {...CHANNEL, show: channelWithPurpose}, STREAM,
        column('Session', 'session_id', 'number quiet', id => String(id || '–')),
        column('Clients', 'clients', 'name', names => names.join(', ')), RATE, trend('Last minute'),
        column('Backlog', 'backlog', 'number', sizeText), DELAY,
        column('NAKs/s', 'losses_per_s', 'number', count => countText(count || null)),
        column('RTT', 'round_trip_s', 'number', timeText), column('Window', 'window', 'number', size => size ? sizeText(size) : '–'),
        column('Waits for', 'waits_for', 'name'), MATTER]},
};

const needsAttention = row => row.severity === 'warning' || row.severity === 'critical';
const isFoldable = row => Boolean(row.purpose) && !needsAttention(row);
let areOwnStreamsShown = false;

// Every word of the filter has to match. A number matches whole numbers only, so that 7 does not find stream 17.
function matches(row, words) {
    const text = [row.kind, row.kind === 'cluster' ? row.cluster_id : '', row.archive_id, row.channel, row.stream_id, row.session_id,
        row.member_id, row.recording_id, row.name, row.role, row.state, row.purpose, row.clients, row.waits_for, row.matter].join(' ').toLowerCase();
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

function foldingNote(all, redraw) {
    const toggle = () => {
        areOwnStreamsShown = !areOwnStreamsShown;
        redraw();
    };
    return [button(toggle, {id: 'own-streams', 'aria-expanded': areOwnStreamsShown},
        `${areOwnStreamsShown ? 'Hide' : 'Show'} ${countText(all.filter(isFoldable).length)} of Fulmar's own streams`)];
}

function drawTable(id, overview, words, redraw) {
    const table = TABLES[id];
    const all = table.rows?.(overview) ?? overview[id];
    const columns = table.columns.filter(each => each.isShown?.(all) ?? true);
    const found = sorted(all.filter(row => words.length ? matches(row, words) : areOwnStreamsShown || !isFoldable(row)), table.sortedBy);
    const rows = found.slice(0, table.limit).map(row => element('tr', {class: row.severity},
        ...columns.map(each => element('td', {class: each.style}, each.show(row[each.key], row)))));
    const showMore = () => {
        table.limit *= 4;
        redraw();
    };
    const notes = [];
    if (found.length > rows.length) {
        notes.push(`The first ${rows.length} are shown. `, button(showMore, {id: `${id}-more`}, 'Show more'));
    } else if (all.length === 0 || (found.length === 0 && words.length)) {
        notes.push(all.length ? 'No stream matches the filter.' : 'No client publishes or subscribes yet.');
    } else if (id === 'clusters' && !all.some(row => row.leaders_view)) {
        notes.push("This is a follower's view. The leader's page shows more about members, applications and gateways.");
    }
    if (!words.length && all.some(isFoldable)) {
        notes.push(...foldingNote(all, redraw));
    }
    at(id).hidden = found.length === 0 && id !== 'streams';
    at(id).replaceChildren(
        element('h2', {}, table.title, element('span', {}, (words.length ? `${countText(found.length)} of ` : '') + countText(all.length))),
        found.length ? element('table', {}, element('thead', {}, element('tr', {}, ...columns.map(each => headOf(id, each, redraw)))),
            element('tbody', {}, ...rows)) : '',
        element('p', {class: 'quiet'}, ...notes));
}
