// Form fields, and dialogs that confirm an action.
import { h, replace, update } from './dom.js';
import { icon } from './icons.js';
import { bar, button, notice, toast } from './widgets.js';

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
 * A dialog with a form and an action. An error that review or act throws is shown in the dialog.
 *
 * review(values), if given, runs first, and returns { content, verb }: what the action would do, and the button that confirms it.
 * Without a verb, nothing can be confirmed. If it returns nothing, the action needs no confirmation.
 *
 * act(values, form, run) returns a confirmation message, or nothing to keep the dialog open. A long action calls run.report(text, done, total),
 * which shows its progress and a button to stop it. It ends when run.signal is aborted, and returns a message that says how far it got.
 */
export function actionDialog(view, { title, content, verb, isDangerous, style, review, act }) {
  const [errorBox, progress] = [h('div'), h('div.gauge', { role: 'status' })];
  const fields = h('fieldset.stack', content);
  const reviewed = h('div.stack.review', { tabindex: -1 });
  const cancel = button('Cancel', () => progress.hasChildNodes() ? requestStop() : element.close());
  const submit = h('button', { class: isDangerous ? 'danger' : 'primary' }, verb);

  // It is not the form's default button and ignores a double click, so no repeated keystroke or click confirms what was not read.
  const confirm = button('', event => event.detail > 1 || attempt(perform), 'danger');
  const form = h('form.stack', { onsubmit }, fields, reviewed, progress, errorBox, h('div.actions', cancel, submit, confirm));
  const element = dialog(view, title, form, style);
  let stop = null, edits = 0;

  function onsubmit(event) {
    event.preventDefault();
    attempt(async values => {
      const before = edits;
      const result = await review?.(values);
      if (before === edits && !stop.signal.aborted) await (result ? show(result) : perform(values));
    });
  }

  /** Runs one step at a time. */
  async function attempt(step) {
    if (stop) return;
    stop = new AbortController();
    submit.ariaDisabled = confirm.ariaDisabled = 'true';
    replace(errorBox);
    try {
      await step(valuesOf(form));
    } catch (failure) {
      if (failure.name !== 'AbortError') replace(errorBox, notice('error', failure.message));
    } finally {
      stop = submit.ariaDisabled = confirm.ariaDisabled = null;
      fields.disabled = false;
      replace(progress);
      replace(cancel, 'Cancel');
    }
  }

  async function perform(values) {
    const done = await act(values, form, { signal: stop.signal, report });
    if (!done) return;
    element.close();
    toast(done);
    if (!view.signal.aborted) view.change({});
  }

  function report(text, done, total) {
    fields.disabled = true;
    replace(cancel, stop.signal.aborted ? 'Stopping …' : 'Stop');
    update(progress, h('span', text), total > 0 && bar('Progress', done, total));
  }

  function requestStop() {
    stop.abort();
    replace(cancel, 'Stopping …');
  }

  function show(result) {
    replace(reviewed, result?.content);
    replace(confirm, result?.verb);
    submit.hidden = !!result?.verb;
    confirm.hidden = !submit.hidden;
    if (result) reviewed.focus();
  }

  // A review is valid only until a field changes.
  form.addEventListener('input', () => { edits++; show(null); });
  element.addEventListener('close', () => stop?.abort());
  view.signal.addEventListener('abort', () => stop?.abort());
  show(null);
  return { element, form, submit };
}
