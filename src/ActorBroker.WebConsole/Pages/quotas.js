import { send } from './api.js';
import { h } from './dom.js';
import { byteRate, numberOrNull, rate } from './format.js';
import { actionDialog, field, input, row } from './forms.js';
import { button, card, empty, muted, pager, table } from './widgets.js';

const types = { user: 'User', 'client-id': 'Client ID', ip: 'IP address' };

// By Kafka's names: title, unit and format.
const kinds = {
  producer_byte_rate: ['Produce', 'bytes/s', byteRate],
  consumer_byte_rate: ['Fetch', 'bytes/s', byteRate],
  request_percentage: ['Request time', '% of a thread', value => `${value}%`],
  controller_mutation_rate: ['Partition changes', 'per second', rate],
  connection_creation_rate: ['New connections', 'per second and IP', rate],
};

const nameOf = ({ entity }) => Object.entries(entity).map(([type, name]) => `${types[type]} ${name ?? '(default)'}`).join(', ');

export const quotaList = (view, page, mayChange) => card(null, !page.total ? empty(view.query.filter ? 'No matching quotas.' : 'No quotas yet.') : table('Quotas', [
  { title: 'Applies to', style: 'half', cell: nameOf },
  { title: 'Limits per node', cell: ({ limits }) => Object.entries(kinds).map(([name, [title, , format]]) => name in limits && h('p', muted(title), ' ', format(limits[name]))) },
  mayChange && { style: 'number', cell: quota => button('Change', () => editQuota(view, quota), 'small', `Change ${nameOf(quota)}`) },
], page.items), pager(view, page));

export const editQuota = (view, quota) => actionDialog(view, {
  title: quota ? `Quota of ${nameOf(quota)}` : 'Add a quota',
  verb: 'Save',
  style: 'large',
  content: [
    !quota && row(Object.entries(types).map(([type, title]) => field(title, input(type)))),
    h('small', quota ? 'Empty a field to remove its limit.' : 'Name a user, a client ID, both, or an IP address. * sets the default for all without a quota of their own.'),
    h('div.fields', Object.entries(kinds).map(([name, [title, unit]]) =>
      field(title, input(name, { type: 'number', min: 0, step: 'any', value: quota?.limits[name], placeholder: 'not set' }), unit))),
  ],
  async act(values) {
    const entity = quota?.entity ?? Object.fromEntries(Object.keys(types).filter(type => values[type]).map(type => [type, values[type] === '*' ? null : values[type]]));
    const names = Object.keys(kinds).filter(name => values[name] || quota?.limits[name] != null);
    if (!names.length) throw new Error('Give at least one limit.');
    await send('PATCH', 'quotas', { entity, limits: Object.fromEntries(names.map(name => [name, numberOrNull(values[name])])) });
    return 'The quota is saved.';
  },
});
