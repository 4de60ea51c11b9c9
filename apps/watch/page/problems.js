// Says at the top of the page whose view this is and what needs attention, and lets rows point there.
const TROUBLES_SHOWN = 5;
const VIEW_OLD_AFTER_S = 3;

const NAMES = {
    cluster: row => `cluster ${row.cluster_id}`,
    source: row => `${row.role} ${row.name}`,
    port: row => `port ${row.name}`,
    path: row => row.name,
    links: row => row.name,
    archive: row => `archive ${row.archive_id}`,
    topic: row => `topic ${row.name}`,
    stream: row => row.purpose || `stream ${row.stream_id} ${row.channel}`,
    member: row => `member ${row.member_id ?? ''}`,
    recording: row => `recording ${row.recording_id} ${row.channel}`,
    application: row => `application ${row.name}`,
};
const nameOf = row => NAMES[row.kind](row);

const isOld = service => service?.view?.age_s > VIEW_OLD_AFTER_S;
// The driver's files can have a cause that the service's view does not have yet.
const verdictShown = () => shown.service?.verdict?.cause ? shown.service.verdict : shown.verdict;
const verdictTone = () => verdictShown()?.state === 'stopped' ? 'critical' : 'warning';
const followsCause = row => Boolean(row.follows_cause && verdictShown()?.cause);
const needsAttention = row => row.severity === 'warning' || row.severity === 'critical';

// Only the row that has a problem is marked, and not those that suffer from it.
function toneOf(row) {
    if (row.problem) {
        return row.problem.is_consequence ? 'follows' : row.problem.number === 0 ? verdictTone() : 'warning';
    }
    return followsCause(row) ? 'follows' : row.severity ?? 'none';
}

const pointerText = ({number, is_consequence}) =>
    `${is_consequence ? 'Follows from' : 'See'} ${number === 0 ? 'the cause' : `problem ${number}`}`;

function pointerTo(problem) {
    const id = `problem-${problem.number}`;
    return Object.assign(element('a', {href: `#${id}`}, pointerText(problem)), {onclick: event => {
        event.preventDefault();
        at(id)?.closest('details')?.setAttribute('open', '');
        at(id)?.focus();
    }});
}

const withCommands = text => text.split('`').map((part, i) => i % 2 ? element('code', {}, part) : part);

// These lines are no buttons, so that a command in them can be selected.
function verdictLines() {
    const {cause, others, headline} = verdictShown();
    const lines = [cause, ...others].map(({text}, number) =>
        element('p', {id: `problem-${number}`, class: number ? 'warning' : verdictTone(), tabindex: -1},
            bold(number ? `Problem ${number}` : headline), ' ', ...withCommands(text)));
    const rest = lines.splice(1 + TROUBLES_SHOWN);
    return [...lines, rest.length ? element('details', {}, element('summary', {}, plural(rest.length, 'more problem')), ...rest) : ''];
}

// A cause stands for the service's rows and for Fulmar's own streams. If it stops the service, it explains the others too.
function isExplained(row) {
    const verdict = verdictShown();
    if (row.kind === 'source' && shown.service?.cluster) {
        return true;  // The service's view knows more.
    }
    return verdict?.cause && (row.follows_cause || verdict.state === 'stopped' || row.purpose ||
        ['cluster', 'member', 'source', 'path', 'links'].includes(row.kind));
}

// Rows with the same trouble share a line, so that a rare one is not pushed out of view.
function driverLines(troubled) {
    const groups = new Map(troubled.map(row => [row.kind + row.matter, []]));
    troubled.forEach(row => groups.get(row.kind + row.matter).push(row));
    return [...groups.values()].slice(0, TROUBLES_SHOWN).map(([row, ...others], i) =>
        button(() => findOnDriver(others.length ? row.matter : nameOf(row)), {class: row.severity, id: `trouble-${i}`},
            bold(nameOf(row) + (others.length ? ` and ${countText(others.length)} more` : '')), row.matter));
}

function tell(text, severity) {
    patch(at('state'), text);
    at('state').className = severity;
    document.title = [severity !== 'none' && text, shown?.service?.cluster?.name, 'Fulmar'].filter(Boolean).join(' – ');
}

function drawProblems() {
    const hasCause = Boolean(verdictShown()?.cause);
    const view = shown.service?.view;
    const troubled = rowsOf(shown).filter(row => needsAttention(row) && !isExplained(row))
        .sort((a, b) => (b.severity === 'critical') - (a.severity === 'critical'));
    patch(at('troubles'),
        view?.note ? element('p', {id: 'view-note', class: 'notice'},
            bold(view.is_leaders ? 'Note' : "Not the leader's view"), ' ', ...withCommands(view.note)) : '',
        ...(hasCause ? verdictLines() : []), ...driverLines(troubled));
    const problems = troubled.flatMap(row => row.troubles ?? [row]).filter(needsAttention).length;
    if (failure) {
        tell(failure, 'critical');
    } else if (hasCause) {
        tell(verdictShown().state === 'stopped' ? 'Stopped' : 'At risk', verdictTone());
    } else {
        tell(problems ? plural(problems, 'problem') : 'No problems', troubled[0]?.severity ?? 'none');
    }
}

function viewWords() {
    const view = shown.service?.view;
    if (failure || isPaused) {
        return [bold(failure ? 'Old view' : 'Paused'), ` of ${clockText(shown.time_ms)}`];
    }
    if (!view) {
        return [];
    }
    const whose = !Number.isInteger(view.of) ? "This driver's view" :
        view.is_leaders ? `View of leader ${view.of}` : `Own view of member ${view.of}`;
    const through = view.is_leaders && Number.isInteger(view.asked) && view.asked !== view.of ? `, through member ${view.asked}` : '';
    const age = view.age_s >= 60 ? timeText(view.age_s) : `${(view.age_s ?? 0).toFixed(1)} s`;
    return [isOld(shown.service) ? element('b', {class: 'badge warning'}, 'Old view') : '', ` ${whose}${through} · ${age} old`];
}

function drawHeader() {
    patch(at('cluster-name'), shown.service?.cluster?.name ?? '');
    patch(at('view'), ...viewWords());
    drawProblems();
}
