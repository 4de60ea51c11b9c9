// Asks the server once a second, and says at the top of the page what needs attention.
const TROUBLES_SHOWN = 5;
let shown = null;
let isPaused = false;
let isPointerDown = false;

const NAMES = {
    cluster: row => `cluster ${row.cluster_id}`,
    source: row => `${row.role} ${row.name}`,
    port: row => `port ${row.name}`,
    path: row => row.name,
    archive: row => `archive ${row.archive_id}`,
    stream: row => row.purpose || `stream ${row.stream_id} ${row.channel}`,
    member: row => `member ${row.member_id ?? ''}`,
    recording: row => `recording ${row.recording_id} ${row.channel}`,
    application: row => `application ${row.name}`,
};
const nameOf = row => NAMES[row.kind](row);

function toggleFilter(text) {
    at('filter').value = at('filter').value === text ? '' : text;
    drawRows();
}

function tell(text, severity) {
    if (at('state').textContent !== text) {
        at('state').textContent = text;
    }
    at('state').className = severity;
    document.title = severity === 'none' ? 'Fulmar' : `${text} – Fulmar`;
}

const verdictTone = () => shown.verdict.state === 'stopped' ? 'critical' : 'warning';

// These lines are no buttons, so that a command in them can be selected.
function verdictLines() {
    const {cause, others, headline} = shown.verdict;
    const line = (tone, head, {text}) => element('p', {class: tone}, element('b', {}, head), ' ',
        ...text.split('`').map((part, i) => i % 2 ? element('code', {}, part) : part));
    return [line(verdictTone(), headline, cause), ...others.slice(0, TROUBLES_SHOWN).map(each => line('warning', 'Also', each))];
}

// A cause stands for the service's rows and for Fulmar's own streams. If it stops the service, it explains the others too.
function isExplained(row) {
    return shown.verdict?.cause &&
        (shown.verdict.state === 'stopped' || row.purpose || ['cluster', 'member', 'source', 'path', 'links'].includes(row.kind));
}

// Rows with the same trouble share a line, so that a rare one is not pushed out of view.
function drawTroubles() {
    const hasCause = Boolean(shown.verdict?.cause);
    const troubled = rowsOf(shown).filter(row => needsAttention(row) && !isExplained(row))
        .sort((a, b) => (b.severity === 'critical') - (a.severity === 'critical'));
    const groups = new Map(troubled.map(row => [row.kind + row.matter, []]));
    troubled.forEach(row => groups.get(row.kind + row.matter).push(row));
    at('troubles').replaceChildren(...(hasCause ? verdictLines() : []));
    at('troubles').append(...[...groups.values()].slice(0, TROUBLES_SHOWN).map(([row, ...others], i) =>
        button(() => toggleFilter(others.length ? row.matter : nameOf(row)), {class: row.severity, id: `trouble-${i}`},
            element('b', {}, nameOf(row) + (others.length ? ` and ${countText(others.length)} more` : '')), row.matter)));
    const lone = shown.streams.filter(row => row.severity === 'notice' && !row.purpose).length;
    const problems = troubled.flatMap(row => row.troubles ?? [row]).filter(needsAttention).length;
    if (hasCause) {
        tell(shown.verdict.state === 'stopped' ? 'Stopped' : 'At risk', verdictTone());
    } else {
        tell(problems ? plural(problems, 'problem') : 'No problems', troubled[0]?.severity ?? 'none');
    }
    at('driver').replaceChildren(`${shown.dir} · process ${shown.pid} `,
        lone ? button(() => toggleFilter('nobody'), {id: 'lone'}, `${plural(lone, 'stream')} without a peer`) : '');
}

function drawLossy() {
    const lossy = lossyStreams().slice(0, 4).map((stream, i) =>
        button(() => toggleFilter(nameOf(stream)), {title: stream.channel, id: `lossy-${i}`}, `stream ${stream.stream_id}`));
    at('lossy').replaceChildren(lossy.length ? 'Most loss: ' : 'No stream has asked for lost data in this time.', ...lossy);
}

function keepingFocus(draw) {
    const focused = document.activeElement?.id;
    draw();
    at(focused)?.focus({preventScroll: true});
}

function drawRows() {
    const words = at('filter').value.toLowerCase().split(/\s+/).filter(Boolean);
    if (shown) {
        keepingFocus(() => Object.keys(TABLES).forEach(id => drawTable(id, shown, words, drawRows)));
    }
}

function show(overview) {
    remember(overview);
    at('main').hidden = false;
    // A click would be lost if its button were replaced before it is released.
    if (shown && (isPaused || isPointerDown)) {
        return;
    }
    shown = overview;
    at('main').className = '';
    // Drawing would also end the selection of a command that is about to be copied.
    const isSelecting = !getSelection().isCollapsed && at('troubles').contains(getSelection().anchorNode);
    keepingFocus(() => [...(isSelecting ? [] : [drawTroubles]), drawThroughput, drawLoss, drawLossy, drawDelays].forEach(draw => draw()));
    drawRows();
}

async function ask() {
    const token = sessionStorage.getItem('token');
    try {
        const answer = await fetch('api/overview',
            {headers: token ? {Authorization: `Bearer ${token}`} : {}, signal: AbortSignal.timeout(10e3)});
        at('login').hidden = answer.status !== 401;
        if (answer.status === 401) {
            return {error: token ? 'The token is wrong' : 'This page needs a token'};
        }
        return answer.ok ? {overview: await answer.json()} : {error: await answer.text()};
    } catch {
        return {error: 'The process that serves this page does not answer'};
    }
}

async function look() {
    const {overview, error} = await ask();
    setTimeout(look, 1000);
    if (overview) {
        show(overview);
    } else {
        tell(error, 'critical');
        at('main').className = 'stale';
    }
}

at('filter').oninput = drawRows;
at('pause').onclick = () => {
    isPaused = !isPaused;
    at('pause').setAttribute('aria-pressed', isPaused);
};
at('login').onsubmit = event => {
    event.preventDefault();
    sessionStorage.setItem('token', at('token').value);
};
for (const type of ['pointerdown', 'pointerup', 'pointercancel', 'contextmenu']) {
    addEventListener(type, () => isPointerDown = type === 'pointerdown');
}
look();
