import { get, href, path, send } from './api.js';
import { rateCharts } from './charts.js';
import { h, update } from './dom.js';
import { duration, none, number, rate, size } from './format.js';
import { ask, check, field, input } from './forms.js';
import { groupTable } from './groups.js';
import { move, replicasOf } from './nodes.js';
import { produce } from './record.js';
import { recordsTab } from './search.js';
import { healthOf } from './topics.js';
import { badge, button, card, empty, facts, filterField, heading, live, muted, pager, table } from './widgets.js';

const tabs = {
  records: ['Records', recordsTab],
  partitions: ['Partitions', partitionsTab],
  groups: ['Groups', groupsTab],
  settings: ['Settings', settingsTab],
};

export function topicPage(view, name, tab = 'records') {
  if (!Object.hasOwn(tabs, tab)) tab = 'records';
  const actions = h('div.actions');
  const below = h('div.stack');
  const tabLink = ([key, [title]]) => h('a', { href: href(path`topics/${name}/${key}`), 'aria-current': key === tab && 'page' }, title);

  // What the tabs know of the topic; they are made when it has come for the first time.
  const topic = { name };
  const summary = live(view, () => get(path`topics/${name}`, {}, view.signal), told => {
    Object.assign(topic, told.topic, { rates: told.rates, may: right => told.may.includes(right) });
    update(actions, actionsOf(view, topic));
    if (!below.hasChildNodes()) below.append(h('nav.tabs', { 'aria-label': 'Topic' }, Object.entries(tabs).map(tabLink)), h('div.stack', tabs[tab][1](view, topic)));
    return facts(
      ['Partitions', number(topic.partitions)],
      ['Replicas', topic.replicas],
      ['Size', size(topic.bytes)],
      ['In', rate(told.topic.rates.recordsIn)],
      ['Out', rate(told.topic.rates.recordsOut)],
      ['State', healthOf(topic) ?? badge('healthy', 'ok')]);
  });
  return [heading(view, name, { crumb: ['Topics', 'topics'], actions }), summary, below];
}

const actionsOf = (view, topic) => [
  h('a.button', { href: href('why', { topic: topic.name }) }, 'History'),
  topic.may('delete') && button('Delete', () => remove(view, topic)),
  topic.may('write') && button('Produce', () => produce(view, topic.name), 'primary'),
];

function partitionsTab(view, topic) {
  const mayMove = view.session.may.includes('alter');
  return live(view, () => get(path`topics/${topic.name}/partitions`, view.query, view.signal), page => [
    rateCharts(topic.rates),
    card(null, table('Partitions', [
      { title: 'Partition', cell: ({ place }) => h('a', { href: href(path`topics/${topic.name}`, { partition: place.number }) }, `#${place.number}`) },
      { title: 'Replicas', look: 'grow', cell: ({ place }) => replicasOf(place) },
      { title: 'Epoch', look: 'number wide', cell: each => each.epoch },
      { title: 'First offset', look: 'number wide', cell: each => number(each.start) },
      { title: 'End', look: 'number', cell: each => number(each.end) },
      { title: 'Size', look: 'number wide', cell: each => size(each.bytes) },
      mayMove && { cell: ({ place }) => button('Reassign', () => move(view, topic.name, place), 'small', `Reassign partition ${place.number}`) },
    ], page.items), pager(view, page)),
    topic.may('alter') && h('div', button('Add partitions', () => addPartitions(view, topic))),
  ]);
}

function groupsTab(view, topic) {
  return live(view, () => get('groups', { ...view.query, topic: topic.name }, view.signal), page => card(null,
    page.total ? groupTable(view, page) : empty('No group has committed offsets in this topic.'),
    pager(view, page)));
}

const sources = { topic: 'this topic', node: 'this node', cluster: 'the cluster', 'node-file': 'node’s file', 'built-in': 'built in', unknown: 'unknown' };

/** What a number of milliseconds or bytes comes to. */
function meaningOf({ name, value }) {
  if (!/^\d{4,}$/.test(value) || value.length > 17) return null;
  return name.endsWith('.ms') ? duration(Number(value)) : name.endsWith('.bytes') ? size(Number(value)) : null;
}

function settingsTab(view, topic) {
  const isOwn = setting => setting.source === 'topic';
  const isWanted = setting => setting.name.includes(view.query.filter?.toLowerCase() ?? '');
  return [
    h('div.toolbar', filterField(view, 'Filter settings')),
    live(view, () => get(path`topics/${topic.name}/settings`, {}, view.signal), settings => h('section.card.settings', table('Settings', [
      { title: 'Setting', look: 'third', cell: setting => h('code', setting.name) },
      { title: 'Value', look: 'third', cell: setting => [h('code', setting.value || none), meaningOf(setting) && muted(` · ${meaningOf(setting)}`)] },
      { title: 'Set by', cell: setting => isOwn(setting) ? badge(sources.topic, 'accent') : muted(sources[setting.source]) },
      topic.may('alter-configs') && { look: 'number', cell: setting => button('Change', () => change(view, topic, setting), 'small', `Change ${setting.name}`) },
    ], settings.filter(isWanted).sort((a, b) => isOwn(b) - isOwn(a))))),
  ];
}

const change = (view, topic, setting) => ask(view, {
  title: `Change ${setting.name}`,
  verb: 'Save',
  content: [
    field('Value', input('value', { value: setting.value }), `Applies to ${topic.name} immediately.`),
    setting.source === 'topic' && check('Use the cluster’s default again', { name: 'isDefault' }),
  ],
  async act({ value, isDefault }) {
    await send('PATCH', path`topics/${topic.name}/settings`, { [setting.name]: isDefault ? null : value });
    return `${setting.name} is changed.`;
  },
});

const addPartitions = (view, topic) => ask(view, {
  title: 'Add partitions',
  verb: 'Add',
  content: field('Total partitions', input('total', { type: 'number', required: true, min: topic.partitions + 1, value: topic.partitions + 1 }),
    'This changes the partition of existing keys, and cannot be undone.'),
  async act({ total }) {
    await send('POST', path`topics/${topic.name}/partitions`, { total: Number(total) });
    return `${topic.name} has ${total} partitions.`;
  },
});

const remove = (view, topic) => ask(view, {
  title: `Delete ${topic.name}`,
  verb: 'Delete permanently',
  isDangerous: true,
  content: [h('p', `All its records, ${size(topic.bytes)}, will be deleted. This cannot be undone.`), field('Type its name', input('name', { required: true }))],
  async act({ name }) {
    if (name !== topic.name) throw new Error(`That is not its name, which is ${topic.name}.`);
    await send('DELETE', path`topics/${name}`);
    view.go(href('topics'));
    return `Topic ${name} is deleted.`;
  },
});
