// The dialogs that create, edit and delete a connector.
import { get, path, queryOf, send } from './api.js';
import { settingFields } from './connector-settings.js';
import { h, replace } from './dom.js';
import { actionDialog, check, dialog, field, input, row, select } from './forms.js';
import { notice } from './widgets.js';

const otherKind = '';

// As in the catalog. Browsers need the hyphen escaped.
const namePattern = { required: true, maxlength: 40, pattern: '[a-z0-9\\-]+', title: 'Lowercase letters, digits and hyphens' };

const effectsOf = effects => notice('warning', effects.length === 1 ? effects[0] : h('ul.effects', effects.map(text => h('li', text))));
const secretsHint = () => h('small', 'Secrets are not stored. Write ', h('code', '{env:CONNECT_NAME}'), ' for a variable of the workers, or ',
  h('code', '{file:NAME}'), ' for a file in their secrets directory.');

/** Shows why a dialog cannot open, such as a connector that was deleted meanwhile. */
const opening = (view, title, open) => open().catch(failure => failure.name === 'AbortError' || dialog(view, title, notice('error', failure.message)));

/** The node answers when the worker has started the connector, which can take some seconds. */
async function awaitWorker(status, request) {
  replace(status, 'Waiting for the worker …');
  try {
    return (await request).message;
  } finally {
    replace(status);
  }
}

const statusLine = () => h('div.muted', { role: 'status' });

export function createConnector(view, workers, sections) {
  // `migrate start` creates links, after its own checks.
  const kinds = sections.filter(({ title, kinds: [first] }) => title === first && title !== 'link').map(({ title }) => [title, title]);
  const kind = select('kind', [...kinds, [otherKind, 'a kind of your own']], kinds[0][0], { onchange: showKind });
  const [ownKind, settings, status] = [h('div'), h('div'), statusLine()];
  let fields;

  function showKind() {
    fields = settingFields(sections, kind.value);
    replace(ownKind, kind.value === otherKind && field('Name of the kind', input('ownKind', { required: true }), 'As your worker has registered it.'));
    replace(settings, fields.element);
  }

  showKind();
  actionDialog(view, {
    title: 'Create a connector',
    verb: 'Create',
    style: 'large',
    content: [
      h('div.stack.connector-fields',
        row(field('Kind', kind), field('Name', input('name', namePattern)), field('Group of workers', input('workers', { ...namePattern, value: workers }))),
        ownKind, settings, secretsHint()),
      status,
    ],
    act: values => awaitWorker(status,
      send('POST', path`connectors/${values.workers}`, { name: values.name, kind: values.ownKind ?? values.kind, settings: fields.changes() })),
  });
}

export const editConnector = (view, { workers, name }) => opening(view, `Edit ${name}`, async () => {
  const route = path`connectors/${workers}/${name}`;
  const [{ sections }, stored] = await Promise.all([path`connectors/${workers}`, route].map(each => get(each, {}, view.signal)));
  const [fields, status] = [settingFields(sections, stored.kind, stored), statusLine()];
  const contentOf = ({ kind, settings, hidden }) => JSON.stringify([kind, Object.entries(settings).sort(), hidden.toSorted()]);
  const changeOf = values => ({ revision: stored.revision, settings: fields.changes(), reset: 'reset' in values });
  actionDialog(view, {
    title: `Edit ${name}`,
    verb: 'Save',
    style: 'large',
    content: [h('div.stack.connector-fields', fields.element, check('Reset the offsets, so that everything is delivered again', { name: 'reset' }), secretsHint()), status],
    async review(values) {
      // A pause, or the rollback of the last attempt, makes a new revision of the same settings, which is no conflict.
      const latest = await get(route, {}, view.signal);
      if (contentOf(latest) === contentOf(stored)) stored.revision = latest.revision;
      const change = changeOf(values);
      if (!change.reset && !Object.keys(change.settings).length) throw new Error('Nothing is changed.');
      const { effects } = await send('POST', `${route}/plan`, change);
      return effects.length > 0 ? { content: effectsOf(effects), verb: change.reset ? 'Reset and save' : 'Save anyway' } : null;
    },
    act: values => awaitWorker(status, send('PATCH', route, changeOf(values))),
  });
});

/** force: skips the cleanup at the source, for a connector whose deletion is stuck. */
export const deleteConnector = (view, { workers, name }, force) => opening(view, `Delete ${name}`, async () => {
  const [route, status] = [path`connectors/${workers}/${name}`, statusLine()];
  const { revision } = await get(route, {}, view.signal);
  const { effects } = await get(`${route}/deletion`, { force }, view.signal);
  actionDialog(view, {
    title: `Delete ${name}`,
    verb: 'Delete',
    isDangerous: true,
    content: [effectsOf(effects), h('p', force && 'Nothing is cleaned up at its source. ', 'Its settings are not kept, and there is no undo.'), status],
    act: () => awaitWorker(status, send('DELETE', route + queryOf({ revision, force }))),
  });
});
