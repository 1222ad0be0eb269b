// The application shell: session, routing and navigation.
import { get, href, nameOf, queryOf, send } from './api.js';
import { connectorsPage } from './connectors.js';
import { deadLettersPage, deadLetterTopicsPage } from './dead-letters.js';
import { h, replace, update } from './dom.js';
import { field, input, valuesOf } from './forms.js';
import { groupPage, groupsPage } from './groups.js';
import { watchHealth, withCode } from './health.js';
import { icon } from './icons.js';
import { lineagePage, topicLineagePage } from './lineage.js';
import { linksPage } from './links.js';
import { nodesPage } from './nodes.js';
import { overviewPage } from './overview.js';
import { schemasPage, subjectPage } from './schemas.js';
import { securityPage } from './security.js';
import { streamPage, streamsPage } from './streams.js';
import { topicPage } from './topic.js';
import { topicsPage } from './topics.js';
import { trashPage } from './trash.js';
import { whyPage } from './why.js';
import { button, empty, heading, notice } from './widgets.js';

// The first path segment, its list page, and its detail page for a name after it.
const sections = [
  { part: '', title: 'Overview', list: overviewPage },
  { part: 'topics', title: 'Topics', list: topicsPage, one: topicPage },
  { part: 'schemas', title: 'Schemas', list: schemasPage, one: subjectPage },
  { part: 'lineage', title: 'Lineage', list: lineagePage, one: topicLineagePage },
  { part: 'groups', title: 'Groups', list: groupsPage, one: groupPage },
  { part: 'dead-letters', title: 'Dead letters', list: deadLetterTopicsPage, one: deadLettersPage },
  { part: 'streams', title: 'Streams', list: streamsPage, one: streamPage },
  { part: 'connectors', title: 'Connectors', list: connectorsPage },
  { part: 'links', title: 'Links', list: linksPage },
  { part: 'trash', title: 'Trash', list: trashPage },
  { part: 'nodes', title: 'Nodes', list: nodesPage },
  { part: 'security', title: 'Security', list: securityPage, one: securityPage },
  { part: 'why', title: 'History', list: whyPage },
];

const brand = () => [h('img', { src: '/console/files/icon.svg', alt: '', width: 28, height: 28 }), 'ActorBroker'];
const retryMs = 3000;
let session = null;
let leaving = new AbortController();

/** If the current history entry was made for a dialog: the ID of the entry below it, and the dialog, which may have been closed. */
let layer = {};

/** The context of a page. Its signal aborts everything that the page has started. */
function viewOf(signal) {
  const listeners = [];
  const view = {
    session,
    signal,
    go,
    query: Object.fromEntries(new URLSearchParams(location.search)),
    setTitle: title => { document.title = `${title} · ActorBroker`; },
    onChange: listener => listeners.push(listener),

    /** Puts parameters into the URL, so that it can be shared. */
    setQuery(parameters) {
      if (signal.aborted) return;
      Object.assign(view.query, parameters);
      history.replaceState(history.state, '', location.pathname + queryOf(view.query));
    },

    /** Puts a parameter into the URL while the dialog is open. Unless the URL has opened the dialog, it gets an entry in the history. */
    addDialog(element, parameter, value) {
      if (view.query[parameter] !== value && !layer.over) {
        const id = `${performance.timeOrigin + performance.now()}`;
        history.replaceState({ id }, '');
        history.pushState({ over: id }, '');
      }
      layer = { over: history.state?.over, element };
      view.setQuery({ [parameter]: value });
      element.addEventListener('close', () => layer.element?.open || view.setQuery({ [parameter]: null }));
    },

    /** Like setQuery, and also refreshes the page. */
    change(parameters) {
      view.setQuery(parameters);
      if (!signal.aborted) listeners.forEach(listener => listener());
    },
  };
  return view;
}

function namesOfAddress() {
  try {
    return location.pathname.split('/').slice(2).filter(Boolean).map(nameOf);
  } catch {
    return ['unreadable'];
  }
}

const missingPage = view => [heading(view, 'No such page'), empty('Check the address.', h('a', { href: href('') }, 'Go to the overview'))];

function show(isFirst) {
  leaving.abort();
  leaving = new AbortController();
  layer = { over: history.state?.over };
  const [part = '', ...names] = namesOfAddress();
  const section = sections.find(each => each.part === part);
  const page = (names.length ? section?.one : section?.list) ?? missingPage;
  document.querySelectorAll('.sections a').forEach((link, i) => { link.ariaCurrent = sections[i] === section ? 'page' : null; });
  replace(document.querySelector('main'), page(viewOf(leaving.signal), ...names));
  watchHealth(leaving.signal);
  if (!isFirst) document.querySelector('h1').focus({ preventScroll: true });
}

function go(address) {
  history.pushState(null, '', address);
  scrollTo(0, 0);
  show();
}

/** Back from a dialog's entry closes the dialog, and keeps the page as it is. If the dialog is closed already, it goes one step further. */
function onHistory() {
  const { over, element } = layer;
  const isBelow = over && over === history.state?.id;
  if (isBelow && element?.open) {
    layer = {};
    return element.close();
  }
  show();
  if (isBelow) history.back();
}

function switchTheme() {
  const root = document.documentElement;
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const theme = (root.dataset.theme || system) === 'dark' ? 'light' : 'dark';

  // Switching back to the system's theme follows the system again.
  localStorage.theme = root.dataset.theme = theme === system ? '' : theme;
}

function showFrame() {
  const logOut = () => {
    loggedInAt = -Infinity;
    return send('DELETE', 'session').finally(start);
  };
  const toContent = () => document.querySelector('h1').focus();
  replace(document.body,
    h('header.side',
      button('Skip to the content', toContent, 'skip'),
      h('a.brand', { href: href('') }, brand()),
      h('nav.sections', { 'aria-label': 'Pages' }, sections.map(({ part, title }) =>
        h('a', { href: href(part) }, icon(part || 'overview'), title, h('span.tally', { 'aria-hidden': 'true' })))),
      h('div.session',
        h('div.who', h('span', session.user ?? `Node ${session.node}`), h('small', session.user && `Node ${session.node} · `, session.version)),
        button(icon('theme'), switchTheme, 'plain', 'Switch between light and dark'),
        session.user && button(icon('leave'), logOut, 'plain', 'Log out'))),
    h('main.stack'),
    h('div.toasts', { role: 'status' }));
  show(true);
}

function showStandalone(title, ...content) {
  document.title = `${title} · ActorBroker`;
  replace(document.body, h('main.standalone', h('div.card.stack', h('p.brand', brand()), h('h1', title), content)));
}

const sessionNotShared = 'Your login was accepted, but its session was refused right afterwards. If a proxy spreads requests over several nodes, '
  + 'give them all the same broker.http.session-secret.';
let loggedInAt = -Infinity;

async function showLogin(why) {
  const { singleSignOnUrl } = await get('login').catch(() => ({}));
  const signOn = () => location.assign(singleSignOnUrl + queryOf({ return: location.pathname + location.search }));
  const errorBox = h('div');
  const onsubmit = async event => {
    event.preventDefault();
    try {
      session = await send('POST', 'session', valuesOf(event.target));
      loggedInAt = performance.now();
      showFrame();
    } catch (failure) {
      replace(errorBox, notice('error', failure.message));
    }
  };
  showStandalone('Log in', h('p.about', why), singleSignOnUrl && button('Use single sign-on', signOn, 'primary'), h('form.stack', { onsubmit },
    field('User', input('user', { required: true, autocomplete: 'username' })),
    field('Password', input('password', { required: true, type: 'password', autocomplete: 'current-password' })),
    errorBox,
    h(singleSignOnUrl ? 'button' : 'button.primary', 'Log in')));
  document.querySelector('button, input').focus();
}

/** A node without a majority tells which nodes it waits for. The console opens by itself once the node is ready. */
function showNotReady(why) {
  const text = document.querySelector('.not-ready');
  if (text) update(text, withCode(why));
  else showStandalone('This node is not ready', notice('error', h('p.not-ready', withCode(why))), h('p.about', 'The console opens as soon as it is.'));
  setTimeout(start, retryMs);
}

async function start() {
  leaving.abort();
  session = null;
  try {
    session = await get('session');
  } catch (failure) {
    if (failure.status === 401) return showLogin(failure.message);

    // A waiting node closes its port for a moment when it restarts.
    if (failure.status === 503 || (failure.status !== 403 && document.querySelector('.not-ready'))) return showNotReady(failure.message);
    return showStandalone(failure.status === 403 ? 'Refused' : 'No response', notice('error', failure.message), button('Try again', start));
  }
  showFrame();
}

function onLoginNeeded() {
  if (performance.now() - loggedInAt > 10_000) return start();
  leaving.abort();
  session = null;
  return showLogin(sessionNotShared);
}

addEventListener('login-needed', () => session && onLoginNeeded());
addEventListener('popstate', () => session && onHistory());
addEventListener('click', event => {
  const address = event.target.closest('a')?.getAttribute('href');
  if (!address?.startsWith('/console/') || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go(address);
});
addEventListener('keydown', event => {
  const finder = document.querySelector('[data-find]');
  if (event.key !== '/' || !finder || event.target.matches('input, textarea, select')) return;
  event.preventDefault();
  finder.focus();
});

document.documentElement.dataset.theme = localStorage.theme ?? '';
start();
