// The fields for a connector's settings, built from the definitions that also generate the manual's reference.
import { h } from './dom.js';
import { area, field, input, select } from './forms.js';
import { badge, button } from './widgets.js';

const secretPlaceholder = 'A stored secret, which is not shown';
const prefixOf = ({ name }) => name.endsWith('*') ? name.slice(0, -1) : null;
const covers = (setting, name) => prefixOf(setting) == null ? name === setting.name : name.startsWith(prefixOf(setting));

// A database source needs no tables if it has an outbox or a query, which its worker decides.
const isAlwaysRequired = ({ name, isRequired }) => isRequired && name !== 'tables';

/** The manual's Markdown: code and bold text. Its links lead nowhere here, so they become text. */
const rich = markdown => markdown.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').split(/(`[^`]+`|\*\*[^*]+\*\*)/)
  .map((part, i) => i % 2 === 0 ? part : part[0] === '`' ? h('code', part.slice(1, -1)) : h('strong', part.slice(2, -2)));

const hintOf = ({ description, isList, min, max }) =>
  [rich(description), isList && ' Separate items with commas.', min && (max ? ` From ${min} to ${max}.` : ` At least ${min}.`)];

function controlOf(setting, value, isHidden) {
  const { choices, default: byDefault } = setting;
  if (isHidden) return input(null, { placeholder: secretPlaceholder });
  if (choices) return select(null, [['', byDefault ? `default: ${byDefault}` : 'default'], ...[...new Set([...choices, value])].filter(Boolean).map(each => [each, each])], value);

  // A single-line field would drop the line breaks of a query.
  return (/[\r\n]/.test(value) ? area : input)(null, { value, placeholder: byDefault, required: isAlwaysRequired(setting) });
}

/**
 * stored: { settings, hidden } of an existing connector.
 * changes() returns only what was edited, with null for what was removed, so that nothing else is rewritten.
 */
export function settingFields(sections, kind, { settings = {}, hidden = [] } = {}) {
  const stored = new Map([...Object.entries(settings), ...hidden.map(name => [name, ''])]);
  const own = sections.filter(({ kinds }) => kinds.includes(kind)).sort((a, b) => (b.title === kind) - (a.title === kind));
  const all = own.flatMap(section => section.settings);
  const storedOf = setting => [...stored.keys()].filter(name => covers(setting, name));
  const entries = [];

  /** name() is the name as it is now, and first the one that the connector has. */
  function track(setting, first, name) {
    const control = controlOf(setting, stored.get(first) ?? '', hidden.includes(first));
    entries.push({ first, name, control, shown: control.value });
    return control;
  }

  function single(setting) {
    const element = field(setting.name, track(setting, setting.name, () => setting.name), hintOf(setting));
    element.classList.toggle('full', !!setting.isRequired);
    return element;
  }

  /** Settings whose names the user chooses. */
  function family(title, prefix, names, hint) {
    const pair = first => {
      const key = input(null, { value: first?.slice(prefix.length), placeholder: 'Name', 'aria-label': `Name in ${title}`, readonly: hidden.includes(first) });
      const control = track({}, first, () => key.value.trim() && prefix + key.value.trim());
      control.ariaLabel = `Value in ${title}`;
      control.placeholder ||= 'Value';
      return h('div.pair', key, control);
    };
    const add = button('Add', () => { add.before(pair()); add.previousSibling.firstChild.focus(); }, 'small', `Add to ${title}`);
    return h('fieldset.family', h('legend', title), h('small', hint), names.map(pair), add);
  }

  const fieldOf = setting => prefixOf(setting) == null ? single(setting) : family(setting.name, prefixOf(setting), storedOf(setting), hintOf(setting));
  const group = (title, names, count, fields) => fields.length > 0 && h('details', { open: count > 0 || !own.length },
    h('summary', title, count > 0 && badge(`${count} set`, 'accent'), h('small', names.join(', '))), h('div.setting-grid', fields));

  function changes() {
    const named = entries.filter(entry => entry.name() && entry.control.value !== '');
    const twice = named.find((entry, i) => named.findIndex(other => other.name() === entry.name()) < i);
    if (twice) throw new Error(`The setting ${twice.name()} is given twice. Empty one of its values.`);
    if (entries.some(entry => !entry.name() && entry.control.value !== '')) throw new Error('A value has no name. Name it, or empty it.');
    const edited = entries.filter(({ first, name, control, shown }) => control.value !== shown || (first != null && name() !== first));
    return Object.fromEntries([
      ...edited.filter(({ first }) => stored.has(first)).map(({ first }) => [first, null]),
      ...edited.filter(entry => named.includes(entry)).map(({ name, control }) => [name(), control.value]),
    ]);
  }

  const others = [...stored.keys()].filter(name => !all.some(setting => covers(setting, name)));
  const element = h('div.stack.connector-settings',
    own.length > 0 && h('p.muted', rich(own[0].introduction)),
    h('div.setting-grid', all.filter(setting => setting.isRequired).map(fieldOf)),
    own.map(({ title, settings: listed }) => {
      const optional = listed.filter(setting => !setting.isRequired);
      return group(title === kind ? `More settings for ${kind}` : title, optional.map(({ name }) => name), optional.flatMap(storedOf).length, optional.map(fieldOf));
    }),
    (others.length > 0 || !own.length) && group('Other settings', others, others.length, [family('settings', '', others, 'An empty value removes a setting.')]));
  return { element, changes };
}
