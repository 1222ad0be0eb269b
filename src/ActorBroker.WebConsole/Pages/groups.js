import { get, href, path, send } from './api.js';
import { chart, spark } from './charts.js';
import { h, update } from './dom.js';
import { count, none, number, shorten } from './format.js';
import { actionDialog, check } from './forms.js';
import { resetOffsets } from './reset.js';
import { badge, button, card, empty, facts, filterField, groupLink, heading, known, listed, live, muted, pager, table, topicLink, unreadOf } from './widgets.js';

const stateOf = ({ state }) => state === 'Stable' ? badge('stable', 'ok')
  : state === 'Empty' ? badge('no members')
  : state ? badge('rebalancing', 'warning')
  : badge('unknown');

export const groupQuery = view => ({ ...view.query, sort: view.query.sort ?? 'unread' });

export const groupsPage = view => [
  heading(view, 'Groups'),
  h('div.toolbar', filterField(view, 'Filter groups'),
    check('Internal groups', { checked: !!view.query.internal, onchange: event => view.change({ internal: event.target.checked, skip: null }) })),
  live(view, () => get('groups', groupQuery(view), view.signal), page => card(null,
    page.total ? groupTable(view, page) : empty(view.query.filter ? 'No matching groups.' : 'No consumer groups yet.'),
    pager(view, page))),
];

const topicsOf = group => [listed(group.topics.slice(0, 3).map(topicLink)), group.topicCount > 3 && muted(` and ${number(group.topicCount - 3)} more`)];

export const groupTable = (view, page) => table('Groups', [
  { title: 'Group', sort: 'name', style: 'third', cell: group => [groupLink(group.name), group.isShare && [' ', badge('share group')]] },
  { title: 'State', cell: stateOf },
  { title: 'Topics', style: 'third wide', cell: topicsOf },
  { title: 'Trend', style: 'wide', cell: group => spark(group.unreadTrend, number) },
  { title: 'Lag', sort: 'unread', style: 'number', cell: unreadOf },
], page.items, { by: groupQuery(view).sort, change: sort => view.change({ sort, skip: null }) });

export function groupPage(view, name) {
  const actions = h('div.actions');
  return [
    heading(view, name || '(no name)', { crumb: ['Groups', 'groups'], actions }),
    live(view, () => get(path`groups/${name}`, view.query, view.signal), data => {
      const { group, may } = data;
      update(actions,
        may.includes('delete') && button('Delete', () => remove(view, name, data), 'risky'),
        h('a.button', { href: href('why', { group: name }) }, 'History'),
        may.includes('read') && button('Reset offsets', () => resetOffsets(view, group), 'primary'));
      return [
        facts(['State', stateOf(group)], ['Members', number(data.memberCount)], ['Topics', number(group.topicCount)], data.isShare ? ['Type', 'share group'] : ['Assignor', shorten(data.assignor, 40) || none]),
        chart('Lag', group.unreadTrend, number, { now: unreadOf(group), tone: 'tall' }),
        partitions(view, data),
        members(data),
      ];
    }),
  ];
}

function partitions(view, data) {
  const readerOf = ({ member, topic, partition }) => {
    const sharing = data.members.filter(each => each.partitions.includes(`${topic}-${partition}`)).length;
    if (data.isShare && sharing > 1) return count(sharing, 'member');
    const reader = data.members.find(each => each.id === member);
    return member == null ? muted('unassigned') : shorten(reader?.instance ?? reader?.client ?? member, 60);
  };
  const waiting = each => href(path`topics/${each.topic}`, { partition: each.partition, offset: each.committed, order: 'oldest' });
  return card('Partitions', !data.partitions.total ? empty('It has no partitions, and no offsets.') : table('Partitions', [
    { title: 'Partition', style: 'grow', cell: each => h('a', { href: waiting(each), title: 'Records from the committed offset' }, `${each.topic}-${each.partition}`) },
    { title: 'Read by', style: 'wide whole', cell: readerOf },
    { title: data.isShare ? 'Start' : 'Committed', style: 'number wide', cell: each => each.committed == null && !data.isShare ? muted('no commit') : number(each.committed) },
    { title: 'End', style: 'number wide', cell: each => known(each.end, number) },
    { title: 'Trend', cell: each => spark(each.unreadTrend, number) },
    { title: 'Lag', style: 'number', cell: each => data.isShare && each.committed == null ? none : unreadOf(each) },
  ], data.partitions.items), pager(view, data.partitions));
}

const members = data => card('Members', !data.memberCount ? empty('The group has no members.') : table('Members', [
  { title: 'Client', style: 'third', cell: member => [shorten(member.instance ?? member.client, 100), h('small.below', shorten(member.id, 100))] },
  { title: 'Address', style: 'wide whole', cell: member => member.host },
  { title: 'Partitions', style: 'grow', cell: member => member.partitionCount > 12 ? count(member.partitionCount, 'partition') : member.partitions.join(', ') || none },
], data.members));

const remove = (view, name, { group, partitions }) => actionDialog(view, {
  title: 'Delete the group',
  verb: 'Delete permanently',
  isDangerous: true,
  content: [
    h('p', `This deletes its offsets in ${count(partitions.total, 'partition')} of ${count(group.topicCount, 'topic')}, which no trash keeps.`),
    h('p', 'Its consumers will start as a new group, and read records again or skip them.', group.unread > 0 && ` It has ${count(group.unread, 'unread record')}.`),
  ],
  async act() {
    await send('DELETE', path`groups/${name}`);
    view.go(href('groups'));
    return 'The group is deleted.';
  },
});
