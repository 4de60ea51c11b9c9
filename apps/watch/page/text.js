// Writes numbers with their units. A value that is not known becomes a dash.
const orDash = show => value => value === null || value === undefined || value === '' ? '–' : show(value);
const COUNT_FORMAT = new Intl.NumberFormat('en', {maximumFractionDigits: 0});

function withUnit(value, units) {
    let unit = 0;
    for (; value >= 999.5 && unit < units.length - 1; ++unit) {
        value /= 1000;
    }
    return `${Number(value.toFixed(unit === 0 || value >= 100 ? 0 : 1))} ${units[unit]}`;
}
const plainText = orDash(String);
const listText = list => plainText(list?.join(', '));
const sizeText = orDash(bytes => withUnit(bytes, ['B', 'kB', 'MB', 'GB', 'TB']));
const rateText = bytes => `${sizeText(bytes)}/s`;
const timeText = seconds => seconds >= 7200 ? `${(seconds / 3600).toFixed(1)} h` : seconds >= 120 ? `${(seconds / 60).toFixed(1)} min` :
    seconds ? withUnit(seconds * 1e9, ['ns', 'µs', 'ms', 's']) : '–';
const nanosText = orDash(nanos => nanos ? timeText(nanos / 1e9) : '0 s');
const countText = orDash(COUNT_FORMAT.format);
const clockText = ms => new Date(ms).toTimeString().slice(0, 8);
const dateText = seconds => new Date(seconds ? seconds * 1000 : NaN).toJSON()?.split('T')[0] ?? '–';
const plural = (count, noun) => `${countText(count)} ${noun}${Math.round(count) === 1 ? '' : 's'}`;
