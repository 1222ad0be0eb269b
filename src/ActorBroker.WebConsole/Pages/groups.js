import { get, href, path, send } from './api.js';
import { chart, spark } from './charts.js';
import { h, update } from './dom.js';
import { count, none, number, shorten } from './format.js';
import { ask } from './forms.js';
import { resetOffsets } from './reset.js';
import { badge, button, card, empty, facts, filterField, groupLink, heading, known, lagOf, listed, live, muted, pager, table, topicLink } from './widgets.js';

const stateOf = ({ state }) => state === 'Stable' ? badge('stable', 'ok')
  : state === 'Empty' ? badge('no members')
  : state ? badge('rebalancing', 'warning')
  : badge('unknown');

export const groupsPage = view => [
  heading(view, 'Groups'),
  h('div.toolbar', filterField(view, 'Filter groups')),
  live(view, () => get('groups', view.query, view.signal), page => card(null,
    page.total ? groupTable(view, page) : empty(view.query.filter ? 'No matching groups.' : 'No consumer groups yet.'),
    pager(view, page))),
];

const topicsOf = group => [listed(group.topics.slice(0, 3).map(topicLink)), group.topicCount > 3 && muted(` and ${number(group.topicCount - 3)} more`)];

export const groupTable = (view, page) => table('Groups', [
  { title: 'Group', sort: 'name', look: 'third', cell: group => groupLink(group.name) },
  { title: 'State', cell: stateOf },
  { title: 'Topics', look: 'third wide', cell: topicsOf },
  { title: 'Trend', look: 'wide', cell: group => spark(group.trend, number) },
  { title: 'Lag', sort: 'lag', look: 'number', cell: lagOf },
], page.items, { by: view.query.sort ?? 'lag', change: sort => view.change({ sort, skip: null }) });

export function groupPage(view, name) {
  const actions = h('div.actions');
  return [
    heading(view, name || '(no name)', { crumb: ['Groups', 'groups'], actions }),
    live(view, () => get(path`groups/${name}`, view.query, view.signal), told => {
      const { group, may } = told;
      update(actions,
        may.includes('delete') && button('Delete', () => remove(view, name), 'risky'),
        h('a.button', { href: href('why', { group: name }) }, 'History'),
        may.includes('read') && button('Reset offsets', () => resetOffsets(view, group), 'primary'));
      return [
        facts(['State', stateOf(group)], ['Members', number(told.memberCount)], ['Topics', number(group.topicCount)], told.isShare ? ['Type', 'share group'] : ['Assignor', shorten(told.assignor, 40) || none]),
        chart('Lag', group.trend, number, { now: lagOf(group), tone: 'tall' }),
        partitions(view, told),
        members(told),
      ];
    }),
  ];
}

function partitions(view, told) {
  const readerOf = ({ member, topic, partition }) => {
    const sharing = told.members.filter(each => each.partitions.includes(`${topic}-${partition}`)).length;
    if (told.isShare && sharing > 1) return count(sharing, 'member');
    const reader = told.members.find(each => each.id === member);
    return member == null ? muted('nobody') : shorten(reader?.instance ?? reader?.client ?? member, 60);
  };
  const waiting = each => href(path`topics/${each.topic}`, { partition: each.partition, offset: each.committed, order: 'oldest' });
  return card('Partitions', !told.partitions.total ? empty('It has no partitions, and no offsets.') : table('Partitions', [
    { title: 'Partition', look: 'grow', cell: each => h('a', { href: waiting(each), title: 'Records from the committed offset' }, `${each.topic}-${each.partition}`) },
    { title: 'Read by', look: 'wide whole', cell: readerOf },
    { title: told.isShare ? 'Start' : 'Committed', look: 'number wide', cell: each => number(each.committed) },
    { title: 'End', look: 'number wide', cell: each => known(each.end, number) },
    { title: 'Trend', cell: each => spark(each.trend, number) },
    { title: 'Lag', look: 'number', cell: each => each.committed == null ? none : lagOf(each) },
  ], told.partitions.items), pager(view, told.partitions));
}

const members = told => card('Members', !told.memberCount ? empty('The group has no members.') : table('Members', [
  { title: 'Client', look: 'third', cell: member => [shorten(member.instance ?? member.client, 100), h('small.below', shorten(member.id, 100))] },
  { title: 'Address', look: 'wide whole', cell: member => member.host },
  { title: 'Partitions', look: 'grow', cell: member => member.partitionCount > 12 ? count(member.partitionCount, 'partition') : member.partitions.join(', ') || none },
], told.members));

const remove = (view, name) => ask(view, {
  title: 'Delete the group',
  verb: 'Delete permanently',
  isDangerous: true,
  content: h('p', 'This deletes its committed offsets. Its consumers will start as a new group.'),
  async act() {
    await send('DELETE', path`groups/${name}`);
    view.go(href('groups'));
    return 'The group is deleted.';
  },
});
