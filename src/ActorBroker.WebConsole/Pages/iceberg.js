// A topic's Iceberg table.
import { get, href, path, send } from './api.js';
import { stateOf } from './connectors.js';
import { h } from './dom.js';
import { clock, count, moment, number, shorten, size } from './format.js';
import { actionDialog } from './forms.js';
import { badge, button, card, empty, facts, known, live, muted, notice } from './widgets.js';

export function tableTab(view, topic) {
  if (!topic.may('read')) return empty('You may not read this topic, or its table.');
  return live(view, () => get(path`topics/${topic.name}/table`, {}, view.signal), table => [
    table.isEnabled || table.version
      ? tableCard(topic, table)
      : card(null, empty('This topic has no table.', 'An Iceberg table makes its records available to SQL engines.')),
    !table.isEnabled && topic.may('alter-configs') && h('div', button('Enable the table', () => enable(view, topic))),
  ]);
}

const line = (title, text) => h('div.payload', h('h3', title), h('pre', { tabindex: 0, role: 'group', 'aria-label': title }, text));

const tableCard = (topic, { isEnabled, status, version, deadLetters }) => h('section.card',
  h('div.card-bar', h('h2', 'Iceberg table'), isEnabled ? stateOf({ status }) : badge('disabled')),
  h('div.stack.inset',
    status?.error && notice('error', shorten(status.error, 1000)),
    status?.lag?.alarm && status.lag.alarm !== status.error && notice('warning', shorten(status.lag.alarm, 1000)),
    !version ? muted('The table has no commit yet.') : [
      facts(['Rows', known(version.rows, number)], ['Files', known(version.files, number)], ['Size', known(version.bytes, size)],
        isEnabled && [status ? `Lag at ${clock(status.time)}` : 'Lag', known(status?.lag?.amount, amount => count(amount, 'record'))],
        ['Last commit', moment(version.committed)], ['Mode', version.mode], ['Partitioned by', version.partitioning]),
      line('Metadata file', version.metadata),
      line('Query', `actorbroker query 'select * from "${topic.name}" limit 10'`),
    ],
    deadLetters && h('p', h('a', { href: href(path`dead-letters/${deadLetters}`) }, 'Records that the table rejected'))));

const enable = (view, { name }) => actionDialog(view, {
  title: `Enable the table of ${name}`,
  verb: 'Enable',
  content: h('p', 'This sets ', h('code', 'table.enable=true'), '. Retention then keeps records until they are in the table. Review the other ',
    h('a', { href: href(path`topics/${name}/settings`, { filter: 'table.' }) }, 'table settings'), ' first.'),
  async act() {
    await send('PATCH', path`topics/${name}/settings`, { 'table.enable': 'true' });
    return 'The table is enabled.';
  },
});
