import { get, href } from './api.js';
import { rateCharts, spark } from './charts.js';
import { h } from './dom.js';
import { byteRate, count, number, rate, size } from './format.js';
import { diskOf, stateOf } from './nodes.js';
import { card, empty, groupLink, heading, listed, live, muted, notice, table, topicLink } from './widgets.js';

export const overviewPage = view => [
  heading(view, 'Overview'),
  live(view, () => get('overview', {}, view.signal), overview => [
    health(overview),
    rateCharts(overview.rates),
    h('div.halves', lags(overview), busiest(overview)),
    overview.nodes && nodes(overview.nodes),
  ]),
];

function health({ troubles, topics, partitions, groups, bytes }) {
  const totals = muted([count(topics, 'topic'), count(partitions, 'partition'), count(groups, 'group'), size(bytes)].join(' · '));
  if (!troubles.length) return notice('ok', h('p.strong', 'All is well'), totals);
  return notice(troubles[0].severity,
    h('p.strong', troubles.length === 1 ? 'One thing needs attention' : `${troubles.length} things need attention`),
    h('ul', troubles.map(trouble => h('li', trouble.text, ' ', listed(trouble.topics.map(topicLink))))),
    h('a', { href: href('why') }, 'See why'));
}

const lags = ({ worstLags, groups }) => card('Worst lags', !worstLags.length
  ? empty(groups ? 'No group is behind.' : 'No consumer groups yet.')
  : table('Worst lags', [
    { title: 'Group', look: 'grow', cell: group => groupLink(group.name) },
    { title: 'Trend', cell: group => spark(group.trend, number) },
    { title: 'Lag', look: 'number', cell: group => number(group.lag) },
  ], worstLags));

const busiest = overview => card('Busiest topics', !overview.busiest.length
  ? empty('No traffic at the moment.', h('a', { href: href('topics') }, overview.topics ? 'See all topics' : 'Create the first topic'))
  : table('Busiest topics', [
    { title: 'Topic', look: 'grow', cell: topic => topicLink(topic.name) },
    { title: 'In', look: 'number', cell: topic => rate(topic.rates.recordsIn) },
    { title: 'Out', look: 'number', cell: topic => rate(topic.rates.recordsOut) },
  ], overview.busiest));

const nodes = all => card('Nodes', table('Nodes', [
  { title: 'Node', look: 'whole', cell: node => h('a', { href: href('nodes') }, `Node ${node.id}`) },
  { title: 'State', cell: stateOf },
  { title: 'Leads', look: 'number wide', cell: node => number(node.leaders) },
  { title: 'In', look: 'number wide', cell: node => node.rates && byteRate(node.rates.bytesIn) },
  { title: 'Out', look: 'number wide', cell: node => node.rates && byteRate(node.rates.bytesOut) },
  { title: 'Disk', look: 'third', cell: diskOf },
], all));
