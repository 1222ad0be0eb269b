import { get, href, path, send } from './api.js';
import { h } from './dom.js';
import { number, numberOrNull, rate, size } from './format.js';
import { area, actionDialog, check, field, input, pairs, row } from './forms.js';
import { badge, button, card, empty, filterField, heading, known, live, muted, pager, table, topicLink } from './widgets.js';

export function topicsPage(view) {
  const onchange = event => view.change({ internal: event.target.checked, skip: null });
  return [
    heading(view, 'Topics', { actions: view.session.mayCreateTopics && button('Create topic', () => create(view), 'primary') }),
    h('div.toolbar', filterField(view, 'Filter topics'), check('Internal topics', { checked: !!view.query.internal, onchange })),
    live(view, () => get('topics', view.query, view.signal), page => card(null, page.total ? list(view, page) : nothing(view), pager(view, page))),
  ];
}

export const healthOf = topic => topic.offline ? badge(`${number(topic.offline)} offline`, 'error')
  : topic.underReplicated ? badge(`${number(topic.underReplicated)} under-replicated`, 'warning')
  : null;

export const recordsOf = ({ records, cleanupPolicy }) => h('span',
  { title: 'End offsets minus start offsets. Transaction markers and compacted records are counted.' },
  records > 0 && cleanupPolicy.includes('compact') && '≤ ', known(records, number));

const nothing = view => view.query.filter
  ? empty('No matching topics.')
  : empty('No topics yet.', 'Create one here, or let a producer write to it.');

const list = (view, page) => table('Topics', [
  { title: 'Topic', sort: 'name', style: 'grow', cell: topic => [topicLink(topic.name), ' ', healthOf(topic)] },
  { title: 'Partitions', sort: 'partitions', style: 'number wide', cell: topic => number(topic.partitions) },
  { title: 'Replicas', style: 'number wide', cell: topic => topic.replicas },
  { title: 'Cleanup', style: 'whole wide', cell: topic => muted(topic.cleanupPolicy || 'none') },
  { title: 'Records', style: 'number', cell: recordsOf },
  { title: 'Size', sort: 'size', style: 'number', cell: topic => known(topic.bytes, size) },
  { title: 'In', sort: 'in', style: 'number wide', cell: topic => known(topic.rates?.recordsIn, rate) },
  { title: 'Out', sort: 'out', style: 'number wide', cell: topic => known(topic.rates?.recordsOut, rate) },
], page.items, { by: view.query.sort ?? 'name', change: sort => view.change({ sort, skip: null }) });

const create = view => actionDialog(view, {
  title: 'Create a topic',
  verb: 'Create',
  content: [
    field('Name', input('name', { required: true, maxlength: 249 }), 'Letters, digits, dots, hyphens and underscores.'),
    row(
      field('Partitions', input('partitions', { type: 'number', min: 1, placeholder: 'default' })),
      field('Replicas', input('replicas', { type: 'number', min: 1, max: 99, placeholder: 'default' }))),
    field('Settings', area('settings', { placeholder: 'retention.ms=7d\nretention.bytes=10 GiB' }), 'NAME=VALUE, one in each line.'),
  ],
  async act({ name, partitions, replicas, settings }) {
    const topic = { partitions: numberOrNull(partitions), replicas: numberOrNull(replicas), settings: Object.fromEntries(pairs(settings)) };
    await send('POST', path`topics/${name}`, topic);
    view.go(href(path`topics/${name}`));
    return `Topic ${name} is created.`;
  },
});
