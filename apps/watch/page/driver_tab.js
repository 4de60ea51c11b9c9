// Draws the rows and charts of the driver that serves the page.
const trend = title => column(title, null, '', (_, row) => sparkline(row));
const CHANNEL = column('Channel', 'channel', 'channel');
const STREAM = column('Stream', 'stream_id', 'number');
const RATE = column('Rate', 'bytes_per_s', 'number', rateText);
const POSITION = column('Position', 'position', 'number', countText);
const DELAY = column('Delay', 'delay_s', 'number', timeText);
const MATTER = column('Problem', 'matter', 'matter', (matter, row) => followsCause(row) ? pointerTo({number: 0}) : matter);
const DISK_FREE = column('Disk free', 'disk_free', 'number', sizeText);
const SNAPSHOT_AGE = column('Snapshot age', 'snapshot_age_s', 'number', timeText);
const ofSequencer = each => ({...each, isShown: rows => rows.some(row => row.index !== null)});
const ofCanaries = each => ({...each, isShown: rows => rows.some(row => row.canaries || row.canary_differences)});
const clockDifference = seconds => seconds ? (seconds < 0 ? '−' : '+') + timeText(Math.abs(seconds)) : '–';
const versions = (lowest, row) => lowest === null ? '–' : [...new Set([lowest, row.highest_version])].join(' to ') +
    (lowest !== row.highest_version && Number.isInteger(row.active_version) ? ` (${row.active_version} active)` : '');
const channelWithPurpose = (channel, row) => row.purpose ?
    element('span', {title: channel}, element('b', {}, row.purpose), ' ', /(?:endpoint|control)=([^|]*)/.exec(channel)?.[1] ?? '') : channel;
// The service's view replaces this member's rows about the service, except for those that say more than it does.
// A follower can only guess what is the matter with an application.
const addsToService = row => !shown.service?.cluster || row.canaries || row.canary_differences ||
    (row.matter && (row.kind !== 'source' || shown.clusters.some(cluster => cluster.leaders_view)));
const sourcesWith = role => overview => overview.sources.filter(row => row.role === role && addsToService(row));
// Only the leader knows the other members' clocks and lag.
const membersKnown = overview => overview.members.filter(row =>
    row.local || addsToService(row) || overview.clusters.some(cluster => cluster.leaders_view));
const isOwn = row => Boolean(row.purpose) && (!needsAttention(row) || followsCause(row));
let areOwnStreamsShown = false;

// A table shows the overview's list of the same name, unless it has a function for its rows.
const DRIVER_TABLES = {
    clusters: {title: 'Cluster', rows: overview => overview.clusters.filter(addsToService), columns: [
        column('Cluster', 'cluster_id'),
        column('Leader', 'leader', '', id => id === null ? 'none' : `member ${id}`),
        column('Failures it can bear', 'failures_bearable', 'number', left => countText(left && Math.max(left, 0))),
        ...[column('Inputs', 'inputs'), count('Index', 'index'), count('Messages/s', 'messages_per_s'),
            trend('Last minute'), count('Refused', 'refused'), count('Open gateways', 'gateways')].map(ofSequencer), MATTER]},
    members: {title: 'Members, as this driver sees them', rows: membersKnown, columns: [
        column('Member', 'member_id', '', (id, row) => `${id ?? '–'}${row.local ? ' (here)' : ''}`),
        optional(column('Cluster', 'cluster_id')),
        column('Role', 'role', '', role => role === 'leader' ? element('b', {}, role) : role),
        column('Standing', 'standing'), count('Term', 'term'), POSITION,
        column('Lag', 'backlog', 'number', (lag, row) => row.position === null ? '–' : sizeText(lag)),
        trend('Last minute'), DELAY, column('Clock', 'clock_difference_s', 'number', clockDifference), DISK_FREE, SNAPSHOT_AGE,
        MATTER]},
    programs: {title: 'Applications', rows: sourcesWith('application'), columns: [
        NAME, STATE, count('Live replicas', 'replicas'),
        optional(count('Parked', 'parked')), count('Standbys', 'standbys'),
        count('Diverged', 'diverged'), column('Version', 'lowest_version', 'number', versions), count('Messages behind', 'lag'),
        SNAPSHOT_AGE,
        ...[count('Canaries', 'canaries'), count('Compared', 'canary_outputs'), count('Differences', 'canary_differences')].map(ofCanaries),
        MATTER]},
    'known-gateways': {title: 'Gateways', rows: sourcesWith('gateway'), columns: [NAME, STATE, MATTER]},
    applications: {title: 'Replicas and gateways on this driver', columns: [
        NAME,
        column('Index', 'index', 'number', countText),
        column('Messages/s', 'messages_per_s', 'number', countText), trend('Last minute'),
        column('Behind for', 'delay_s', 'number', timeText),
        column('Per message', 'service_time_s', 'number', timeText),
        column('Waiting', 'waiting', 'number', countText), MATTER]},
    archives: {title: 'Archive', columns: [
        column('Archive', 'archive_id'), count('Clients', 'control_sessions'), count('Recordings', 'recordings'),
        count('Replays', 'replays'), count('Errors', 'errors'), DISK_FREE, MATTER]},
    topics: {title: 'Topics', columns: [
        column('Topic', 'name', 'name'), column('Size', 'bytes', 'number', sizeText), column('Span', 'span_s', 'number', timeText),
        column('Last message', 'last_message_age_s', 'number', timeText), count('Readers', 'readers'), count('Gaps', 'gaps'), MATTER]},
    recordings: {title: 'Active recordings', columns: [
        column('Recording', 'recording_id'), CHANNEL, STREAM, POSITION, RATE, trend('Last minute'),
        column('Unsynced', 'backlog', 'number', sizeText), DELAY, MATTER]},
    ports: {title: 'Ports', columns: [
        column('Port', 'name', 'name'), column('Link', 'link', '', isUp => isUp ? 'up' : 'down'),
        count('Packets received', 'received'), count('Sent', 'sent'), count('Missed', 'missed'), MATTER]},
    paths: {title: 'Network paths', columns: [column('Limit', 'name', 'name'), MATTER]},
    links: {title: 'Sealed links', columns: [
        column('Driver', 'name', 'name'), column('Role', 'role'), column('Mode', 'mode'),
        count('Links', 'links'), count('Plain packets', 'plain_packets'),
        column('Certificate expires', 'expires_at_s', '', dateText), MATTER]},
    streams: {title: 'Streams', size: 50, ifEmpty: 'No client publishes or subscribes yet.',
        isFolded: row => !areOwnStreamsShown && isOwn(row), columns: [
        column('Way', 'direction'), {...CHANNEL, show: channelWithPurpose}, STREAM,
        column('Session', 'session_id', 'number quiet', id => String(id || '–')),
        column('Clients', 'clients', 'name', names => names.join(', ')), RATE, trend('Last minute'),
        column('Backlog', 'backlog', 'number', sizeText), DELAY,
        column('NAKs/s', 'losses_per_s', 'number', count => countText(count || null)),
        column('RTT', 'round_trip_s', 'number', timeText), column('Window', 'window', 'number', size => size ? sizeText(size) : '–'),
        column('Waits for', 'waits_for', 'name', String), MATTER]},
};

const searchedIn = row => [row.kind, row.kind === 'cluster' ? row.cluster_id : '', row.archive_id, row.channel, row.stream_id,
    row.session_id, row.member_id, row.recording_id, row.name, row.role, row.state, row.purpose, row.clients, row.waits_for, row.matter];

function ownStreamsButton() {
    const own = shown.streams.filter(isOwn).length;
    const toggle = () => {
        areOwnStreamsShown = !areOwnStreamsShown;
        draw();
    };
    return own && !filterWords().length ? button(toggle, {id: 'own-streams', class: 'link', 'aria-expanded': areOwnStreamsShown},
        `${areOwnStreamsShown ? 'Hide' : 'Show'} ${countText(own)} of Fulmar's own streams`) : '';
}

function drawLossy() {
    const lossy = lossyStreams().slice(0, 4).map((stream, i) =>
        button(() => findOnDriver(nameOf(stream)), {class: 'link', title: stream.channel, id: `lossy-${i}`}, `stream ${stream.stream_id}`));
    patch(at('lossy'), lossy.length ? 'Most loss: ' : 'No stream has asked for lost data in this time.', ...lossy);
}

function drawDriver() {
    const lone = shown.streams.filter(row => row.severity === 'notice' && !row.purpose).length;
    patch(at('process'), `${shown.dir} · process ${shown.pid} `,
        lone ? button(() => findOnDriver('nobody'), {id: 'lone', class: 'link'}, `${plural(lone, 'stream')} without a peer`) : '');
    const isFollowersOnly = !shown.service && !shown.clusters.some(row => row.leaders_view);
    const notes = {streams: ownStreamsButton(),
        clusters: isFollowersOnly ? "This is a follower's own view. The member's page shows the leader's." : ''};
    for (const [id, table] of Object.entries(DRIVER_TABLES)) {
        // The server's order holds, but streams that merely lack a peer go to the end.
        const rows = [...table.rows?.(shown) ?? shown[id]].sort((a, b) => (a.severity === 'notice') - (b.severity === 'notice'));
        drawTable(id, {...table, searched: searchedIn, rowKey: keyOf}, rows, notes[id] ?? '');
    }
    [drawThroughput, drawLoss, drawLossy, drawDelays].forEach(drawPart => drawPart());
}
