import { get, href, path, send } from './api.js';
import { createConnector, deleteConnector, editConnector } from './connector-form.js';
import { stateOf } from './connector-state.js';
import { h, update } from './dom.js';
import { compact, number, shorten, size } from './format.js';
import { actionDialog } from './forms.js';
import { button, card, empty, facts, heading, live, muted, notice } from './widgets.js';

export { stateOf };

// A topic's settings manage its table, and `connect verify` its jobs.
const managedKinds = ['table', 'verify'];

const lagOf = lag => !lag || lag.unit === 'unknown' ? muted('unknown')
  : lag.unit === 'bytes' ? size(lag.amount)
  : `${compact(lag.amount)} ${lag.amount === 1 ? lag.unit.replace(/s$/, '') : lag.unit}`;

export function connectorsPage(view) {
  const actions = h('div');
  let access;

  /** The list leaves out what the user may not see, so only a group of workers can tell "none" from "not allowed". */
  async function load() {
    const connectors = await get('connectors', {}, view.signal);
    const workers = (connectors.find(each => each.workers === 'main' && each.mayControl) ?? connectors.find(each => each.mayControl) ?? connectors[0])?.workers ?? 'main';
    access ??= await get(path`connectors/${workers}`, {}, view.signal).catch(failure => failure.status === 403 ? { refusal: failure.message } : Promise.reject(failure));
    update(actions, access.mayControl && button('Create connector', () => createConnector(view, workers, access.sections), 'primary'));
    return connectors;
  }

  return [
    heading(view, 'Connectors', { actions }),
    live(view, load, connectors => connectors.length ? h('div.cards', connectors.map(connector => connectorCard(view, connector)))
      : card(null, access.refusal ? empty('You may not see the connectors.', access.refusal)
        : empty('No connectors yet.', 'A source copies data from another system into topics, and a sink copies topics into another system.'))),
  ];
}

function connectorCard(view, connector) {
  const { name, status } = connector;
  const deadLetters = status?.deadLetters > 0 ? h('a', { href: href(path`dead-letters/${`${name}-dead-letters`}`) }, number(status.deadLetters)) : number(status?.deadLetters);
  return h('section.card.node.connector',
    h('div.card-bar', h('h2', name), stateOf(connector)),
    h('div.stack.inset',
      muted([connector.kind, status && `on ${status.worker}`, connector.workers !== 'main' && `of group ${connector.workers}`].filter(Boolean).join(' · ')),
      facts(['Lag', lagOf(status?.lag)], ['Records', number(status?.records)], ['Dead letters', deadLetters], ['Failures', number(status?.failures)]),
      connector.kind === 'link' && h('a', { href: href('links') }, 'Progress by topic'),
      status?.error && notice('error', shorten(status.error, 1000)),
      status?.lag?.alarm && status.lag.alarm !== status.error && notice('warning', shorten(status.lag.alarm, 1000)),
      status?.lag?.waiting && muted(shorten(status.lag.waiting, 1000)),
      connector.mayControl && h('div.chips', buttonsOf(view, connector))));
}

function buttonsOf(view, connector) {
  const { name, kind, goal } = connector;
  const action = (verb, act, style) => button(verb, act, `small ${style ?? ''}`, `${verb} ${name}`);
  const controlButton = (verb, what) => action(verb, () => control(view, connector, verb, what));
  if (goal === 'delete') return action('Force deletion', () => deleteConnector(view, connector, true), 'risky');
  return [
    goal === 'pause' ? controlButton('Resume', 'The connector resumes from its offsets.')
      : [controlButton('Pause', 'The connector stops and keeps its offsets.'), controlButton('Restart', 'The connector restarts from its offsets.')],
    !managedKinds.includes(kind) && [action('Edit', () => editConnector(view, connector)), action('Delete', () => deleteConnector(view, connector, false), 'risky')],
  ];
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
