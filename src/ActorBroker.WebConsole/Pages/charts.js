// Numbers over time. Drawings stretch to their place; text stands beside them, so that it does not.
import { h, replace, svg } from './dom.js';
import { byteRate, clock, rate } from './format.js';

const width = 300;
const height = 60;

function drawing(look, label, times, values, attributes) {
  const top = Math.max(...values) * 1.1 || 1;
  const span = times.at(-1) - times[0] || 1;
  const points = values.map((value, i) => `${(width * (times[i] - times[0]) / span).toFixed(1)} ${(height - 1 - (height - 2) * value / top).toFixed(1)}`);
  const line = points.length > 1 ? `M${points.join('L')}` : `M0 ${height - 1}H${width}`;
  return svg('svg', { class: look, viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label, ...attributes },
    svg('path.area', { d: `${line}V${height}H0Z` }),
    svg('path.line', { d: line }));
}

/** A line without numbers, for a row of a table. */
export function spark(series, format) {
  const { times, values } = series;
  return drawing('chart spark', values.length ? `From ${format(values[0])} to ${format(values.at(-1))}` : 'No values yet', times, values);
}

/** The newest value, and the line to it. Under the pointer it tells the value of that moment. */
export function chart(title, { times, values }, format, { tone, now = values.at(-1) ?? 0 } = {}) {
  const summary = values.length > 1 ? `since ${clock(times[0])} · ${`peak ${format(Math.max(...values))}`.replaceAll(' ', '\u00a0')}` : 'collecting …';
  const say = (event, text) => replace(event.currentTarget.nextSibling, text);
  const onpointermove = event => {
    const box = event.currentTarget.getBoundingClientRect();
    const time = times[0] + (times.at(-1) - times[0]) * (event.clientX - box.left) / box.width;
    const at = times.findIndex(each => each >= time);
    if (at >= 0) say(event, `${clock(times[at])} · ${format(values[at])}`);
  };
  return h('section.card.figure', { class: tone },
    h('h2', title),
    h('p.value', format(now)),
    drawing('chart', `${title}, ${summary}`, times, values, { onpointermove, onpointerleave: event => say(event, summary) }),
    h('small', summary));
}

export function rateCharts(rates) {
  const of = values => ({ times: rates.times, values });
  return h('div.figures',
    chart('Records in', of(rates.recordsIn), rate),
    chart('Bytes in', of(rates.bytesIn), byteRate),
    chart('Records out', of(rates.recordsOut), rate, { tone: 'out' }),
    chart('Bytes out', of(rates.bytesOut), byteRate, { tone: 'out' }));
}
