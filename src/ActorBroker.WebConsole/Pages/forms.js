// Form fields, and dialogs that confirm an action.
import { h, replace } from './dom.js';
import { icon } from './icons.js';
import { button, notice, toast } from './widgets.js';

let lastId = 0;

export function field(label, control, hint) {
  const id = control.id = `field-${++lastId}`;
  if (hint) control.setAttribute('aria-describedby', `${id}-hint`);
  return h('div.field', h('label', { for: id }, label), control, hint && h('small', { id: `${id}-hint` }, hint));
}

export const input = (name, attributes) => h('input', { name, autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off', ...attributes });
export const area = (name, attributes) => h('textarea', { name, spellcheck: 'false', rows: 3, ...attributes });
export const check = (label, attributes) => h('label.check', h('input', { type: 'checkbox', ...attributes }), label);
export const row = (...fields) => h('div.row', fields);

/** options: [value, text]. */
export const select = (name, options, chosen, attributes) =>
  h('select', { name, ...attributes }, options.map(([value, text]) => h('option', { value, selected: value === chosen }, text)));

export const valuesOf = form => Object.fromEntries(new FormData(form));

/** Parses lines of NAME=VALUE. */
export function pairs(text) {
  return text.split('\n').filter(line => line.trim()).map(line => {
    const at = line.indexOf('=');
    if (at < 0) throw new Error(`Write NAME=VALUE in each line: "${line}" has no value.`);
    return [line.slice(0, at).trim(), line.slice(at + 1)];
  });
}

/** A modal dialog, open until it is closed or the page is left. */
export function dialog(view, title, content, style) {
  const id = `dialog-${++lastId}`;
  const element = h('dialog', { class: style, 'aria-labelledby': id },
    h('div.dialog-head', h('h2', { id }, title), button(icon('close'), () => element.close(), 'plain', 'Close')),
    content);
  element.addEventListener('close', () => element.remove());
  view.signal.addEventListener('abort', () => element.remove());
  document.body.append(element);
  element.showModal();
  element.querySelector('input, textarea, select')?.focus();
  return element;
}

/**
 * A dialog with a form and an action. act(values, form) returns a confirmation message, or nothing to keep the dialog open.
 * An error that it throws is shown in the dialog.
 */
export function actionDialog(view, { title, content, verb, isDangerous, style, act }) {
  const errorBox = h('div');
  const submit = h('button', { class: isDangerous ? 'danger' : 'primary' }, verb);
  const form = h('form.stack', { onsubmit }, content, errorBox, h('div.actions', button('Cancel', () => element.close()), submit));
  const element = dialog(view, title, form, style);

  async function onsubmit(event) {
    event.preventDefault();
    if (submit.ariaDisabled === 'true') return;
    submit.ariaDisabled = 'true';
    replace(errorBox);
    try {
      const done = await act(valuesOf(form), form);
      if (!done) return;
      element.close();
      toast(done);
      view.change({});
    } catch (failure) {
      if (failure.name !== 'AbortError') replace(errorBox, notice('error', failure.message));
    } finally {
      submit.ariaDisabled = null;
    }
  }

  return { element, form, submit };
}
