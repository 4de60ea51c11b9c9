// Draws a table that sorts, filters and pages. The tabs say which columns and rows it has.
const COLLATOR = new Intl.Collator('en', {numeric: true});
const column = (title, key, style = '', show = plainText) => ({title, key, style, show});
const count = (title, key) => column(title, key, 'number', countText);
// An optional column is left out while no row has a value for it.
const optional = each => ({...each, isShown: rows => rows.some(row => row[each.key]?.length ?? row[each.key])});
const NAME = column('Name', 'name', 'name');
const STATE = column('State', 'state');

// The reader's choices for each table, by the id of its section.
const choices = new Map();
const filterWords = () => at('filter').value.toLowerCase().split(/\s+/).filter(Boolean);
const turnToFirstPages = () => choices.forEach(choice => choice.page = 0);

// Every word of the filter has to match. A number matches whole numbers only, so that 7 does not find stream 17.
function matches(values, words) {
    const text = values.join(' ').toLowerCase();
    return words.every(word => /^\d+$/.test(word) ? text.split(/[^\d.]+/).includes(word) : text.includes(word));
}

// Values that are not known come last in both directions.
function sorted(rows, {key, direction}) {
    const isUnknown = value => value === null || value === undefined || value === '';
    const compare = (a, b) => isUnknown(a) || isUnknown(b) ? isUnknown(a) - isUnknown(b) :
        direction * (typeof a === 'number' ? a - b : COLLATOR.compare(a, b));
    return key ? [...rows].sort((a, b) => compare(a[key], b[key])) : rows;
}

// The first click puts the largest number or the first name on top, the second reverses that, and the third ends the sorting.
function sortButton(id, each, choice) {
    const first = each.style.includes('number') ? -1 : 1;
    return button(() => {
        const isChosen = choice.key === each.key;
        Object.assign(choice,
            {page: 0, key: isChosen && choice.direction !== first ? null : each.key, direction: isChosen ? -first : first});
        draw();
    }, {id: `${id}-by-${each.key}`}, each.title);
}

// Without a choice the table cannot be sorted.
function tableOf(id, columns, rows, {choice, rowKey = row => row.name} = {}) {
    const head = each => element('th', {scope: 'col', class: each.style,
        ...(each.key && choice?.key === each.key && {'aria-sort': choice.direction > 0 ? 'ascending' : 'descending'})},
    each.key && choice ? sortButton(id, each, choice) : each.title);
    const line = row => element('tr', {class: toneOf(row), 'data-key': rowKey(row)},
        ...columns.map(each => element('td', {class: each.style}, each.show(row[each.key], row))));
    return element('div', {class: 'scrolls'},
        element('table', {}, element('thead', {}, element('tr', {}, ...columns.map(head))), element('tbody', {}, ...rows.map(line))));
}

// A button with the attribute `disabled` would lose the focus on the last page.
const pageButton = (id, text, isPossible, turn) => button(() => isPossible && turn(), {id, 'aria-disabled': !isPossible}, text);

function pagerOf(id, choice, size, total) {
    const turn = step => () => {
        choice.page += step;
        draw();
    };
    const end = Math.min((choice.page + 1) * size, total);
    return element('div', {class: 'pager'},
        element('span', {role: 'status'}, `${countText(choice.page * size + 1)} to ${countText(end)} of ${countText(total)}`),
        pageButton(`${id}-previous`, 'Previous', choice.page > 0, turn(-1)), pageButton(`${id}-next`, 'Next', end < total, turn(1)));
}

// A table has a title, columns and a page's size. `searched` returns a row's values for the filter. A table without rows is hidden,
// unless it has a sentence `ifEmpty`. Rows for which `isFolded` holds show only under a filter.
function drawTable(id, table, all, ...notes) {
    const {title, size = 20, ifEmpty, isFolded = () => false, rowKey} = table;
    const choice = choices.get(id) ?? choices.set(id, {page: 0}).get(id);
    const words = filterWords();
    const columns = table.columns.filter(each => each.isShown?.(all) ?? true);
    const searched = table.searched ?? (row => columns.filter(each => !each.style.includes('number')).map(each => row[each.key]));
    const found = sorted(all.filter(row => words.length ? matches(searched(row), words) : !isFolded(row)), choice);
    choice.page = Math.max(0, Math.min(choice.page, Math.ceil(found.length / size) - 1));
    const lack = all.length === 0 ? ifEmpty ?? '' : found.length === 0 && words.length ? 'No row matches the filter.' : '';
    at(id).hidden = found.length === 0 && !ifEmpty;
    patch(at(id),
        element('div', {class: 'heading'},
            element('h2', {}, title, element('span', {}, (words.length ? `${countText(found.length)} of ` : '') + countText(all.length))),
            found.length > size ? pagerOf(id, choice, size, found.length) : ''),
        found.length ? tableOf(id, columns, found.slice(choice.page * size, (choice.page + 1) * size), {choice, rowKey}) : '',
        lack || notes.some(Boolean) ? element('p', {class: 'quiet'}, lack, ...notes) : '');
}
