// A topic's settings: its overrides first, then the most used ones.
import { get, path, send } from './api.js';
import { h } from './dom.js';
import { duration, none, size } from './format.js';
import { actionDialog, check, field, input } from './forms.js';
import { badge, button, filterField, live, muted, table } from './widgets.js';

const common = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'min.insync.replicas', 'max.message.bytes', 'compression.type', 'flush.policy',
  'remote.storage.enable', 'local.retention.ms', 'local.retention.bytes', 'table.enable', 'segment.bytes', 'segment.ms'];
const longMax = '9223372036854775807';
const sources = { topic: 'this topic', node: 'this node', cluster: 'the cluster', 'node-file': 'node’s file', 'built-in': 'built in', unknown: 'unknown' };

/** A number of milliseconds or bytes in readable units. */
function meaningOf({ name, value }) {
  if (name.includes('retention.') && value < 0) return name.startsWith('local.') && value === '-2' ? `as ${name.slice('local.'.length)}` : 'no limit';
  if (!/^\d{4,}$/.test(value) || value.length > 17) return null;
  return name.endsWith('.ms') ? duration(Number(value)) : name.endsWith('.bytes') ? size(Number(value)) : null;
}

const rankOf = ({ name, isIgnored }) => isIgnored ? common.length + 1 : common.includes(name) ? common.indexOf(name) : common.length;

const valueOf = setting => setting.value === longMax
  ? h('span', { title: longMax }, 'no limit')
  : [h('code', setting.value || none), meaningOf(setting) && muted(` · ${meaningOf(setting)}`)];

export function settingsTab(view, topic) {
  const isOwn = setting => setting.source === 'topic';
  const isWanted = setting => `${setting.name} ${setting.description}`.toLowerCase().includes(view.query.filter?.toLowerCase() ?? '');
  return [
    h('div.toolbar', filterField(view, 'Filter settings')),
    live(view, () => get(path`topics/${topic.name}/settings`, {}, view.signal), settings => h('section.card.settings', table('Settings', [
      { title: 'Setting', style: 'half', cell: setting => [h('code', setting.name), h('small.below', setting.description)] },
      { title: 'Value', cell: valueOf },
      { title: 'Set by', style: 'whole', cell: setting => isOwn(setting) ? badge(sources.topic, 'accent') : muted(sources[setting.source]) },
      topic.may('alter-configs') && { style: 'number', cell: setting => button('Change', () => change(view, topic, setting), 'small', `Change ${setting.name}`) },
    ], settings.filter(isWanted).sort((a, b) => isOwn(b) - isOwn(a) || rankOf(a) - rankOf(b))))),
  ];
}

const change = (view, topic, setting) => actionDialog(view, {
  title: `Change ${setting.name}`,
  verb: 'Save',
  content: [
    h('p', setting.description),
    field('Value', input('value', { value: setting.value }), `Applies to ${topic.name} immediately.`),
    setting.source === 'topic' && check('Use the cluster’s default again', { name: 'isDefault' }),
  ],
  async act({ value, isDefault }) {
    await send('PATCH', path`topics/${topic.name}/settings`, { [setting.name]: isDefault ? null : value });
    return `${setting.name} is changed.`;
  },
});
