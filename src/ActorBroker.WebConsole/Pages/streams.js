import { get, href, path } from './api.js';
import { h } from './dom.js';
import { count, none, number, rate, shorten } from './format.js';
import { graphOf } from './graph.js';
import { badge, card, empty, facts, heading, known, live, pager, table } from './widgets.js';

const stateOf = stream => stream.members ? badge(count(stream.members, 'member'), 'ok') : badge('not running');

const metricColumns = [
  { title: 'Reads', style: 'number wide', cell: each => rate(each.readRate) },
  { title: 'Writes', style: 'number wide', cell: each => rate(each.writeRate) },
  { title: 'Lag', style: 'number', cell: each => known(each.lag, number) },
];

export const streamsPage = view => [
  heading(view, 'Streams'),
  live(view, () => get('streams', view.query, view.signal), page => card(null, !page.total
    ? empty('No stream topologies yet.', 'A topology appears when an application runs it with ActorBroker.Streams.')
    : table('Streams', [
      { title: 'Topology', style: 'grow', cell: stream => h('a', { href: href(path`streams/${stream.name}`) }, stream.name) },
      { title: 'State', cell: stateOf },
      ...metricColumns,
    ], page.items), pager(view, page))),
];

export const streamPage = (view, name) => [
  heading(view, name, { crumb: ['Streams', 'streams'], actions: h('a.button', { href: href(path`groups/${name}`) }, 'Open group') }),
  live(view, () => get(path`streams/${name}`, {}, view.signal), ({ stream, parts, members }) => [
    facts(['State', stateOf(stream)], ['Reads', rate(stream.readRate)], ['Writes', rate(stream.writeRate)], ['Lag', known(stream.lag, number)]),
    card('Topology', parts.length ? graphOf(parts) : empty('No member has reported its topology yet.')),
    members.length > 0 && card('Members', table('Members', [
      { title: 'Member', style: 'grow', cell: member => shorten(member.name, 200) },
      { title: 'Stores at', style: 'wide whole', cell: member => shorten(member.address ?? none, 100) },
      { title: 'Partitions', style: 'number', cell: member => number(member.partitions) },
      ...metricColumns,
    ], members)),
  ]),
];
