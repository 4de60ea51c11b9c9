// Finds messages of the order, and draws each request beside its answers.
const FOLDED_AFTER = {characters: 240, lines: 8, answers: 3};
// `pages` has the `before` of each older page that the reader has turned to. `unfolded` has the requests that show all answers.
const search = {query: {}, pages: [], asked: 0, isWaiting: false, answer: null, error: null, pid: null, unfolded: new Set()};

// Times and 64-bit fields would lose their last digits as numbers.
const exactly = (_, value, context) =>
    typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source) ? BigInt(context.source) : value;
const isSearching = () => Object.keys(search.query).length > 0 || search.pages.length > 0;
const isReadingMessage = () => isInUse(at('message-list'));

async function askForMessages(isRefresh) {
    const number = ++search.asked;
    const query = new URLSearchParams({...search.query, ...(search.pages.length && {before: search.pages.at(-1)})});
    search.isWaiting = true;
    const {answer, error} = await ask(`messages?${query}`, exactly);
    if (number !== search.asked) {
        return;
    }
    search.isWaiting = false;
    if (!isRefresh || !isReadingMessage()) {
        Object.assign(search, {answer: answer ?? (isRefresh ? search.answer : null), error});
        draw();
    }
}

function refreshMessages() {
    if (search.pid !== shown.pid) {
        // Another process may have another order, as after `fulmar dev --fresh`.
        Object.assign(search, {pid: shown.pid, answer: null, unfolded: new Set()});
        findMessages(search.query);
    } else if (!search.isWaiting && !isSearching() && !isReadingMessage()) {
        askForMessages(true);
    }
}

function findMessages(query, pages = []) {
    Object.assign(search, {query, pages});
    askForMessages(false);
}

function findIndex(index) {
    [...at('search').elements].filter(input => input.name).forEach(input => input.value = input.name === 'index' ? index : '');
    at('find').focus();
    findMessages({index});
}

// This is the form in which `fulmar sequencer log` prints and takes times.
function utcText(timeNs) {
    const nanosOfSecond = String(BigInt(timeNs) % 1000000000n).padStart(9, '0');
    return `${new Date(Number(BigInt(timeNs) / 1000000n)).toISOString().slice(0, 19)}.${nanosOfSecond}Z`;
}

const hasFields = value => value !== null && typeof value === 'object';
const fieldsOf = value => !hasFields(value) ? String(value) : Array.isArray(value) && !value.some(hasFields) ? `[${value.join(', ')}]` :
    element('dl', {}, ...Object.entries(value).flatMap(([name, field]) => [element('dt', {}, name), element('dd', {}, fieldsOf(field))]));
const inOneLine = value => hasFields(value) ? Object.entries(value).map(([name, field]) => `${name}: ${inOneLine(field)}`).join(', ') :
    String(value);

// Each line has eight bytes in groups of two, and then their printable characters.
function hexLines(hex) {
    const characterOf = byte => byte >= '20' && byte < '7f' ? String.fromCharCode(parseInt(byte, 16)) : '.';
    return (hex.match(/.{1,16}/g) ?? [])
        .map(line => `${line.match(/.{1,4}/g).join(' ').padEnd(19)}  ${line.replace(/../g, characterOf)}`).join('\n');
}

function contentOf({content: given, format}) {
    const content = format === 'hex' ? hexLines(given) : given;
    const whole = element('div', {class: `content ${format}`}, fieldsOf(content ?? ''));
    const lines = hasFields(content) ? whole.querySelectorAll('dt').length : whole.textContent.split('\n').length;
    return whole.textContent.length <= FOLDED_AFTER.characters && lines <= FOLDED_AFTER.lines ? whole :
        element('details', {}, element('summary', {class: 'content'}, `${inOneLine(content).slice(0, 80).replace(/\s+/g, ' ')}…`), whole);
}

function messageOf(message, request) {
    const {index, time_ns, from, to, cause, length, format, is_cut} = message;
    const link = target => button(() => findIndex(target), {class: 'link', 'aria-label': `Find message ${target}`}, `#${target}`);
    const gap = request && Number(BigInt(time_ns) - BigInt(request.time_ns));
    return element('div', {class: 'message', 'data-key': index},
        element('p', {}, link(index), element('span', {}, element('bdi', {}, plainText(from)), ' → ',
            to === null ? quiet('everybody') : element('bdi', {}, to)),
        request ? element('b', {class: 'badge out'}, `after ${nanosText(gap)}`) : quiet(utcText(time_ns)),
        !request && cause ? quiet('answers ', link(cause)) : '',
        quiet(`${sizeText(length)}, ${format}${is_cut ? ', cut short' : ''}`)),
        contentOf(message));
}

const answersOf = request => (request.answers ?? []).flatMap(answer => [[answer, request], ...answersOf(answer)]);

// Folded answers get no elements, because a request may have thousands.
function answerList(request) {
    const all = answersOf(request);
    const rows = (from, to) => all.slice(from, to).map(pair => messageOf(...pair));
    if (all.length <= FOLDED_AFTER.answers) {
        return all.length ? rows() : [quiet('no answer')];
    }
    const isUnfolded = search.unfolded.has(request.index);
    const toggle = () => {
        search.unfolded[isUnfolded ? 'delete' : 'add'](request.index);
        draw();
    };
    const title = `${isUnfolded ? 'Hide' : 'Show'} ${plural(all.length - FOLDED_AFTER.answers, 'more answer')}`;
    return [...rows(0, FOLDED_AFTER.answers), button(toggle, {'aria-expanded': isUnfolded}, title),
        ...(isUnfolded ? rows(FOLDED_AFTER.answers) : [])];
}

function drawMessages() {
    const {query, pages, answer, error} = search;
    const older = answer?.older ?? null;
    const state = isSearching() ? 'The list is not refreshed while you search or page.' :
        isReadingMessage() ? 'The list is not refreshed while it has the focus or a selection.' : 'The newest come first.';
    const {first, last} = answer?.searched ?? {};
    const searched = last ? ` Indexes ${countText(first)} to ${countText(last)} were read.` : '';
    const lack = isSearching() ? 'No message matches.' : 'There is no message yet.';
    patch(at('message-heading'), element('h2', {}, 'Messages', element('span', {}, state + searched)),
        element('div', {class: 'pager'},
            pageButton('newer', 'Newer', pages.length > 0, () => findMessages(query, pages.slice(0, -1))),
            pageButton('older', 'Older', older !== null, () => findMessages(query, [...pages, older]))));
    patch(at('message-note'), error ? element('p', {class: 'critical'}, bold('Error'), ' ', error) : '',
        answer?.note ? element('p', {class: 'notice'}, bold('Note'), ' ', answer.note) : '',
        answer?.messages.length === 0 ? element('p', {class: 'notice'}, lack) : '');
    patch(at('message-list'), ...(answer?.messages ?? []).map(message => element('li', {'data-key': message.index}, messageOf(message),
        element('div', {class: 'answers'}, ...answerList(message)))));
}

at('search').onsubmit = event => {
    event.preventDefault();
    findMessages(Object.fromEntries([...new FormData(at('search'))].map(([name, text]) => [name, text.trim()]).filter(([, text]) => text)));
};
at('search').onreset = () => findMessages({});
