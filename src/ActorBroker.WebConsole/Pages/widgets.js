// The components that all pages share.
import { href, path } from './api.js';
import { h, update } from './dom.js';
import { number, shorten } from './format.js';
import { icon } from './icons.js';

export const pageSize = 50;

/** The top of a page. crumb: [text, page] of the list that it belongs to. */
export function heading(view, title, { crumb, about, actions } = {}) {
  view.setTitle(title);
  return h('header.heading',
    h('div.titles',
      crumb && h('a.crumb', { href: href(crumb[1]) }, crumb[0]),
      h('h1', { tabindex: -1 }, shorten(title, 300)),
      about && h('p.about', about)),
    actions && h('div.actions', actions));
}

export const card = (title, ...content) => h('section.card', title && h('h2', title), content);
export const badge = (text, tone) => h('span.badge', { class: tone }, text);
export const button = (text, onclick, style, label) => h('button', { type: 'button', onclick, class: style, 'aria-label': label }, text);
export const empty = (title, ...more) => h('div.empty', h('p.strong', title), more.length > 0 && h('p', more));
export const notice = (tone, ...content) => h('div.notice', { class: tone, role: tone === 'error' ? 'alert' : null }, icon(tone), h('div', content));
export const muted = (...content) => h('span.muted', content);
export const topicLink = name => h('a', { href: href(path`topics/${name}`) }, name);
export const groupLink = name => h('a', { href: href(path`groups/${name}`) }, shorten(name, 200) || '(no name)');
export const listed = items => items.flatMap((item, i) => i ? [', ', item] : [item]);

/** For a cell of a table that shows no column titles on a phone. */
export const labelled = (label, ...content) => [h('span.narrow.muted', `${label} `), content];

/** A measurement that may be unavailable. */
export const known = (value, format) => value == null ? muted('unknown') : format(value);

export const lagOf = ({ lag, isStale }) => [
  isStale && lag != null && [h('span.badge.warning', { title: 'The last known value: it cannot be measured now.' }, 'stale'), ' '],
  known(lag, number),
];

/** The lag of a group or of one of its partitions, which also counts where there is no commit. */
export const unreadOf = ({ unread, isUnreadStale }) => lagOf({ lag: unread, isStale: isUnreadStale });

/** links: [title, page, isCurrent]. */
export const tabBar = (label, links) => h('nav.tabs', { 'aria-label': label },
  links.map(([title, page, isCurrent]) => h('a', { href: href(page), 'aria-current': isCurrent && 'page' }, title)));

/** Labelled values side by side. Each is [name, value], or falsy to omit it. */
export const facts = (...pairs) => h('dl.facts', pairs.filter(Boolean).map(([name, value]) => h('div', h('dt', name), h('dd', value))));

export const bar = (label, value, max, tone) => h('progress', { value, max: max || 1, 'aria-label': label, class: tone });

/** A click on a row follows the link in its first cell, unless it selects text or hits a control. */
function openRow(event) {
  if (event.target.closest('a, button, input, label') || !getSelection().isCollapsed) return;
  event.currentTarget.querySelector('td:first-child > a')?.click();
}

/**
 * columns: { title, cell(row), style, sort }. Styles: number (right-aligned), wide (hidden on a phone), grow (takes the remaining width).
 * sorting: { by, change(name) }, where columns have a sort.
 */
export function table(label, columns, rows, sorting) {
  columns = columns.filter(Boolean);
  const head = ({ title, style, sort }) => h('th',
    { scope: 'col', class: style, 'aria-sort': sort && sort === sorting.by && (sort === 'name' ? 'ascending' : 'descending') },
    sort ? button(title, () => sorting.change(sort), 'sort') : title || h('span.unseen', 'Actions'));
  return h('div.table', { role: 'group', 'aria-label': label, tabindex: 0 }, h('table',
    h('thead', h('tr', columns.map(head))),
    h('tbody', rows.map(row => h('tr', { onclick: openRow }, columns.map(column => h('td', { class: column.style }, column.cell(row))))))));
}

/** The current range of a paged list, with buttons for the previous and next page. */
export function pager(view, page) {
  if (page.skip === 0 && page.total <= page.items.length) return null;
  const step = (text, skip, isEnabled) => h('button', { type: 'button', disabled: !isEnabled, onclick: () => view.change({ skip: skip || null }) }, text);
  return h('div.pager',
    muted(`${number(Math.min(page.skip + 1, page.total))} to ${number(page.skip + page.items.length)} of ${number(page.total)}`),
    step('Previous', Math.max(0, page.skip - pageSize), page.skip > 0),
    step('Next', page.skip + pageSize, page.skip + page.items.length < page.total));
}

/** A field that filters a list while typing. The / key focuses it. */
export function filterField(view, label) {
  let timer;
  const oninput = event => {
    clearTimeout(timer);
    timer = setTimeout(() => view.change({ filter: event.target.value, skip: null }), 120);
  };
  return h('input.filter', { type: 'search', value: view.query.filter, placeholder: label, 'aria-label': label, 'data-find': true, oninput });
}

/** Renders the result of load(). Refreshes periodically while the page is visible, and at once after a URL change or an action. */
export function live(view, load, render, everyMs = 2000) {
  const errorBox = h('div');
  const content = h('div.stack', h('p.loading', 'Loading …'));
  let timer, round = 0, hasContent = false;

  async function refresh() {
    clearTimeout(timer);
    const own = ++round;
    const [data, failure] = await load().then(data => [data], failure => [null, failure]);
    if (own !== round || view.signal.aborted) return;

    // The last data stays while the node is unreachable. It is cleared if the resource is gone or the user lacks permission.
    const isFinal = [400, 403, 404].includes(failure?.status);
    if (!failure) update(content, render(data));
    else if (isFinal || !hasContent) update(content);
    hasContent = !failure || (hasContent && !isFinal);
    update(errorBox, failure && notice('error', failure.message, hasContent && ' The data shown may be stale.'));
    if (failure?.status !== 403) timer = setTimeout(() => document.hidden || refresh(), everyMs);
  }

  view.onChange(refresh);
  document.addEventListener('visibilitychange', () => document.hidden || refresh(), { signal: view.signal });
  view.signal.addEventListener('abort', () => clearTimeout(timer));
  refresh();
  return h('div.stack', errorBox, content);
}

/** Shows a confirmation, which screen readers announce too. */
export function toast(text) {
  const note = h('div.toast', icon('ok'), text);
  document.querySelector('.toasts').replaceChildren(note);
  setTimeout(() => { note.hidden = true; }, Math.max(5000, 100 * text.length));
}
