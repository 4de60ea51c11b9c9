// Remembers what the page has seen in the last ten minutes. Only the latency has a history on the server.
const KEPT_MS = 600e3;
const TREND_LENGTH = 60;
const DELAY_BOUNDS = [0, 1e-4, 1e-3, 1e-2, 0.1, 1, 10];
const samples = [];
let trends = new Map();
let answers = 0;
let pastLatencies = [];

const keyOf = row => JSON.stringify([row.kind, row.direction, row.channel, row.stream_id, row.session_id, row.cluster_id,
    row.member_id, row.archive_id, row.recording_id, row.name]);
const rowsOf = overview =>
    ['clusters', 'members', 'sources', 'applications', 'archives', 'topics', 'recordings', 'ports', 'paths', 'links', 'streams']
        .flatMap(list => overview[list]);

function remember(overview) {
    const time = overview.time_ms;
    const previous = samples.at(-1)?.time ?? 0;
    if (time === previous) {
        return;
    }
    // The first answer has no rates, or those of all the time that nobody watched. The server's clock may be set back, too.
    if (++answers === 2 || time < previous) {
        samples.length = 0;
        trends.clear();
    }
    // A chart leaves a gap where the page was asleep or the driver was down.
    const joins = time > previous && time - previous < 5000;
    const service = isOld(overview.service) ? null : overview.service;
    const sample = {time, joins, since: joins ? previous : time - 1000, in: 0, out: 0, losses: 0, lossy: [], longest: 0,
        delays: DELAY_BOUNDS.map(() => 0), messages: service?.cluster?.messages_per_s ?? 0,
        leader: service?.cluster?.leader ?? samples.at(-1)?.leader ?? null,
        latencies: new Map(service?.applications.map(({name, latency}) => [name, latency]))};
    for (const stream of overview.streams) {
        sample[stream.direction] += stream.bytes_per_s;
        sample.losses += stream.losses_per_s;
        sample.longest = Math.max(sample.longest, stream.delay_s);
        if (stream.losses_per_s > 0) {
            sample.lossy.push(stream);
        }
        if (stream.bytes_per_s > 0 || stream.backlog > 0) {
            ++sample.delays[DELAY_BOUNDS.findLastIndex(bound => stream.delay_s >= bound)];
        }
    }
    sample.lossy = sample.lossy.sort((a, b) => b.losses_per_s - a.losses_per_s).slice(0, 20);
    samples.push(sample);
    samples.splice(0, samples.findIndex(each => each.since >= time - KEPT_MS));
    trends = new Map(rowsOf(overview).map(row => {
        const key = keyOf(row);
        return [key, [...trends.get(key) ?? [], row.bytes_per_s ?? row.messages_per_s ?? row.backlog].slice(-TREND_LENGTH)];
    }));
}

// Takes the answer to /api/latency, which has a sample every 3 s.
function rememberPast(history) {
    pastLatencies = history.map(({time_ms: time, applications}, i) => ({time, since: time - 3000,
        joins: time - history[i - 1]?.time_ms < 5000, latencies: new Map(Object.entries(applications))}));
}

// Returns the server's samples from before the page's own, and then those.
function latencySamples() {
    const past = pastLatencies.filter(({time, since}) => time < samples[0].time && since >= samples.at(-1).time - KEPT_MS);
    return [...past, {...samples[0], joins: samples[0].time - past.at(-1)?.time < 5000}, ...samples.slice(1)];
}

// Returns the streams that have lost data in the time that is remembered, the worst first.
function lossyStreams() {
    const sums = new Map();
    for (const stream of samples.flatMap(sample => sample.lossy)) {
        const key = `${stream.stream_id} ${stream.channel}`;
        sums.set(key, {stream, sum: (sums.get(key)?.sum ?? 0) + stream.losses_per_s});
    }
    return [...sums.values()].sort((a, b) => b.sum - a.sum).map(each => each.stream);
}
