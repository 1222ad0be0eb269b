// The trash: deleted topics, and data that nodes have set aside.
import { get, path, send } from './api.js';
import { h } from './dom.js';
import { clock, count, day, number, size } from './format.js';
import { actionDialog, check, field, input } from './forms.js';
import { badge, button, card, empty, filterField, heading, labelled, live, muted, pager, table } from './widgets.js';

const tones = { 'set-aside': 'error', rollback: 'error', 'unknown-objects': 'warning', 'possible-loss': 'warning', 'unchecked-records': 'warning' };
const isOnlyAlarm = ({ kind }) => kind === 'possible-loss' || kind === 'unchecked-records';

export const trashPage = view => [
  heading(view, 'Trash', { about: 'Deleted topics, what a shortened retention has removed, and data that nodes have set aside.' }),
  h('div.toolbar', filterField(view, 'Filter topics'),
    check('Internal topics', { checked: !!view.query.internal, onchange: event => view.change({ internal: event.target.checked, skip: null }) })),
  live(view, () => get('trash', { ...view.query, internal: String(!!view.query.internal) }, view.signal), page => card(null, !page.total
    ? empty(view.query.filter ? 'No matching entries.' : 'The trash is empty.')
    : h('div.trash', list(view, page.items)), pager(view, page)), 5000),
];

const list = (view, entries) => table('Trash', [
  { title: 'Topic', style: 'grow', cell: ({ topic, reason }) => [topic, reason && h('p', muted(reason))] },
  { title: 'Kind', cell: ({ kind }) => badge(kind, tones[kind]) },
  { title: 'Partitions', style: 'number wide', cell: ({ partitions }) => number(partitions) },
  { title: 'Contents', style: 'number', cell: entry => !isOnlyAlarm(entry) && contentsOf(entry) },
  { title: 'Since', style: 'whole', cell: ({ since }) => since && labelled('Since', timeOf(since)) },
  { title: 'Kept until', style: 'whole', cell: ({ until }) => labelled('Kept until', until ? timeOf(until) : 'it is purged') },
  {
    cell: entry => h('div.actions',
      entry.topic && !isOnlyAlarm(entry) && button('Restore', () => restore(view, entry), 'small', `Restore ${entry.topic}`),
      button('Purge', () => purge(view, entry), 'small risky', `Purge ${entry.topic ?? entry.kind}`)),
  },
], entries);

const timeOf = time => [day(time), ' ', h('small.below', clock(time))];

const contentsOf = ({ kind, records, bytes }) => kind === 'retention' && records === 0
  ? muted('nothing removed yet')
  : [records == null ? muted('unknown') : count(records, 'record'), ' ', h('small.below', size(bytes))];

const amountOf = ({ records, bytes }) => (records == null ? 'an unknown number of records' : `about ${count(records, 'record')}`)
  + (bytes ? ` (${size(bytes)})` : '');

/** A copy of a retention entry also includes all that its topic still has. */
async function effectOfRestore(view, entry) {
  if (entry.kind === 'deleted') return `The topic has ${amountOf(entry)}. Under its own name it returns at once. Under another name it is copied.`;
  if (entry.kind !== 'retention') return `This copies ${amountOf(entry)} to a new topic.`;
  const { topic = {} } = await get(path`topics/${entry.topic}`, {}, view.signal).catch(() => ({}));
  const live = `${amountOf(topic)} that the topic still has`;
  return entry.records === 0
    ? `Retention has removed nothing yet, so this copies only ${live}.`
    : `This copies ${amountOf(entry)} that retention has removed, and ${live}.`;
}

async function restore(view, entry) {
  const effect = await effectOfRestore(view, entry);
  if (view.signal.aborted || document.querySelector('dialog[open]')) return;
  actionDialog(view, {
    title: `Restore ${entry.topic}`,
    verb: 'Restore',
    content: [
      h('p', effect),
      field('Name of the new topic', input('topic', { required: true, value: entry.kind === 'deleted' ? entry.topic : `${entry.topic}-restored` }),
        'A copy needs this page to stay open. After an interruption, restore under the same name to continue.'),
      check('Restore what is left, even if records or offsets are missing', { name: 'acceptLoss' }),
    ],
    async act({ topic, acceptLoss }, form, run) {
      for (run.report('Restoring …'); ;) {
        const { isComplete, offsets, offsetsTotal, losses } = await send('POST', path`trash/${entry.id}/restore`, { topic, acceptLoss: !!acceptLoss });
        if (isComplete) return `Topic ${topic} is restored${losses.length ? `, but ${losses.join('; ')}` : ''}.`;
        const progress = `${number(offsets)} of ${count(offsetsTotal, 'record')} are copied.`;
        if (run.signal.aborted) return `Stopped: ${progress} ${topic} stays read-only until you continue the restore.`;
        run.report(progress, offsets, offsetsTotal);
      }
    },
  });
}

const purge = (view, entry) => actionDialog(view, {
  title: `Purge ${entry.topic ?? entry.kind}`,
  verb: 'Purge permanently',
  isDangerous: true,
  content: h('p', entry.kind === 'rollback'
    ? 'Retention, compaction and uploads will resume, and newer records in the object store will be deleted. This cannot be undone.'
    : isOnlyAlarm(entry) ? 'This ends the alarm, and deletes no records.'
    : `This destroys ${amountOf(entry)}, and cannot be undone.`),
  async act() {
    await send('DELETE', path`trash/${entry.id}`);
    return 'The entry is purged.';
  },
});
