import { get, href } from './api.js';
import { rateCharts, spark } from './charts.js';
import { h } from './dom.js';
import { byteRate, count, number, rate, size } from './format.js';
import { banner, loadHealth } from './health.js';
import { diskOf, stateOf } from './nodes.js';
import { card, empty, groupLink, heading, known, live, muted, table, topicLink, unreadOf } from './widgets.js';

export const overviewPage = view => [
  heading(view, 'Overview'),
  live(view, () => Promise.all([get('overview', {}, view.signal), loadHealth(view.signal)]), ([overview, health]) => [
    banner(overview.troubles, health, totalsOf(overview)),
    rateCharts(overview.rates),
    h('div.halves', lags(overview), busiest(overview)),
    overview.nodes && nodes(overview.nodes),
  ]),
];

const totalsOf = ({ topics, partitions, internalPartitions, groups, knowsAllGroups, bytes, bytesOnDisk }) => muted([
  count(topics, 'topic'),
  count(partitions + internalPartitions, 'partition') + (internalPartitions ? ` (${number(internalPartitions)} internal)` : ''),
  (knowsAllGroups ? '' : 'at least ') + count(groups, 'group'),
  bytesOnDisk != null ? `${size(bytesOnDisk)} on disk` : bytes != null ? `${size(bytes)} without replicas` : 'size unknown',
].join(' · '));

const lags = ({ worstLags, groups, knowsAllGroups }) => card('Worst lags', !worstLags.length
  ? empty(!knowsAllGroups ? 'Unknown: a group coordinator is unavailable.' : groups ? 'No group is behind.' : 'No consumer groups yet.')
  : table('Worst lags', [
    { title: 'Group', style: 'grow', cell: group => groupLink(group.name) },
    { title: 'Trend', cell: group => spark(group.unreadTrend, number) },
    { title: 'Lag', style: 'number', cell: unreadOf },
  ], worstLags));

const busiest = overview => card('Busiest topics', !overview.busiest.length
  ? empty(overview.rates.recordsIn.at(-1) == null ? 'Rates are not known yet.' : 'No traffic at the moment.',
    h('a', { href: href('topics') }, overview.topics ? 'See all topics' : 'Create the first topic'))
  : table('Busiest topics', [
    { title: 'Topic', style: 'grow', cell: topic => topicLink(topic.name) },
    { title: 'In', style: 'number', cell: topic => rate(topic.rates.recordsIn) },
    { title: 'Out', style: 'number', cell: topic => rate(topic.rates.recordsOut) },
  ], overview.busiest));

const nodes = all => card('Nodes', table('Nodes', [
  { title: 'Node', style: 'whole', cell: node => h('a', { href: href('nodes') }, `Node ${node.id}`) },
  { title: 'State', cell: stateOf },
  { title: 'Leads', style: 'number wide', cell: node => number(node.leaders) },
  { title: 'In', style: 'number wide', cell: node => known(node.rates?.bytesIn, byteRate) },
  { title: 'Out', style: 'number wide', cell: node => known(node.rates?.bytesOut, byteRate) },
  { title: 'Disk', style: 'third', cell: diskOf },
], all));
