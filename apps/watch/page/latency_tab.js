// Draws each application's latency: the percentiles of one part over time, and a table of all parts.
const PARTS = {total: 'Total', request_commit: 'Request commit', handling: 'Handling', answer_commit: 'Answer commit'};
const PERCENTILES = {p999_ns: 'p99.9', p99_ns: 'p99', p90_ns: 'p90', p50_ns: 'p50'};
const LATENCY_PLOT = {left: 52, right: 98, top: 12, bottom: 190};
const LABEL_HEIGHT = 13;
const PART_COLUMNS = [column('Part', 'name', 'address'),
    ...Object.entries(PERCENTILES).reverse().map(([key, title]) => nanos(title, key)), count('Samples', 'samples')];

// Returns an axis of whole powers of ten, and the function that places a time on it.
function logarithmicAxis(values) {
    const exponent = value => Math.log10(Math.max(value, 1));
    const low = Math.floor(exponent(Math.min(...values)));
    const high = Math.floor(exponent(Math.max(...values))) + 1;
    const y = value => LATENCY_PLOT.bottom - (exponent(value) - low) / (high - low) * (LATENCY_PLOT.bottom - LATENCY_PLOT.top);
    const powers = Array.from({length: high - low + 1}, (_, i) => 10 ** (low + i));
    return {y, axis: right => powers.flatMap(value =>
        [gridLine(y(value), LATENCY_PLOT, right), axisLabel(nanosText(value), y(value), LATENCY_PLOT)])};
}

// Each label stands at the end of its line, or under the label before it if the two would overlap.
function lineLabels(newest, x, y) {
    let last = 0;
    return Object.entries(PERCENTILES).map(([key, title], i, all) => {
        last = Math.min(Math.max(y(newest[key]) + 4, last + LABEL_HEIGHT), LATENCY_PLOT.bottom - (all.length - 1 - i) * LABEL_HEIGHT);
        return shape('text', {class: `label ${key}`, x: x + 7, y: last}, `${title} ${nanosText(newest[key])}`);
    });
}

const hasNewLeader = (sample, i, series) => Number.isInteger(series[i - 1]?.leader) && sample.leader !== series[i - 1].leader;

// A new leader starts without samples.
const leaderMarks = x => samples.filter(hasNewLeader).flatMap(({time, leader}) => [
    shape('line', {class: 'mark', x1: x(time), x2: x(time), y1: LATENCY_PLOT.top, y2: LATENCY_PLOT.bottom}),
    shape('text', {class: 'mark', x: x(time), y: LATENCY_PLOT.top - 3, 'text-anchor': 'middle'}, `new leader ${leader}`)]);

function drawPercentiles(id, name, part) {
    const series = latencySamples();
    const partIn = sample => sample?.latencies.get(name)?.[part];
    const known = series.map(partIn).filter(Boolean);
    if (known.length === 0) {
        patch(at(id), shape('text', {x: '50%', y: '50%', 'text-anchor': 'middle'}, 'This part has no samples.'));
        return;
    }
    const {y, axis} = logarithmicAxis(known.flatMap(each => [each.p50_ns, each.p999_ns]));
    const joins = (sample, i) => sample.joins && partIn(series[i - 1]) && !hasNewLeader(sample, i, series);
    const line = (x, key) => shape('path', {class: key, d: series.map((sample, i) => !partIn(sample) ? '' :
        `${joins(sample, i) ? 'L' : 'M'}${x(sample.time)},${y(partIn(sample)[key])}h0`).join('')});
    const newest = series.at(-1);
    drawChart(id, x => [...axis(x(newest.time)), ...leaderMarks(x), ...Object.keys(PERCENTILES).map(key => line(x, key)),
        ...(partIn(newest) ? lineLabels(partIn(newest), x(newest.time), y) : [])],
    sample => Object.entries(PERCENTILES).map(([key, title]) => `${title} ${nanosText(partIn(sample)?.[key])}`).join('\n'),
    LATENCY_PLOT, series);
}

function latencySection({name, latency, replicas, problem}, chartId, part) {
    const heading = element('div', {class: 'heading'},
        element('h2', {}, name, element('span', {}, latency ? `over the last ${nanosText(latency.window_ns)}` : '')),
        problem ? pointerTo(problem) : '');
    const details = !latency ? [element('p', {class: 'quiet'}, 'This view has no samples of it.')] : [
        tableOf(chartId, PART_COLUMNS, Object.entries(PARTS).map(([key, title]) => ({name: title, ...latency[key]}))),
        latency.total ? '' : element('p', {}, `There were no answered requests in the last ${nanosText(latency.window_ns)}.`),
        element('p', {}, 'Unanswered samples: ', bold(countText(latency.unanswered)),
            ' · Gateways held for: ', bold(nanosText(latency.held_ns))),
        replicas?.some(replica => replica.eager) ?
            element('p', {class: 'quiet'}, 'It has an eager replica, so the request commit is left out.') : ''];
    return element('section', {'data-key': name}, heading, element('div', {class: 'latency'},
        shape('svg', {id: chartId, role: 'img', 'aria-label': `${PARTS[part]} latency of ${name} over time, on a logarithmic axis`}),
        element('div', {}, ...details)));
}

function drawLatency() {
    const part = at('part').elements.part.value;
    const all = shown.service.applications;
    const found = all.filter(({name}) => matches([name], filterWords()));
    patch(at('latencies'), ...found.map((each, i) => latencySection(each, `latency-chart-${i}`, part)),
        found.length ? '' : element('section', {}, all.length ? 'No application matches the filter.' : 'This view has no application.'));
    // A chart needs the width that it has on the page.
    found.forEach(({name}, i) => drawPercentiles(`latency-chart-${i}`, name, part));
}

at('part').onchange = () => draw();
