import { send } from './api.js';
import { h, replace } from './dom.js';
import { count } from './format.js';
import { actionDialog, check, field, input, row, select } from './forms.js';
import { badge, button, empty, muted, notice, pager, table } from './widgets.js';

const operations = {
  Topic: ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  Group: ['Read', 'Delete', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  Cluster: ['Create', 'Alter', 'Describe', 'ClusterAction', 'DescribeConfigs', 'AlterConfigs', 'IdempotentWrite'],
  TransactionalId: ['Write', 'Describe'],
};

const sentenceOf = acl => `${acl.isAllowed ? 'allow' : 'deny'} ${acl.principal} ${acl.operation} on ${acl.resource} ${acl.name}${acl.isPrefix ? '*' : ''}`;

export const aclList = (view, { isEnforced, acls }, mayChange) => [
  !isEnforced && notice('warning', 'Authorization is off, so ACLs have no effect. Set ', h('code', 'broker.security.authorization = on'), '.'),
  h('section.card.settings', !acls.total ? empty(view.query.filter ? 'No matching ACLs.' : 'No ACLs yet.') : table('ACLs', [
    { title: 'Principal', style: 'third', cell: ({ acl, warning }) => [acl.principal, warning && h('small.below', warning)] },
    { title: 'Permission', cell: ({ acl }) => badge(`${acl.isAllowed ? 'allow' : 'deny'} ${acl.operation}`, acl.isAllowed ? 'ok' : 'error') },
    { title: 'Resource', style: 'third', cell: ({ acl }) => [muted(acl.resource), ' ', h('code', acl.name), ' ', acl.isPrefix && badge('prefix')] },
    { title: 'Host', style: 'wide whole', cell: ({ acl }) => acl.host === '*' ? muted('any') : acl.host },
    mayChange && { style: 'number', cell: ({ acl }) => button('Delete', () => remove(view, acl), 'small risky', `Delete: ${sentenceOf(acl)}`) },
  ], acls.items), pager(view, acls)),
];

export function addAcls(view) {
  const choices = h('fieldset.columns');
  const name = field('Name', input('name', { placeholder: 'orders, orders* or *' }), 'A trailing * makes it a prefix.');
  const showFor = resource => {
    name.hidden = resource === 'Cluster';
    replace(choices, h('legend', 'Operations'), [...operations[resource], 'All'].map(value => check(value, { name: 'operation', value })));
  };
  showFor('Topic');
  actionDialog(view, {
    title: 'Add ACLs',
    verb: 'Add',
    style: 'large',
    content: [
      row(
        field('User', input('principal', { required: true, placeholder: 'a name, Group:NAME, or * for all' })),
        field('Permission', select('permission', [['allow', 'Allow'], ['deny', 'Deny']])),
        field('Host', input('host', { placeholder: 'any, 10.0.0.7 or 10.0.7.0/24' }))),
      row(field('Resource', select('resource', Object.keys(operations).map(each => [each, each]), 'Topic', { onchange: event => showFor(event.target.value) })), name),
      choices,
      h('small', 'A producer needs Write on its topic. A consumer needs Read on its topic and its group. Deny overrides allow.'),
    ],
    async act({ principal, permission, host, resource, name: given }, form) {
      const pattern = resource === 'Cluster' ? 'kafka-cluster' : given.trim();
      const isPrefix = /.\*$/.test(pattern);
      const acl = { principal: principal.trim(), resource, name: isPrefix ? pattern.slice(0, -1) : pattern, isPrefix, isAllowed: permission === 'allow', host: host.trim() || '*' };
      const acls = new FormData(form).getAll('operation').map(operation => ({ ...acl, operation }));
      if (!acls.length) throw new Error('Choose at least one operation.');
      await send('POST', 'acls', acls);
      return `${count(acls.length, 'ACL')} added.`;
    },
  });
}

const remove = (view, acl) => actionDialog(view, {
  title: 'Delete the ACL',
  verb: 'Delete',
  isDangerous: true,
  content: h('p', h('code', sentenceOf(acl))),
  async act() {
    await send('POST', 'acls/delete', [acl]);
    return 'The ACL is deleted.';
  },
});
