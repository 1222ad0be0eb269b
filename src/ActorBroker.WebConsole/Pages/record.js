// One record: looked at, or written.
import { get, path, send } from './api.js';
import { h, replace } from './dom.js';
import { count, moment, numberOrNull } from './format.js';
import { area, ask, check, dialog, field, input, pairs, row } from './forms.js';
import { isEditable, payloadView, preview } from './payload.js';
import { button, facts, muted, notice, table } from './widgets.js';

/** Key, value and headers. */
export const contentOf = record => [
  payloadView('Key', record.key, 'none'),
  payloadView('Value', record.value, 'none: a tombstone'),
  record.headers.length > 0 && h('div.payload',
    h('div.payload-head', h('h3', 'Headers'), record.headerCount > record.headers.length && muted(`the first of ${count(record.headerCount, 'header')}`)),
    table('Headers', [
      { title: 'Name', look: 'third', cell: header => h('code', header.name) },
      { title: 'Value', look: 'grow', cell: header => preview(header.value, 'none', 2000) },
    ], record.headers)),
];

/** A dialog for what load() gives, which the address names by a parameter while it is open. */
export async function showByAddress(view, parameter, value, title, load, render) {
  const content = h('div.stack', h('p.loading', 'Loading …'));
  const element = dialog(view, title, content, 'large');
  view.note({ [parameter]: value });
  element.addEventListener('close', () => view.note({ [parameter]: null }));
  replace(content, await load().then(loaded => render(loaded, element), failure => notice('error', failure.message)));
}

/** place: PARTITION@OFFSET. */
export function showRecord(view, topic, place) {
  const [partition, offset] = place.split('@');
  const load = () => get(path`topics/${topic.name}/partitions/${partition}/records/${offset}`, {}, view.signal);
  showByAddress(view, 'record', place, `Record ${place}`, load, (record, element) => [
    facts(['Partition', record.partition], ['Offset', record.offset], ['Time', moment(record.time, true)]),
    contentOf(record),
    topic.may('write') && fitsForm(record) && h('div.actions', button('Produce one like it', () => {
      element.close();
      produce(view, topic.name, record);
    })),
  ]);
}

const isLine = payload => payload && isEditable(payload) && payload.format !== 'bytes' && !payload.text.includes('\n');

const fitsForm = ({ key, value, headers, headerCount }) => (!key || isLine(key)) && isEditable(value)
  && headers.length === headerCount && headers.every(header => isLine(header.value) && !/[=\n…]/.test(header.name));

/** The fields for a value; valueOf reads them. */
export const valueFields = (payload, isMissing) => [
  field('Value', area('value', { rows: 8, value: payload?.text })),
  h('div.toolbar', check('Hexadecimal bytes', { name: 'isHex', checked: payload?.format === 'bytes' }), check('No value: a tombstone', { name: 'isMissing', checked: isMissing })),
];

export const valueOf = ({ value, isHex, isMissing }) => isMissing ? null : { text: value, isHex: !!isHex };

export const produce = (view, topic, like) => ask(view, {
  title: `Produce to ${topic}`,
  verb: 'Produce',
  look: 'large',
  content: [
    row(
      field('Key', input('key', { value: like?.key?.text, placeholder: 'none' })),
      field('Partition', input('partition', { type: 'number', min: 0, placeholder: 'by the key' }))),
    valueFields(like?.value, !!like && !like.value),
    field('Headers', area('headers', { rows: 2, value: like?.headers.map(header => `${header.name}=${header.value.text}`).join('\n') }), 'NAME=VALUE, one in each line.'),
  ],
  async act(values) {
    const stored = await send('POST', path`topics/${topic}/records`, {
      key: values.key ? { text: values.key } : null,
      value: valueOf(values),
      headers: pairs(values.headers).map(([name, text]) => ({ name, value: { text } })),
      partition: numberOrNull(values.partition),
    });
    return stored.offset < 0 ? 'Stored for delayed delivery.' : `Stored in partition ${stored.partition} at offset ${stored.offset}.`;
  },
});
