import { get, href, path, send } from './api.js';
import { h } from './dom.js';
import { actionDialog, field, input } from './forms.js';
import { badge, button, card, empty, muted, pager, table } from './widgets.js';

export const userList = (view, page, mayChange) => card(null, !page.total ? empty(view.query.filter ? 'No matching users.' : 'No users yet.') : table('Users', [
  { title: 'User', style: 'grow', cell: user => [
    h('a', { href: href('security/acls', { filter: `User:${user.name}` }), title: 'Its ACLs' }, user.name), ' ', user.isSuperUser && badge('super-user', 'accent')] },
  { title: 'Mechanisms', style: 'wide whole', cell: user => muted(user.mechanisms.join(', ') || 'defined in the node’s settings') },
  mayChange && { cell: ({ name, mechanisms }) => mechanisms.length > 0 && h('div.actions',
    button('Password', () => setPassword(view, name), 'small', `Password of ${name}`),
    button('Delete', () => remove(view, name), 'small risky', `Delete ${name}`)) },
], page.items), pager(view, page));

export const setPassword = (view, existing) => actionDialog(view, {
  title: existing ? `Change the password of ${existing}` : 'Create a user',
  verb: existing ? 'Save' : 'Create',
  content: [
    !existing && field('Name', input('name', { required: true })),
    field('Password', input('password', { required: true, type: 'password', autocomplete: 'new-password' })),
    field('Repeat the password', input('repeated', { required: true, type: 'password', autocomplete: 'new-password' })),
  ],
  async act({ name = existing, password, repeated }) {
    if (password !== repeated) throw new Error('The passwords differ.');
    if (!existing && (await get('users', { filter: name, take: 1000 })).items.some(user => user.name === name && user.mechanisms.length)) {
      throw new Error(`User ${name} exists already.`);
    }
    await send('PUT', path`users/${name}`, { password });
    return existing ? `The password of ${name} is changed.` : `User ${name} is created.`;
  },
});

const remove = (view, name) => actionDialog(view, {
  title: `Delete ${name}`,
  verb: 'Delete permanently',
  isDangerous: true,
  content: h('p', 'Its connections are closed. Its ACLs and quotas stay.', name === view.session.user && ' You are logged in as this user.'),
  async act() {
    await send('DELETE', path`users/${name}`);
    return `User ${name} is deleted.`;
  },
});
