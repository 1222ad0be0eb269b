import { get, href, path, send } from './api.js';
import { rateCharts } from './charts.js';
import { h, update } from './dom.js';
import { count, duration, number, rate, size } from './format.js';
import { actionDialog, field, input } from './forms.js';
import { groupQuery, groupTable } from './groups.js';
import { tableTab } from './iceberg.js';
import { keysTab } from './keys.js';
import { violationCounter } from './lineage.js';
import { reassign, replicasOf } from './nodes.js';
import { produce } from './produce.js';
import { subjectList } from './schemas.js';
import { recordsTab } from './search.js';
import { settingsTab } from './settings.js';
import { tieringSummary, tieringTab, uploadLagOf } from './tiering.js';
import { healthOf, recordsOf } from './topics.js';
import { badge, button, card, empty, facts, heading, known, live, notice, pager, tabBar, table } from './widgets.js';

// Title, content, and what a tab shows of the header's data.
const tabs = {
  records: ['Records', recordsTab],
  keys: ['Keys', keysTab],
  partitions: ['Partitions', partitionsTab, ({ rates, topic }) => rateCharts(rates, topic.rates ?? {})],
  groups: ['Groups', groupsTab],
  schemas: ['Schemas', (view, topic) => subjectList(view, { topic: topic.name })],
  tiering: ['Tiering', tieringTab, tieringSummary],
  table: ['Table', tableTab],
  settings: ['Settings', settingsTab],
};

export function topicPage(view, name, tab = 'records') {
  if (!Object.hasOwn(tabs, tab)) tab = 'records';
  const actions = h('div.actions');
  const below = h('div.stack');
  const ofTab = h('div');
  const links = Object.entries(tabs).map(([key, [title]]) => [title, path`topics/${name}/${key}`, key === tab]);

  // The topic as the tabs see it. They are created after the first load.
  const topic = { name };
  const violations = violationCounter(view, name);
  const summary = live(view, () => get(path`topics/${name}`, {}, view.signal), data => {
    Object.assign(topic, data.topic, { bytes: data.topic.bytes, records: data.topic.records, tiering: data.tiering, trashMs: data.trashMs, may: operation => data.may.includes(operation) });
    update(actions, actionsOf(view, topic));
    update(ofTab, tabs[tab][2]?.(data));
    if (!below.hasChildNodes()) below.append(tabBar('Topic', links), ofTab, h('div.stack', tabs[tab][1](view, topic)));
    const invalid = data.validation && violations();
    return facts(
      ['Partitions', number(topic.partitions)],
      ['Replicas', topic.replicas],
      ['Cleanup', topic.cleanupPolicy || 'none'],
      ['Records', recordsOf(data.topic)],
      [data.tiering ? 'On disk per replica' : 'Size per replica', known(topic.bytes, size)],
      ['In', known(data.topic.rates?.recordsIn, rate)],
      ['Out', known(data.topic.rates?.recordsOut, rate)],
      data.tiering && ['Upload lag', uploadLagOf(data.tiering)],
      data.validation && ['Validation', validationOf(data.validation)],
      data.validation && ['Violations', invalid ? h('a.badge.error', { href: href(path`lineage/${name}`) }, number(invalid)) : known(invalid, number)],
      ['State', healthOf(topic) ?? (data.tiering?.problems.length || invalid ? badge('online') : badge('healthy', 'ok'))]);
  });
  return [heading(view, name, { crumb: ['Topics', 'topics'], actions }), summary, below];
}

const validationOf = ({ key, value, action }) => [key !== 'off' && `key: ${key}`, value !== 'off' && `value: ${value}`, action].filter(Boolean).join(' · ');

const actionsOf = (view, topic) => [
  topic.may('delete') && button('Delete', () => remove(view, topic), 'risky'),
  h('a.button', { href: href(path`lineage/${topic.name}`) }, 'Lineage'),
  h('a.button', { href: href('why', { topic: topic.name }) }, 'History'),
  topic.may('write') && button('Produce', () => produce(view, topic.name), 'primary'),
];

function partitionsTab(view, topic) {
  const mayReassign = view.session.may.includes('alter');
  return live(view, () => get(path`topics/${topic.name}/partitions`, view.query, view.signal), page => [
    card(null, table('Partitions', [
      { title: 'Partition', cell: ({ place }) => h('a', { href: href(path`topics/${topic.name}`, { partition: place.number }) }, `#${place.number}`) },
      { title: 'Replicas', style: 'grow', cell: ({ place }) => replicasOf(place) },
      { title: 'Epoch', style: 'number wide', cell: each => each.epoch },
      { title: 'First offset', style: 'number wide', cell: each => known(each.start, number) },
      { title: 'End', style: 'number', cell: each => known(each.end, number) },
      { title: 'Size', style: 'number wide', cell: each => known(each.bytes, size) },
      mayReassign && { cell: ({ place }) => button('Reassign', () => reassign(view, topic.name, place), 'small', `Reassign partition ${place.number}`) },
    ], page.items), pager(view, page)),
    topic.may('alter') && h('div', button('Add partitions', () => addPartitions(view, topic))),
  ]);
}

function groupsTab(view, topic) {
  return live(view, () => get('groups', { ...groupQuery(view), topic: topic.name }, view.signal), page => card(null,
    page.total ? groupTable(view, page) : empty('No group has committed offsets in this topic.'),
    pager(view, page)));
}

const contentsOf = ({ records }) => records == null ? 'an unknown number of records' : `about ${count(records, 'record')}`;

/** A hash has the same remainder for both counts in gcd(old, new) of every `total` cases. */
function movedPercentOf(partitions, total) {
  const gcd = (a, b) => b ? gcd(b, a % b) : a;
  return Math.round(100 - 100 * gcd(partitions, total) / total);
}

const addPartitions = (view, topic) => actionDialog(view, {
  title: 'Add partitions',
  verb: 'Add',
  content: field('Total partitions', input('total', { type: 'number', required: true, min: topic.partitions + 1, value: topic.partitions + 1 }),
    'This changes the partition of existing keys, and cannot be undone.'),
  review: ({ total }) => topic.records !== 0 && {
    content: notice('warning', h('p.strong', `About ${movedPercentOf(topic.partitions, Number(total))}% of the keys get another partition.`),
      h('p', `The topic has ${contentsOf(topic)}, which stay where they are, so a consumer can read a key’s new records before its old ones.`)),
    verb: `Add ${count(total - topic.partitions, 'partition')}`,
  },
  async act({ total }) {
    await send('POST', path`topics/${topic.name}/partitions`, { total: Number(total) });
    return `${topic.name} has ${total} partitions.`;
  },
});

const remove = (view, topic) => actionDialog(view, {
  title: `Delete ${topic.name}`,
  verb: 'Delete topic',
  isDangerous: true,
  content: [
    h('p', `This deletes the topic and ${contentsOf(topic)}${topic.tiering ? ', including those in the object store' : topic.bytes ? ` (${size(topic.bytes)})` : ''}.`),
    topic.trashMs
      ? h('p', `The trash keeps it for ${duration(topic.trashMs)}, unless a disk runs short of space.`)
      : notice('warning', 'No trash keeps it, so this cannot be undone.'),
    field('Type its name', input('name', { required: true })),
  ],
  async act({ name }) {
    if (name !== topic.name) throw new Error(`That is not its name, which is ${topic.name}.`);
    await send('DELETE', path`topics/${name}`);
    view.go(href('topics'));
    return `Topic ${name} is deleted.`;
  },
});
