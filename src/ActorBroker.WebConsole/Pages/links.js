// Cluster links: how far a migration has come.
import { get } from './api.js';
import { stateOf } from './connectors.js';
import { h } from './dom.js';
import { moment, number, shorten } from './format.js';
import { badge, bar, card, empty, facts, filterField, heading, known, lagOf, live, notice, pager, table, topicLink } from './widgets.js';

const tones = { copying: 'accent', following: 'ok', retrying: 'warning', stopped: 'error', promoting: 'accent' };

export const linksPage = view => [
  heading(view, 'Links', { about: 'Topics that are copied from another cluster, for a migration or a standby.' }),
  h('div.toolbar', filterField(view, 'Filter topics')),
  live(view, () => get('links', view.query, view.signal), links => links.length
    ? links.map(link => linkCard(view, link))
    : card(null, empty('No links yet.', 'Create one with ', h('code', 'actorbroker migrate start'), '.')), 3000),
];

function progressOf({ name, state, lag, copied }) {
  const percent = lag == null || copied == null ? null : lag ? Math.floor(100 * copied / (copied + lag)) : 100;
  return known(percent, () => h('div.gauge', bar(`Progress of ${name}`, percent, 100, tones[state]), h('small', `${percent}%`)));
}

function linkCard(view, { connector, updated, states, topics, omissions }) {
  const { name, status } = connector;
  const { following = 0, promoted = 0 } = states;
  const total = Object.values(states).reduce((sum, each) => sum + each, 0);
  const isRunning = status?.state === 'running';
  const current = topic => isRunning || topic.state === 'promoted' ? topic : { ...topic, state: 'stopped' };
  return h('section.card',
    h('div.card-bar', h('h2', name), stateOf(connector)),
    h('div.stack.inset',
      facts(['Topics', number(total)], ['Caught up', known(isRunning ? following + promoted : null, number)], ['Promoted', number(promoted)], ['Last report', moment(updated)]),
      status?.error && notice('error', shorten(status.error, 1000)),
      omissions.length > 0 && notice('warning', h('ul', omissions.map(text => h('li', shorten(text, 500))))),
      isRunning && following > 0 && following + promoted === total
        && notice('ok', 'All topics have caught up. To cut over, stop their clients and run ', h('code', 'actorbroker migrate promote'), '.')),
    !topics.total ? empty(total ? 'No matching topics.' : 'The link has not reported any topic yet.') : table(`Topics of ${name}`, [
      { title: 'Topic', style: 'half', cell: topic => [topicLink(topic.name), h('small.below', shorten(topic.detail, 500))] },
      { title: 'State', cell: ({ state }) => badge(state, tones[state]) },
      { title: 'Offsets copied', style: 'third wide', cell: progressOf },
      { title: 'Lag', style: 'number', cell: ({ lag, state }) => lagOf({ lag, isStale: state === 'stopped' || state === 'retrying' }) },
    ], topics.items.map(current)),
    pager(view, topics));
}
