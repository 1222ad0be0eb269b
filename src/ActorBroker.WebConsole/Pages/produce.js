// Writing one record, as text, as bytes or with a schema.
import { get, path, send } from './api.js';
import { h, replace } from './dom.js';
import { numberOrNull } from './format.js';
import { area, actionDialog, check, field, input, pairs, row, select } from './forms.js';
import { isEditable } from './payload.js';
import { schemaText, typeNames } from './schemas.js';
import { notice } from './widgets.js';

const textOf = payload => payload?.input ?? payload?.text;
const isLine = payload => payload && isEditable(payload) && !textOf(payload).includes('\n');

/** Whether the form can reproduce the record. */
export const fitsForm = ({ key, value, headers, headerCount }) => (!key || (isLine(key) && key.bytes > 0)) && isEditable(value)
  && headers.length === headerCount && headers.every(header => isLine(header.value) && header.value.format !== 'bytes' && !/[=\n…]/.test(header.name));

/** An encoding is text, hex or a schema ID. The default is that of the given payload, or else the subject's latest schema. */
function encodingField(title, payload, subject) {
  const options = new Map([['text', 'Text (UTF-8)'], ['hex', 'Hexadecimal bytes']]);
  if (payload?.schemaId) options.set(payload.schemaId, `Schema ${payload.schemaId}, as in the record`);
  if (subject) options.set(subject.id, `${typeNames[subject.schemaType]}: ${subject.subject}, version ${subject.version}`);
  const chosen = payload ? payload.schemaId ?? (payload.format === 'bytes' ? 'hex' : 'text') : subject?.id;
  return field(`${title} encoding`, select(`${title.toLowerCase()}Encoding`, [...options], chosen));
}

const encoded = (text, encoding, message) => ({ text, isHex: encoding === 'hex', schemaId: Number(encoding) || null, message: message || null });

/** The fields for a value; valueOf reads them. */
export const valueFields = (payload, isMissing, subject) => [
  field('Value', area('value', { rows: 7, value: textOf(payload) }), (subject || payload?.schemaId) && 'With a schema, write JSON.'),
  row(
    encodingField('Value', payload, subject),
    subject?.schemaType === 'PROTOBUF' && field('Message', input('message', { placeholder: 'the first' }))),
  check('No value: a tombstone', { name: 'isMissing', checked: isMissing }),
];

export const valueOf = ({ value, valueEncoding, message, isMissing }) => isMissing ? null : encoded(value, valueEncoding, message);

function schemaDetails(view, { subject, version }) {
  const content = h('div');
  const ontoggle = async () => replace(content, await get(path`schemas/${subject}`, { version }, view.signal)
    .then(({ schema }) => schemaText(schema), failure => notice('error', failure.message)));
  return h('details', { ontoggle }, h('summary', `Schema of ${subject}`), content);
}

export async function produce(view, topic, like) {
  const { items = [], message: failure } = await get('schemas', { topic }, view.signal).catch(cause => cause);
  if (view.signal.aborted || document.querySelector('dialog[open]')) return;
  const [key, value] = ['key', 'value'].map(part => items.find(each => each.subject === `${topic}-${part}`));
  const warnings = h('div.stack', { 'aria-live': 'polite' });
  const { form } = actionDialog(view, {
    title: `Produce to ${topic}`,
    verb: 'Produce',
    style: 'large',
    content: [
      row(
        field('Key', input('key', { value: textOf(like?.key), placeholder: 'none' })),
        encodingField('Key', like?.key, key),
        field('Partition', input('partition', { type: 'number', min: 0, value: like?.partition, placeholder: 'by the key (murmur2)' }))),
      valueFields(like?.value, !!like && !like.value, value),
      [key, value].map(subject => subject && schemaDetails(view, subject)),
      field('Headers', area('headers', { rows: 2, value: like?.headers.map(header => `${header.name}=${header.value.text}`).join('\n') }), 'NAME=VALUE, one in each line.'),
      warnings,
    ],
    async act(values) {
      const stored = await send('POST', path`topics/${topic}/records`, {
        key: values.key ? encoded(values.key, values.keyEncoding) : null,
        value: valueOf(values),
        headers: pairs(values.headers).map(([name, text]) => ({ name, value: { text } })),
        partition: numberOrNull(values.partition),
      });
      return stored.offset < 0 ? 'Stored for delayed delivery.' : `Stored in partition ${stored.partition} at offset ${stored.offset}.`;
    },
  });
  const warn = () => replace(warnings,
    failure && notice('warning', `It is unknown whether this topic has a schema: ${failure}`),
    [[key, form.elements.keyEncoding], [value, form.elements.valueEncoding]].map(([subject, encoding]) => subject && !Number(encoding.value)
      && notice('warning', `Consumers that expect the schema of ${subject.subject} may fail on this record.`)));
  form.querySelectorAll('select').forEach(each => each.addEventListener('change', warn));
  warn();
  if (like) keepPartitionWithKey(form.elements, like.partition);
}

/** The original's partition is right only for its key. A partition that the user has typed stays. */
function keepPartitionWithKey({ key, keyEncoding, partition }, original) {
  const keyNow = () => key.value && `${keyEncoding.value} ${key.value}`;
  const originalKey = keyNow();
  let isTyped = false;
  partition.addEventListener('input', () => { isTyped = true; });
  for (const control of [key, keyEncoding]) {
    control.addEventListener('input', () => {
      if (!isTyped) partition.value = keyNow() === originalKey ? original : '';
    });
  }
}
