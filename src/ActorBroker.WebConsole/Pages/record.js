// The dialog for one record.
import { get, path } from './api.js';
import { h, replace } from './dom.js';
import { save } from './download.js';
import { count, moment } from './format.js';
import { dialog } from './forms.js';
import { payloadView, preview } from './payload.js';
import { fitsForm, produce } from './produce.js';
import { button, facts, muted, notice, table } from './widgets.js';

const routeOf = (topic, partition, offset) => path`topics/${topic}/partitions/${partition}/records/${offset}`;

/** Saves the whole key or value, as it is stored. */
const download = (topic, record, part) => async ({ target }) => {
  try {
    const raw = await get(`${routeOf(topic, record.partition, record.offset)}/raw`);
    const extension = { json: 'json', text: 'txt' }[record[part].format] ?? 'bin';
    save(`${topic}-${record.partition}-${record.offset}-${part}.${extension}`, [Uint8Array.from(atob(raw[part]), letter => letter.charCodeAt(0))]);
  } catch (failure) {
    target.closest('.payload-head').after(notice('error', failure.message));
  }
};

/** Key, value and headers. */
export const contentOf = (topic, record) => [
  payloadView('Key', record.key, 'none', download(topic, record, 'key')),
  payloadView('Value', record.value, 'none: a tombstone', download(topic, record, 'value')),
  record.headers.length > 0 && h('div.payload',
    h('div.payload-head', h('h3', 'Headers'), record.headerCount > record.headers.length
      && muted(`${record.headers.length} of ${count(record.headerCount, 'header')}`)),
    table('Headers', [
      { title: 'Name', style: 'third', cell: header => h('code', header.name) },
      { title: 'Value', style: 'grow', cell: header => preview(header.value, 'none', 2000) },
    ], record.headers)),
];

/** A dialog for the result of load(). While it is open, a URL parameter identifies it, and Back closes it. */
export async function showByAddress(view, parameter, value, title, load, render) {
  const content = h('div.stack', h('p.loading', 'Loading …'));
  const element = dialog(view, title, content, 'large');
  view.addDialog(element, parameter, value);
  replace(content, await load().then(loaded => render(loaded, element), failure => notice('error', failure.message)));
}

/** place: PARTITION@OFFSET. */
export function showRecord(view, topic, place) {
  const [partition, offset] = place.split('@');
  const { keyDecoder, valueDecoder } = view.query;
  const read = decoders => get(routeOf(topic.name, partition, offset), decoders, view.signal);

  // The form starts from the automatic decoding, which it can reverse.
  const load = () => Promise.all([read(), (keyDecoder || valueDecoder) && read({ keyDecoder, valueDecoder })]);
  showByAddress(view, 'record', place, `Record ${place}`, load, ([record, decoded], element) => [
    facts(['Partition', record.partition], ['Offset', record.offset], ['Time', moment(record.time, true)]),
    contentOf(topic.name, decoded || record),
    topic.may('write') && fitsForm(record) && h('div.actions', button('Produce one like it', () => {
      element.close();
      produce(view, topic.name, record);
    })),
  ]);
}
