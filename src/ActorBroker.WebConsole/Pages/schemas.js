// The schema registry: subjects, their versions, and compatibility.
import { get, href, path, send } from './api.js';
import { diff } from './diff.js';
import { h, replace, update } from './dom.js';
import { none } from './format.js';
import { area, actionDialog, field, input, row, select } from './forms.js';
import { indented, pretty } from './payload.js';
import { badge, button, card, empty, facts, filterField, heading, listed, live, notice, pager, table, topicLink } from './widgets.js';

export const typeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };
const everyMs = 10_000;
const colouredMax = 50_000;

const textOf = ({ schema, schemaType }) => schemaType === 'PROTOBUF' ? schema.replaceAll('\r\n', '\n') : indented(schema);
const block = (label, content) => h('pre.schema', { tabindex: 0, role: 'group', 'aria-label': label }, content);
const subjectLink = (subject, version) => h('a', { href: href(path`schemas/${subject}`, { version }) }, subject);

export const schemaText = each => block('Schema', each.schemaType === 'PROTOBUF' || each.schema.length > colouredMax ? textOf(each) : pretty(each.schema));

export const schemasPage = view => [
  view.query.id
    ? heading(view, `Schema ${view.query.id}`, { crumb: ['Schemas', 'schemas'], about: 'The subjects that have this schema.' })
    : heading(view, 'Schemas', { actions: button('Register schema', () => propose(view), 'primary') }),
  h('div.toolbar', filterField(view, 'Filter subjects')),
  subjectList(view, view.query),
];

export const subjectList = (view, query) => live(view, () => get('schemas', query, view.signal), page => card(null, !page.total
  ? empty(query.filter || query.id ? 'No matching subjects.' : 'No schemas yet.', 'Serializers register them as TOPIC-key and TOPIC-value.')
  : table('Subjects', [
    { title: 'Subject', style: 'half', cell: each => subjectLink(each.subject, query.id && each.version) },
    { title: 'Topic', style: 'wide', cell: each => each.topic ? topicLink(each.topic) : none },
    { title: 'Format', cell: each => badge(typeNames[each.schemaType]) },
    { title: 'Version', style: 'number', cell: each => each.version },
    { title: 'Schema ID', style: 'number wide', cell: each => each.id },
  ], page.items), pager(view, page)), everyMs);

export function subjectPage(view, subject) {
  const actions = h('div.actions');
  const read = version => get(path`schemas/${subject}`, { version }, view.signal);
  const choice = (label, name, options, chosen) =>
    select(name, options, chosen, { 'aria-label': label, onchange: event => view.change({ [name]: event.target.value }) });
  return [
    heading(view, subject, { crumb: ['Schemas', 'schemas'], actions }),
    live(view, () => Promise.all([read(view.query.version), view.query.compare ? read(view.query.compare) : null]), ([shown, other]) => {
      const { schema, versions, compatibility, topic } = shown;
      const [older, newer] = [schema, other?.schema].sort((a, b) => a.version - b.version);
      update(actions, button('Check a new version', () => propose(view, subject, shown), 'primary'));
      return [
        facts(['Format', typeNames[schema.schemaType]], ['Schema ID', schema.id], ['Compatibility', compatibility], topic && ['Topic', topicLink(topic)],
          schema.references && ['References', listed(schema.references.map(each => subjectLink(each.subject, each.version)))]),
        h('section.card',
          h('div.card-bar',
            h('h2', other ? `Changes from version ${older.version} to ${newer.version}` : 'Schema'),
            h('div.toolbar',
              choice('Version', 'version', versions.map(each => [each, `Version ${each}`]), schema.version),
              versions.length > 1 && choice('Compare with', 'compare', [['', 'Compare with …'], ...versions.map(each => [each, `Compare with ${each}`])], other?.schema.version))),
          h('div.inset', other ? block('Changes', diff(textOf(older), textOf(newer))) : schemaText(schema))),
      ];
    }, everyMs),
  ];
}

/** Checks a schema first, and then offers to register exactly that text. */
function propose(view, subject, { schema, mayRegister = true } = {}) {
  const verdict = h('div', { 'aria-live': 'polite' });
  let accepted = null;
  const { form, submit } = actionDialog(view, {
    title: subject ? `New version of ${subject}` : 'Register a schema',
    verb: 'Check compatibility',
    style: 'large',
    content: [
      !subject && row(field('Subject', input('name', { required: true, placeholder: 'orders-value' })), field('Format', select('type', Object.entries(typeNames)))),
      field('Schema', area('text', { rows: 18, required: true, value: schema && textOf(schema) })),
      verdict,
    ],
    async act(values) {
      const { name = subject, type = schema.schemaType, text } = values;
      const body = { schema: text, schemaType: type, references: schema?.references };
      if (accepted === JSON.stringify(values)) {
        const { version } = await send('POST', path`schemas/${name}`, body);
        view.go(href(path`schemas/${name}`, { version }));
        return `The schema is version ${version} of ${name}.`;
      }

      const { isCompatible, problems } = await send('POST', path`schemas/${name}/check`, body);
      show(isCompatible ? notice('ok', 'The schema is compatible.') : notice('error', `Not compatible: ${problems.join('; ')}`),
        isCompatible && mayRegister && JSON.stringify(values));
    },
  });

  function show(content, values) {
    accepted = values;
    replace(verdict, content);
    replace(submit, accepted ? 'Register' : 'Check compatibility');
  }

  form.addEventListener('input', () => show());
}
