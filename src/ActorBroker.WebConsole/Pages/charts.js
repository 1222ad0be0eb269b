// Values over time; null is unknown, and leaves a gap. Labels are outside the drawing, which stretches.
import { h, replace, svg } from './dom.js';
import { byteRate, clock, rate } from './format.js';
import { known } from './widgets.js';

const width = 300;
const height = 60;

/** The rounded maximum of the axis. With clipsSpikes, a brief spike, such as a search causes, does not flatten the rest. */
function topOf(values, { clipsSpikes, isBytes } = {}) {
  const sorted = values.filter(value => value != null).sort((a, b) => a - b);
  const [peak, usual] = [sorted.at(-1) ?? 0, sorted[Math.floor(0.9 * (sorted.length - 1))]];
  const wanted = Math.max(2, clipsSpikes && usual > 0 && peak > 5 * usual ? Math.max(2 * usual, values.at(-1)) : peak);
  const unit = isBytes ? 1024 ** Math.floor(Math.log2(wanted) / 10) : 1;
  const step = unit * 10 ** Math.floor(Math.log10(wanted / unit));
  return step * ([1, 2, 4, 6, 8].find(factor => factor * step >= wanted) ?? 10);
}

function paths(times, values, top) {
  const span = times.at(-1) - times[0] || 1;
  const runs = [];
  values.forEach((value, i) => {
    if (value == null) return;
    if (values[i - 1] == null) runs.push([]);
    runs.at(-1).push([width * (times[i] - times[0]) / span, height * (1 - Math.min(1, value / top))].map(each => each.toFixed(1)));
  });
  const line = run => `M${run.join('L')}h0`;
  return [svg('path.area', { d: runs.map(run => `${line(run)}V${height}H${run[0][0]}Z`).join('') }), svg('path.line', { d: runs.map(line).join('') })];
}

const drawing = (label, attributes, ...content) =>
  svg('svg.chart', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label, ...attributes }, content);

/** A line without axes, for a table row. */
export function spark({ times, values }, format) {
  const shown = values.filter(value => value != null);
  const label = shown.length ? `From ${format(shown[0])} to ${format(shown.at(-1))}` : 'No values yet';
  return drawing(label, { class: 'spark' }, paths(times, values, Math.max(1, ...shown) * 1.1));
}

/** The current value and its history. Hovering shows earlier values. */
export function chart(title, { times, values }, format, { tone, now = known(values.at(-1), format), ...scale } = {}) {
  const [top, peak] = [topOf(values, scale), Math.max(...values.filter(value => value != null))];
  const summary = peak >= 0 ? `peak ${format(peak)}${peak > top ? ', off the scale' : ''}` : 'no values yet';
  const showCaption = (event, ...text) => replace(event.currentTarget.closest('.metric').querySelector('small'), text);
  const onpointermove = event => {
    const box = event.currentTarget.getBoundingClientRect();
    const time = times[0] + (times.at(-1) - times[0]) * (event.clientX - box.left) / box.width;
    const at = times.findIndex(each => each >= time);
    if (at >= 0) showCaption(event, `${clock(times[at])} · `, known(values[at], format));
  };
  return h('section.card.metric', { class: tone },
    h('h2', title),
    h('p.value', now),
    h('small', summary),
    h('div.plot',
      h('div.axis.y', [top, top / 2, 0].map(value => h('span', format(value).replace(/\.0\b|\/s$/g, '')))),
      drawing(`${title}, ${summary}`, { onpointermove, onpointerleave: event => showCaption(event, summary) },
        svg('path.grid', { d: [0, height / 2, height].map(y => `M0 ${y}H${width}`).join('') }),
        paths(times, values, top)),
      h('div.axis.x', times.length > 1 && [h('span', clock(times[0])), h('span', clock(times.at(-1)))])));
}

/** current: the rates that the page shows elsewhere. */
export function rateCharts(history, current) {
  const of = (title, name, format, tone) => chart(title, { times: history.times, values: history[name] }, format,
    { tone, clipsSpikes: true, isBytes: format === byteRate, now: current && known(current[name], format) });
  return h('div.metrics',
    of('Records in', 'recordsIn', rate),
    of('Bytes in', 'bytesIn', byteRate),
    of('Records out', 'recordsOut', rate, 'out'),
    of('Bytes out', 'bytesOut', byteRate, 'out'));
}
