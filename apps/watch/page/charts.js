// Draws the timeline. The charts begin with one minute, and grow to the ten that are remembered.
const PLOT = {left: 66, right: 1, top: 8, bottom: 120};

const axisLabel = (text, y, plot = PLOT) => shape('text', {x: plot.left - 6, y: y + 4, 'text-anchor': 'end'}, text);
const gridLine = (y, plot = PLOT, right = '100%') => shape('line', {x1: plot.left, x2: right, y1: y, y2: y});
const box = (x, sample, y, height, attributes, ...children) =>
    shape('rect', {x: x(sample.since), width: x(sample.time) - x(sample.since), y, height, ...attributes}, ...children);

// `shapesAt` gets the function that places a time, and returns the shapes. `describe` returns the tooltip of a sample.
function drawChart(id, shapesAt, describe, plot = PLOT, series = samples) {
    const right = Math.max(at(id).clientWidth - plot.right, plot.left);
    const end = series.at(-1).time;
    const span = Math.ceil((end - series[0].since) / 60e3) * 60e3;
    const x = time => right - (end - time) / span * (right - plot.left);
    const times = [[end - span, 'start'], [end - span / 2, 'middle'], [end, 'end']].map(([time, anchor]) =>
        shape('text', {x: x(time), y: plot.bottom + 15, 'text-anchor': anchor}, clockText(time)));
    const tooltips = series.map(sample => box(x, sample, plot.top, plot.bottom - plot.top, {class: 'hover'},
        shape('title', {}, `${clockText(sample.time)}\n${describe(sample)}`)));
    at(id).replaceChildren(...times, ...shapesAt(x), ...tooltips);
}

// Returns an axis from 0 to a round number, and the function that places a value on it.
function valueAxis(values, text) {
    const most = Math.max(...values, 2);
    const power = 10 ** Math.floor(Math.log10(most));
    const top = power * [1, 2, 4, 6, 8, 10].find(step => step * power >= most);
    const y = value => PLOT.bottom - value / top * (PLOT.bottom - PLOT.top);
    return {y, axis: [0, top / 2, top].flatMap(value => [gridLine(y(value)), axisLabel(text(value), y(value))])};
}

function drawThroughput() {
    const describe = sample => `${rateText(sample.out)} out, ${rateText(sample.in)} in`;
    const {y, axis} = valueAxis(samples.flatMap(sample => [sample.in, sample.out]), rateText);
    drawChart('rate-chart', x => [...axis, ...['in', 'out'].map(way => shape('path', {class: way,
        d: samples.map((sample, i) => `${i > 0 && sample.joins ? 'L' : 'M'}${x(sample.time)},${y(sample[way])}h0`).join('')}))], describe);
    patch(at('rate-now'), describe(samples.at(-1)));
}

function drawLoss() {
    const describe = sample => `${countText(sample.losses)} NAKs/s`;
    const {y, axis} = valueAxis(samples.map(sample => sample.losses), count => `${countText(count)}/s`);
    drawChart('loss-chart', x => [...axis, ...samples.filter(sample => sample.losses > 0).map(sample =>
        box(x, sample, y(sample.losses), PLOT.bottom - y(sample.losses), {class: 'warning'}))], describe);
    patch(at('loss-now'), describe(samples.at(-1)));
}

function drawDelays() {
    const height = (PLOT.bottom - PLOT.top) / DELAY_BOUNDS.length;
    const y = band => PLOT.bottom - (band + 1) * height;
    const name = band => band === 0 ? 'none seen' : `≥ ${timeText(DELAY_BOUNDS[band])}`;
    const tone = band => DELAY_BOUNDS[band] >= 1 ? 'critical' : DELAY_BOUNDS[band] >= 0.1 ? 'warning' : 'out';
    const most = Math.max(...samples.flatMap(sample => sample.delays));
    // The scale is logarithmic, so that one slow stream is seen beside a thousand fast ones.
    const strength = count => 0.3 + 0.7 * Math.log1p(count) / Math.log1p(most);
    const bandsOf = sample => [...sample.delays.entries()].filter(([, count]) => count > 0);
    drawChart('delay-chart', x => [
        ...DELAY_BOUNDS.flatMap((_, band) => [gridLine(y(band) + height), axisLabel(name(band), y(band) + height / 2)]),
        ...samples.flatMap(sample => bandsOf(sample).map(([band, count]) =>
            box(x, sample, y(band) + 1, height - 1, {class: tone(band), 'fill-opacity': strength(count)}))),
    ], sample => bandsOf(sample).reverse().map(([band, count]) => `${name(band)}: ${plural(count, 'stream')}`).join('\n'));
    const longest = samples.at(-1).longest;
    patch(at('delay-now'), longest ? `longest ${timeText(longest)}` : '');
}

function trendLine(values, direction = 'out') {
    const most = Math.max(...values, 1);
    const points = values.map((value, i) => `${(TREND_LENGTH - values.length + i) * 1.2},${15 - 14 * value / most}`);
    return shape('svg', {class: 'trend', 'aria-hidden': true}, shape('path', {class: direction, d: `M${points.join('L')}`}));
}
const sparkline = row => trendLine(trends.get(keyOf(row)) ?? [0], row.direction);
