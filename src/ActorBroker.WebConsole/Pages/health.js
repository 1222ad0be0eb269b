// The overview's banner and the badge on "Dead letters": live faults, and the findings of `actorbroker doctor`.
import { get, href, path } from './api.js';
import { h, update } from './dom.js';
import { count, number, shorten } from './format.js';
import { listed, muted, notice, topicLink } from './widgets.js';

// The overview reports these itself, sooner and summed over all topics.
const liveChecks = ['no-metadata-leader', 'node-away', 'node-silent', 'storage-error', 'disk-full', 'disk-nearly-full', 'offline', 'under-replicated'];
const sections = {
  'dead-letters': 'dead-letters', 'nobody-reads': 'groups', 'records-missed': 'groups', 'offset-past-end': 'groups',
  'retries-unread': 'groups', 'idle-members': 'groups', 'schema-violations': 'lineage',
};
const perCheckMax = 3;
const badgeMs = 15_000;

export async function loadHealth(signal) {
  const health = await get('health', {}, signal);
  const topics = health.counts['dead-letters'];
  const place = document.querySelector('.sections [href$="/dead-letters"] .tally');
  if (place) {
    update(place, topics && h('span.badge.warning', number(topics)));
    place.parentNode.title = topics ? `${count(topics, 'topic')} with dead letters to replay` : '';
  }
  return health;
}

/** Keeps the badge current. The page itself reports an unreachable node. */
export async function watchHealth(signal) {
  if (signal.aborted) return;
  const health = document.hidden ? null : await loadHealth(signal).catch(() => null);
  setTimeout(() => watchHealth(signal), health && !health.findings ? 2000 : badgeMs);
}

/** The node's texts have commands in backticks. */
export const withCode = text => text.split('`').map((part, i) => i % 2 ? h('code', part) : part);

const remedyOf = ({ remedy, command }) => h('small.below',
  withCode(shorten(remedy.charAt(0).toUpperCase() + remedy.slice(1), 500)), command && [': ', h('code', command)]);

const findingItem = finding => h('li',
  shorten(finding.text, 500), '. ',
  sections[finding.check] && h('a', { href: href(path`${sections[finding.check]}/${finding.subject}`) }, 'Open'),
  h('small.below', withCode(finding.meaning)),
  remedyOf(finding));

const findingItems = (findings, counts) => [...Map.groupBy(findings, each => each.check)].map(([check, alike]) => [
  alike.slice(0, perCheckMax).map(findingItem),
  alike.length > perCheckMax && h('li', muted(`and ${number(counts[check] - perCheckMax)} more of this kind: `, h('code', 'actorbroker doctor --all'))),
]);

/** A fault has its check's general remedy, until the checks have run and found the command for this case. */
function faultItem(fault, findings) {
  const { text, topics, moreTopics, check, node } = fault;
  const findingOf = subject => findings?.find(each => each.check === check && each.subject === subject);
  const finding = (topics.length ? topics : [`${node ?? ''}`]).map(findingOf).find(Boolean);
  return h('li', text, ' ', listed(topics.map(topicLink)), moreTopics > 0 && ` and ${number(moreTopics)} more`, remedyOf(finding ?? fault));
}

export function banner(faults, { findings, counts }, totals) {
  const { problem = [], warning = [], advice = [] } = Object.groupBy(findings?.filter(each => !liveChecks.includes(each.check)) ?? [], each => each.severity);
  const [tone, title] = problem.length || faults[0]?.severity === 'error' ? ['error', 'The cluster has problems']
    : warning.length || faults.length ? ['warning', 'The cluster has warnings']
    : !findings ? ['accent', 'Checking the cluster …']
    : counts['not-checked'] ? ['accent', 'Some checks could not run']
    : advice.length ? ['accent', 'The cluster works, but see this advice']
    : ['ok', 'All is well'];
  const items = [...faults.map(fault => faultItem(fault, findings)), ...findingItems([...problem, ...warning], counts)];
  return notice(tone,
    h('p.strong', title),
    h('p', totals, faults.length > 0 && [' · ', h('a', { href: href('why') }, 'See why')]),
    h('div', items.length > 0 && h('ul', items)),
    advice.length > 0 && (items.length
      ? h('details', h('summary', 'Advice'), h('ul', findingItems(advice, counts)))
      : h('ul', findingItems(advice, counts))));
}
