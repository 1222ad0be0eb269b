// The tab that looks up one key in the topic's key index.
import { get, href, path } from './api.js';
import { h } from './dom.js';
import { moment, number } from './format.js';
import { check, field, input, row, valuesOf } from './forms.js';
import { preview } from './payload.js';
import { button, card, empty, facts, live, table } from './widgets.js';

export function keysTab(view, topic) {
  const onsubmit = event => {
    event.preventDefault();
    const { key, hex } = valuesOf(event.target);
    view.change({ key, hex: hex ? 'true' : null, to: null });
  };
  const load = async () => {
    const { key, hex, to } = view.query;
    return key ? get(path`topics/${topic.name}/key`, { key, hex, to }, view.signal) : null;
  };
  return [
    card(null, h('form.stack.padded', { onsubmit },
      row(field('Key', input('key', { required: true, value: view.query.key }))),
      check('The key is hexadecimal', { name: 'hex', checked: view.query.hex === 'true' }),
      h('div.actions', h('button.primary', 'Look up')))),
    live(view, load, found => found ? historyOf(view, topic, found)
      : card(null, empty('Enter a key to see its latest value and its history.', 'The topic needs the setting key.index=true.'))),
  ];
}

const historyOf = (view, topic, { version, records, older }) => card(null,
  h('div.padded', facts(['Version', number(version)])),
  records.length === 0 ? empty(version ? 'Compaction or retention has removed these records.' : 'This key has no records.') : table('History', [
    { title: 'Version', style: 'number', cell: each => number(each.version) },
    { title: 'Record', cell: ({ record }) => recordLink(topic, `${record.partition}@${record.offset}`) },
    { title: 'Time', style: 'wide', cell: ({ record }) => moment(record.time, true) },
    { title: 'Value', style: 'grow', cell: ({ record }) => preview(record.value, 'tombstone') },
  ], records),
  (older || view.query.to) && h('div.pager',
    view.query.to && button('Newest', () => view.change({ to: null })),
    older && button('Older', () => view.change({ to: older }))));

const recordLink = (topic, place) => h('a', { href: href(path`topics/${topic.name}`, { record: place }) }, place);
