// Users, ACLs and quotas.
import { aclList, addAcls } from './acls.js';
import { get } from './api.js';
import { h } from './dom.js';
import { editQuota, quotaList } from './quotas.js';
import { setPassword, userList } from './users.js';
import { button, empty, filterField, heading, live, tabBar } from './widgets.js';

const tabs = {
  users: { title: 'Users', reads: 'describe', changes: 'alter', list: userList, verb: 'Create user', add: setPassword },
  acls: { title: 'ACLs', reads: 'describe', changes: 'alter', list: aclList, verb: 'Add ACLs', add: addAcls },
  quotas: { title: 'Quotas', reads: 'describe-configs', changes: 'alter-configs', list: quotaList, verb: 'Add quota', add: editQuota },
};

export function securityPage(view, name) {
  if (!Object.hasOwn(tabs, name)) name = 'users';
  const { reads, changes, list, verb, add } = tabs[name];
  const mayChange = view.session.may.includes(changes);
  return [
    heading(view, 'Security', { actions: mayChange && button(verb, () => add(view), 'primary') }),
    tabBar('Security', Object.entries(tabs).map(([key, { title }]) => [title, `security/${key}`, key === name])),
    !view.session.may.includes(reads) ? empty(`This needs the ${reads} permission on the cluster.`) : [
      h('div.toolbar', filterField(view, 'Filter by name')),
      live(view, () => get(name, view.query, view.signal), loaded => list(view, loaded, mayChange)),
    ],
  ];
}
