// Draws the tabs Service and Gateways from the service's view.
const PROBLEM = column('Problem', 'pointer', 'matter', (_, row) => row.problem ? pointerTo(row.problem) : '');
const PLACEMENT = optional(column('Placement', 'placement', 'placement', (text, row) =>
    element('span', {title: row.remedy ?? ''}, plainText(text))));
const address = (title, key) => column(title, key, 'address');
const nanos = (title, key) => column(title, key, 'number', nanosText);
const emphasizing = word => text => text === word ? element('b', {class: 'badge out'}, text) : plainText(text);
const daysLeft = orDash(seconds =>
    seconds * 1000 < shown.time_ms ? 'expired' : plural(Math.floor((seconds - shown.time_ms / 1000) / 86400), 'day'));

const LINKS = {off: 'plain', accept: 'round accept', send: 'round send', require: 'sealed'};
const membersOf = service => placed('member', service.members, row => row.id).map(row => ({...row, links: LINKS[row.links] ?? row.links}));
const applicationsOf = service => service.applications.map(row => ({...row, ...row.latency?.total}));

const SERVICE_TABLES = {
    'service-members': {title: 'Members', rowKey: row => row.id, rows: membersOf, columns: [
        column('Member', 'id', 'address', id => `${id}${id === shown.service.view?.asked ? ' (here)' : ''}`),
        {...STATE, show: emphasizing('leader')}, address('For clients', 'address'), optional(address('For members', 'member_address')),
        optional(column('Zone', 'zone')), optional(column('Ports', 'ports', '', listText)), optional(column('Release', 'release')),
        optional(column('Links', 'links')), PLACEMENT, column('Behind', 'bytes_behind', 'number', sizeText), PROBLEM]},
    'service-applications': {title: 'Applications', rows: applicationsOf, columns: [
        NAME, STATE, count('Version', 'version'), count('Live replicas', 'live'), count('Standbys', 'standbys'),
        optional(count('Parked', 'parked')), optional(count('Diverged', 'diverged')), count('Messages behind', 'messages_behind'),
        nanos('Snapshot age', 'snapshot_age_ns'), optional(nanos('Recovery', 'recovery_ns')),
        optional(nanos('p50', 'p50_ns')), optional(nanos('p99', 'p99_ns')), PROBLEM]},
    replicas: {title: 'Replicas', rowKey: row => `${row.application}/${row.name}`, rows: replicasOf, columns: [
        column('Application', 'application', 'name'), {...NAME, title: 'Replica'},
        column('Role', 'role', '', (role, row) => plainText(role) + (row.eager ? ', eager' : '')), STATE, PLACEMENT,
        count('Version', 'version'), count('Messages behind', 'messages_behind')]},
    zones: {title: 'Zones', rows: service => service.zones, columns: [
        NAME, column('Members', 'members', '', listText), column('Voters', 'voters', '', listText),
        count('Messages behind', 'indexes_behind'), column('Behind for', 'seconds_behind', 'number', timeText),
        nanos('Round trip', 'round_trip_ns'),
        column('Ready', 'ready', '', (isReady, row) => isReady ? 'yes' : row.problem || !row.lack ? 'no' : `no, because ${row.lack}`),
        PROBLEM]},
    backups: {title: 'Backups', rows: service => service.backups, ifEmpty: 'No backup has reported to the leader.', columns: [
        NAME, column('Behind', 'bytes_behind', 'number', sizeText), nanos('Report age', 'report_age_ns'), PROBLEM]},
    certificates: {title: 'Certificates', rowKey: row => row.member, rows: service => service.certificates, columns: [
        column('Member', 'member'), NAME, column('Expires', 'expires_at_s', 'address', dateText),
        column('Left', null, 'number', (_, row) => daysLeft(row.expires_at_s)), PROBLEM]},
};

const GATEWAYS = {title: 'Gateways', size: 50, ifEmpty: 'No gateway is known.', columns: [
    NAME, STATE, column('Inputs', 'inputs'), column('Recipient', 'recipient', 'name'), PLACEMENT, count('Messages', 'messages'),
    count('Last index', 'last_index'), PROBLEM]};

function placementText({bypasses_kernel, dpdk, cpu, shares_core, spins, throttled}) {
    return [bypasses_kernel ? 'kernel bypass' : dpdk ? 'DPDK through the kernel' : 'kernel sockets',
        cpu === null ? 'not pinned' : `${shares_core ? 'shared ' : ''}cpu ${cpu}`,
        ...(throttled ? ['paused by a CPU quota'] : spins ? ['spinning'] : [])].join(', ');
}

function placed(kind, rows, partyOf) {
    const parties = new Map(shown.service.parties?.filter(party => party.kind === kind).map(party => [party.name, party]));
    return (rows ?? []).map(row => {
        const party = parties.get(String(partyOf(row)));
        return party ? {...row, placement: placementText(party), remedy: party.remedy} : row;
    });
}

function replicasOf(service) {
    const rows = service.applications.flatMap(({name, replicas}) => (replicas ?? []).map(row => ({...row, application: name})));
    const isListed = gone => rows.some(row => row.application === gone.application && row.name === gone.name);
    const gone = (service.zones ?? []).flatMap(zone => zone.gone_replicas ?? []).filter(each => !isListed(each));
    rows.push(...gone.map(each => ({...each, state: 'gone'})));
    return placed('replica', rows, row => `${row.application}/${row.name}`);
}

// The pointer's text lets the table sort and filter by it.
const withPointers = rows => (rows ?? []).map(row => ({...row, pointer: row.problem && pointerText(row.problem)}));

function figuresOf(cluster) {
    const figure = (title, value, ...more) => element('div', {}, element('dt', {}, title), element('dd', {}, value, ...more));
    const bearable = cluster.failures_bearable;
    return [
        figure('Leader', cluster.leader === null ? 'none' : `member ${cluster.leader}`, quiet(`term ${plainText(cluster.term)}`)),
        figure('Failures it can bear', countText(bearable && Math.max(bearable, 0))),
        ...(hasSequencer() ? [
            figure('Inputs', plainText(cluster.inputs), cluster.problem ? pointerTo(cluster.problem) : ''),
            figure('Messages/s', countText(cluster.leader === null ? null : cluster.messages_per_s),
                trendLine(samples.map(sample => sample.messages).slice(-TREND_LENGTH))),
            figure('Index', countText(cluster.index)),
            figure('Open gateways', countText(cluster.leader === null ? null : cluster.gateways)),
        ] : [figure('Committed log', sizeText(cluster.commit), cluster.problem ? pointerTo(cluster.problem) : '')])];
}

function drawService() {
    const {service} = shown;
    patch(at('figures'), ...(service.cluster ? figuresOf(service.cluster) : []));
    Object.entries(SERVICE_TABLES).forEach(([id, table]) => drawTable(id, table, withPointers(table.rows(service))));
    // Only the leader hears from backups.
    at('backups').hidden ||= !service.backups?.length && !service.view?.is_leaders;
    patch(at('service-notes'), ...(service.notes ?? []).map(note => element('p', {}, bold('Note'), ' ', ...withCommands(note.text))),
        service.cluster ? '' : element('p', {}, 'The member has not described the service. The tab This driver shows what its files say.'));
}

function drawGateways() {
    const rows = withPointers(placed('gateway', shown.service.gateways, row => row.name));
    const isAnyGone = rows.some(row => row.state === 'gone');
    drawTable('service-gateways', GATEWAYS, rows, isAnyGone ? 'Of the gateways that are gone, the 100 that wrote last are listed.' : '');
}
