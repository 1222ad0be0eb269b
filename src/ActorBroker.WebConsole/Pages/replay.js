// The dialogs that replay dead letters.
import { get, path, send } from './api.js';
import { h } from './dom.js';
import { count, number } from './format.js';
import { actionDialog, field, input } from './forms.js';
import { valueFields, valueOf } from './produce.js';
import { muted, notice, table } from './widgets.js';

// One request sends this many, so a replay shows its progress and can be stopped between two requests.
const lettersPerRequest = 1000;

const letters = amount => count(amount, 'dead letter');

const targetField = ({ replayTopic }, attributes) => field('To topic', input('target', { ...attributes, value: replayTopic ?? attributes.value }), replayTopic
  ? 'Only this group reads the retry topic. The attempt count starts again.'
  : 'All consumers of a topic receive the records, even if they processed them before.');

export const replayOne = ({ view, topic, data }, letter, isEdited) => actionDialog(view, {
  title: `Replay ${letter.id}`,
  verb: letter.isReplayed ? 'Replay again' : 'Replay',
  isDangerous: letter.isReplayed,
  style: isEdited && 'large',
  content: [
    letter.isReplayed && notice('warning', 'This dead letter was replayed before. Its consumers will receive it a second time.'),
    isEdited && valueFields(letter.record.value, !letter.record.value),
    targetField(data, { required: true, value: letter.sourceTopic }),
  ],
  async act(values) {
    const edit = isEdited ? { value: valueOf(values), isTombstone: !!values.isMissing } : {};
    await send('POST', path`dead-letters/${topic}/letters/${letter.id}/replay/${values.target}`, { ...edit, isAgain: letter.isReplayed });
    return `Dead letter ${letter.id} was replayed.`;
  },
});

export async function replayAll({ view, topic, data }) {
  const reason = view.query.reason || null;
  const { origins = [], message: failure } = await get(path`dead-letters/${topic}`, { reason, origins: true }, view.signal).catch(cause => cause);
  if (view.signal.aborted || document.querySelector('dialog[open]')) return;
  const total = origins.reduce((sum, origin) => sum + origin.count, 0);
  const returning = data.replayTopic ? [] : origins.filter(origin => origin.topic);
  actionDialog(view, {
    title: `Replay ${letters(total)}`,
    verb: 'Replay',
    content: [
      failure ? notice('error', failure) : h('p', 'They are sent as they were, and stay here, marked as replayed.'),
      origins.length > 0 && table('Origins', [
        { title: 'From', style: 'grow', cell: origin => origin.topic ?? muted(returning.length ? 'no topic: they stay, unless you name one' : 'no topic') },
        { title: 'Dead letters', style: 'number', cell: origin => number(origin.count) },
      ], origins),
      targetField(data, returning.length ? { placeholder: 'each to its own topic' } : { required: true }),
    ],
    act: ({ target }, form, run) => replayParts(topic, reason, run, target
      ? [{ target, amount: total }]
      : returning.map(origin => ({ target: origin.topic, origin: origin.topic, amount: origin.count }))),
  });
}

/** Sends no more than the dialog has shown, although a replayed record that fails again is a new dead letter. */
async function replayParts(topic, reason, run, parts) {
  const total = parts.reduce((sum, part) => sum + part.amount, 0);
  const targets = parts.length === 1 ? parts[0].target : 'their own topics';
  let done = 0;
  for (const { target, origin, amount } of parts) {
    for (let left = amount, after = null; left > 0;) {
      if (run.signal.aborted) return `Stopped: ${number(done)} of ${letters(total)} replayed to ${targets}. The others stay pending.`;
      run.report(`${number(done)} of ${letters(total)} replayed.`, done, total);
      const request = { reason, origin, after, limit: Math.min(left, lettersPerRequest) };
      const replayed = await send('POST', path`dead-letters/${topic}/replay/${target}`, request).catch(cause => {
        throw done ? new Error(`At least ${letters(done)} were replayed before this error: ${cause.message}`) : cause;
      });
      done += replayed.count;
      left = replayed.isDone ? 0 : left - replayed.count;
      after = replayed.stoppedAt ?? after;
    }
  }
  return `${letters(done)} replayed to ${targets}.`;
}
