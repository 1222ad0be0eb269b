// The cluster's event history, with the cause of each event.
import { get, href } from './api.js';
import { h, update } from './dom.js';
import { clock, day, fromField, shorten, toField, zone } from './format.js';
import { check, field, input, select, valuesOf } from './forms.js';
import { badge, button, card, empty, heading, live, muted } from './widgets.js';

const tones = {
  'member-left': 'warning', 'partitions-revoked': 'warning', 'in-sync': 'warning', throttle: 'warning', disconnect: 'warning', 'transaction-aborted': 'warning', gap: 'warning',
  loss: 'error', fence: 'error', refusal: 'error',
  election: 'accent', move: 'accent', node: 'accent', coordinator: 'accent', delivery: 'warning',
  'member-joined': 'ok', 'partitions-assigned': 'ok',
};
const takeMax = 1000;
const wordsOf = kind => kind.replaceAll('-', ' ');

export function whyPage(view) {
  const { query } = view;
  const kinds = select('kind', [['', 'All kinds'], ...(query.kind ? [[query.kind, wordsOf(query.kind)]] : [])], query.kind);
  const apply = event => {
    event.preventDefault();
    const values = valuesOf(event.currentTarget);
    view.change({ internal: null, ...values, since: fromField(values.since), until: fromField(values.until), take: null });
  };
  const withInternal = () => !!query.internal || [query.topic, query.group].some(name => name?.startsWith('__'));
  return [
    heading(view, 'History', { about: 'What has happened in this cluster, and what has caused it.' }),
    h('form.fields', { role: 'search', onchange: apply, onsubmit: apply },
      field('Topic', input('topic', { value: query.topic, 'data-find': true })),
      field('Group', input('group', { value: query.group })),
      field('Client, user or address', input('client', { value: query.client })),
      field('Kind', kinds),
      field('Since', input('since', { type: 'datetime-local', step: 1, value: toField(query.since) }), `In ${zone()}.`),
      field('Until', input('until', { type: 'datetime-local', step: 1, value: toField(query.until) }), 'Exclusive.'),
      check('Internal groups and topics', { name: 'internal', checked: !!query.internal }),
      h('button', { hidden: true }, 'Filter')),
    live(view, () => get('events', { ...query, internal: String(withInternal()) }, view.signal), data => {
      if (kinds.length <= 2) update(kinds, [...select('kind', [['', 'All kinds'], ...data.kinds.map(kind => [kind, wordsOf(kind)])], query.kind).options]);
      return data.events.length ? days(view, data) : card(null, empty('No matching events.', 'Elections, rebalances, reassignments and rejected requests appear here.'));
    }, 3000),
  ];
}

function days(view, { events, hasOlder }) {
  const more = events.length < takeMax && button('Show older events', () => view.change({ take: Math.min(takeMax, events.length + 200) }));
  return [
    [...Map.groupBy(events, event => day(event.time))].map(([date, ofDay]) => card(date, h('ol.events', ofDay.map(eventView)))),
    hasOlder && h('div', more || muted('Set “Until” to see older events.')),
  ];
}

function eventView({ time, kind, sentence, cause, epoch, group, client, topics }) {
  const about = (name, value) => value != null && h('a', { href: href('why', { [name]: value }) }, `${name} ${shorten(value, 60)}`);
  return h('li',
    h('time.muted', { datetime: time }, clock(time)),
    badge(wordsOf(kind), tones[kind]),
    h('div',
      h('p', h('span.strong', shorten(sentence.slice(0, sentence.length - cause.length), 1000)), shorten(cause, 1000)),
      h('div.chips', about('group', group), topics.map(topic => about('topic', topic)), about('client', client), epoch != null && muted(`epoch ${epoch}`))));
}
