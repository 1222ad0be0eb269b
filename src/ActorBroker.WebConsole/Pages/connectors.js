import { get, href, path, send } from './api.js';
import { h } from './dom.js';
import { compact, number, shorten, size } from './format.js';
import { actionDialog } from './forms.js';
import { badge, button, card, empty, facts, heading, live, muted, notice } from './widgets.js';

const tones = { running: 'ok', starting: 'accent', stalled: 'warning', paused: null, failing: 'error' };

export const stateOf = ({ goal, status }) => goal === 'delete' ? badge('deleting')
  : goal === 'run' && status?.state === 'paused' ? badge('disabled')
  : status ? badge(status.state, tones[status.state])
  : badge('waiting for a worker', 'warning');

const lagOf = lag => !lag ? muted('unknown') : lag.unit === 'bytes' ? size(lag.amount) : `${compact(lag.amount)} ${lag.unit}`;

export const connectorsPage = view => [
  heading(view, 'Connectors'),
  live(view, () => get('connectors', {}, view.signal), connectors => connectors.length
    ? h('div.cards', connectors.map(connector => connectorCard(view, connector)))
    : card(null, empty('No connectors yet.', 'Create a source or sink with ', h('code', 'actorbroker connect'), '.'))),
];

function connectorCard(view, connector) {
  const { name, status, goal } = connector;
  const deadLetters = status?.deadLetters > 0 ? h('a', { href: href(path`dead-letters/${`${name}-dead-letters`}`) }, number(status.deadLetters)) : number(status?.deadLetters);
  const controlButton = (verb, what) => button(verb, () => control(view, connector, verb, what), 'small', `${verb} ${name}`);
  return h('section.card.node.connector',
    h('div.card-bar', h('h2', name), stateOf(connector)),
    h('div.stack.inset',
      muted([connector.kind, status && `on ${status.worker}`, connector.workers !== 'main' && `of group ${connector.workers}`].filter(Boolean).join(' · ')),
      facts(['Lag', lagOf(status?.lag)], ['Records', number(status?.records)], ['Dead letters', deadLetters], ['Failures', number(status?.failures)]),
      connector.kind === 'link' && h('a', { href: href('links') }, 'Progress by topic'),
      status?.error && notice('error', shorten(status.error, 1000)),
      status?.lag?.alarm && status.lag.alarm !== status.error && notice('warning', shorten(status.lag.alarm, 1000)),
      status?.lag?.waiting && muted(shorten(status.lag.waiting, 1000)),
      connector.mayControl && goal !== 'delete' && h('div.chips', goal === 'pause'
        ? controlButton('Resume', 'The connector resumes from its offsets.')
        : [controlButton('Pause', 'The connector stops and keeps its offsets.'), controlButton('Restart', 'The connector restarts from its offsets.')])));
}

const control = (view, { workers, name }, verb, what) => actionDialog(view, {
  title: `${verb} ${name}`,
  verb,
  content: h('p', what),
  async act() {
    await send('POST', path`connectors/${workers}/${name}`, { action: verb.toLowerCase() });
    return `Request sent to the worker of ${name}.`;
  },
});
