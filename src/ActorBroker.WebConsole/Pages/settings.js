// A topic's settings: its overrides first, then the most used ones.
import { get, path, send } from './api.js';
import { h } from './dom.js';
import { duration, none, size } from './format.js';
import { actionDialog, check, field, input } from './forms.js';
import { badge, button, filterField, live, muted, notice, table } from './widgets.js';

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

const hintOf = ({ name }) => name.endsWith('.ms') ? 'A duration, such as 30m, 12h or 7d. A plain number is in milliseconds.'
  : name.endsWith('.bytes') ? 'A size, such as 500 MiB or 10 GiB. A plain number is in bytes.'
  : null;

const changeOf = (setting, { value, isDefault }) => ({ [setting.name]: isDefault ? null : value });

const change = (view, topic, setting) => actionDialog(view, {
  title: `Change ${setting.name}`,
  verb: 'Save',
  content: [
    h('p', setting.description),
    field('Value', input('value', { value: setting.value }), hintOf(setting)),
    setting.source === 'topic' && check('Use the cluster’s default again', { name: 'isDefault' }),
  ],
  async review(values) {
    const { sentences, removesRecords } = await send('POST', path`topics/${topic.name}/settings/plan`, changeOf(setting, values));
    return sentences.length > 0 && {
      content: notice('warning', h('div.stack', sentences.map((text, i) => h(i ? 'p' : 'p.strong', text)))),
      verb: removesRecords ? 'Save and remove records' : 'Save this change',
    };
  },
  async act(values) {
    await send('PATCH', path`topics/${topic.name}/settings`, changeOf(setting, values));
    return `${setting.name} is changed.`;
  },
});
