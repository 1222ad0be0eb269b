// Who writes and reads which topics: the whole map, and what is upstream and downstream of one topic.
import { get, href, path } from './api.js';
import { badgeOf, conditionOfVertex } from './connector-state.js';
import { h } from './dom.js';
import { count, duration, none, number, shorten } from './format.js';
import { lineageGraph, slowRate } from './lineage-graph.js';
import { badge, card, empty, facts, filterField, heading, known, listed, live, muted, notice, pager, pageSize, table } from './widgets.js';

const refreshMs = 5000;

// A map with more vertices is no longer readable as one drawing.
const drawnMax = 48;
const columnMax = 8, stepsMax = 2;

const pages = {
  topic: name => path`lineage/${name}`,
  group: name => path`groups/${name}`,
  'share-group': name => path`groups/${name}`,
  topology: name => path`streams/${name}`,
  connector: () => 'connectors',
  link: () => 'links',
  table: name => path`topics/${name}/table`,
};

const ago = seconds => seconds < 10 ? 'just now' : `${duration(1000 * seconds)} ago`;
const nameOf = (vertex, length = 200) => (vertex.kind === 'table' ? 'table ' : '') + (shorten(vertex.name, length) || '(no name)');
const linkTo = (vertex, length) => pages[vertex.kind] && vertex.name ? h('a', { href: href(pages[vertex.kind](vertex.name)) }, nameOf(vertex, length)) : nameOf(vertex, length);
const lagOf = edge => edge.unread ?? edge.lag;
const byImportance = (a, b) => !!b.violations - !!a.violations || (b.rate ?? 0) - (a.rate ?? 0) || (lagOf(b) ?? 0) - (lagOf(a) ?? 0);
const violationsOf = edges => edges.reduce((sum, edge) => sum + (edge.violations?.records ?? 0), 0);

function captionOf({ kind, type, name, user, schemas, caption }) {
  const version = schemas?.find(schema => !schema.isKey)?.version;
  return caption ?? [kind.replace('-', ' '), type !== 'kafka' && type !== name && type, user !== 'ANONYMOUS' && user, version && `v${version}`].filter(Boolean).join(' · ');
}

/** Adds lookups to a response. */
function indexed(map) {
  const [into, outOf] = ['to', 'from'].map(end => Map.groupBy(map.edges.toSorted(byImportance), edge => edge[end]));
  const vertices = new Map(map.vertices.map(vertex => [vertex.id, vertex]));
  return { ...map, vertex: id => vertices.get(id), into: ({ id }) => into.get(id) ?? [], outOf: ({ id }) => outOf.get(id) ?? [] };
}

/** Filtering and paging happen in the browser, so they reuse a recent response. */
function loader(view, route) {
  let latest, loadedAt = -Infinity;
  return () => {
    if (performance.now() - loadedAt >= refreshMs - 100) [latest, loadedAt] = [get(route, {}, view.signal).then(indexed), performance.now()];
    return latest;
  };
}

/** Returns a function that gives a topic's last known violations at once, and refreshes them, because the map waits for slow nodes. */
export function violationCounter(view, name) {
  const load = loader(view, path`lineage/${name}`);
  let latest, pending;
  return () => {
    pending ??= load().then(map => violationsOf(map.into({ id: `topic:${name}` })), () => null).then(records => { [latest, pending] = [records, null]; });
    return latest;
  };
}

function pageOf(view, rows) {
  const skip = Math.max(0, Math.min(Math.trunc(Number(view.query.skip)) || 0, Math.floor((rows.length - 1) / pageSize) * pageSize));
  return { total: rows.length, skip, items: rows.slice(skip, skip + pageSize) };
}

const matches = (view, vertex) => `${vertex.name}\n${vertex.user ?? ''}`.toLowerCase().includes((view.query.filter ?? '').toLowerCase());
const warningsOf = map => h('div', map.warnings.length > 0 && notice('warning', h('ul', map.warnings.map(text => h('li', shorten(text, 500))))));

const footnoteOf = map => map.observedSeconds != null
  && h('small', `Producers and consumers are those of the last ${duration(1000 * map.observedSeconds)}. Rates are those of the last minute.`);

/** The schemas that writers use. Those behind their subject's latest version stand out. */
function schemasOf(topic, edges) {
  const schemas = [...new Map(edges.flatMap(edge => edge.schemas ?? []).map(each => [`${each.isKey}${each.id}${each.guid}`, each])).values()];
  if (!schemas.length || (!topic.schemas && schemas.every(each => !each.id && !each.guid))) return muted(none);
  return h('div.chips', schemas.slice(0, 6).map(({ isKey, id, guid, subject, version, latest }) => {
    const prefix = (isKey ? 'key ' : '') + (subject && subject !== topic.name + (isKey ? '-key' : '-value') ? `${shorten(subject, 30)} ` : '');
    if (!subject) return badge(prefix + (id ? `ID ${id}` : guid ? `GUID ${guid.slice(0, 8)}…` : 'no schema ID'));
    return h('a.badge', { href: href(path`schemas/${subject}`, { version }), class: latest > version ? 'warning' : 'accent' }, `${prefix}v${version}`, latest > version && ` of ${latest}`);
  }), schemas.length > 6 && muted(`and ${schemas.length - 6} more`));
}

function namesOf(vertices) {
  return vertices.length ? [listed(vertices.slice(0, 2).map(vertex => linkTo(vertex, 40))), vertices.length > 2 && muted(` and ${number(vertices.length - 2)} more`)] : muted(none);
}

export function lineagePage(view) {
  return [
    heading(view, 'Lineage', { about: 'Who writes and reads each topic. Select a topic to see everything upstream and downstream.' }),
    h('div.toolbar', filterField(view, 'Filter by topic, client, user or group')),
    live(view, loader(view, 'lineage'), map => overview(view, map), refreshMs),
  ];
}

function overview(view, map) {
  const rows = map.vertices.filter(vertex => vertex.kind === 'topic').map(topic => ({ topic, writes: map.into(topic), reads: map.outOf(topic) }))
    .map(row => ({ ...row, writers: row.writes.map(edge => map.vertex(edge.from)), readers: row.reads.map(edge => map.vertex(edge.to)) }))
    .filter(({ topic, writers, readers }) => [topic, ...writers, ...readers].some(vertex => matches(view, vertex)));

  // The order must not follow the rates, or rows would jump at each refresh.
  const rank = ({ writes, reads }) => violationsOf(writes) ? 0 : writes.length + reads.length ? 1 : 2;
  const page = pageOf(view, rows.sort((a, b) => rank(a) - rank(b)));
  const connected = new Set(rows.filter(row => rank(row) < 2).flatMap(({ topic, writers, readers }) => [topic, ...writers, ...readers]));

  // A connector may have no topic yet, for example because its file is missing.
  const connectors = map.vertices.filter(vertex => conditionOfVertex(vertex) && (connected.has(vertex) || matches(view, vertex)));
  const shown = new Set([...connected, ...connectors]);
  const edges = map.edges.filter(edge => shown.has(map.vertex(edge.from)) && shown.has(map.vertex(edge.to)));
  return [
    warningsOf(map),
    h('div', shown.size > drawnMax ? muted(`The map of ${count(rows.length, 'topic')} is too large to draw. Filter it, or select a topic.`)
      : shown.size > 0 && card(null, lineageGraph(view, map.vertices.filter(vertex => shown.has(vertex)), edges, captionOf))),
    h('div', troubledOf(connectors)),
    card(null, !page.total ? empty(view.query.filter ? 'No matching topics.' : 'No topics yet.') : table('Topics', [
      { title: 'Topic', style: 'quarter', cell: ({ topic }) => linkTo(topic) },
      { title: 'Writers', style: 'quarter wide', cell: ({ writers }) => namesOf(writers) },
      { title: 'Readers', style: 'quarter wide', cell: ({ readers }) => namesOf(readers) },
      { title: 'Schemas', style: 'wide', cell: ({ topic, writes }) => schemasOf(topic, writes) },
      { title: 'Violations', style: 'number', cell: ({ writes }) => violationsOf(writes) ? badge(number(violationsOf(writes)), 'error') : muted(none) },
      { title: 'In', style: 'number', cell: ({ topic }) => known(topic.rate, slowRate) },
      { title: 'Lag', style: 'number wide', cell: ({ reads }) => number(reads.map(lagOf).reduce((max, lag) => lag == null ? max : Math.max(max, lag), null)) },
    ], page.items), pager(view, page)),
    footnoteOf(map),
  ];
}

const problemsOf = ({ error, alarm }) => [error, alarm].map(text => text && h('small.below', shorten(text, 500)));

/** The connectors that are not simply running. A map that is too large to draw would otherwise hide them. */
function troubledOf(connectors) {
  const troubled = connectors.filter(vertex => conditionOfVertex(vertex).tone !== 'ok');
  return troubled.length > 0 && card('Connectors to check', table('Connectors to check', [
    { title: 'Connector and state', cell: vertex => [linkTo(vertex), ' ', badgeOf(conditionOfVertex(vertex)), problemsOf(vertex)] },
  ], troubled.slice(0, pageSize)), troubled.length > pageSize && h('div.pager', muted(`and ${number(troubled.length - pageSize)} more`)));
}

/** Of a large map, the drawing has the nearest and busiest vertices, and one box for the rest of each column. */
function nearest(map, topic) {
  if (map.vertices.length <= drawnMax) return map;
  const kept = new Set([topic]), rests = [], restEdges = [];
  for (const [side, edgesOf, end, start] of [['upstream', map.into, 'from', 'to'], ['downstream', map.outOf, 'to', 'from']]) {
    for (let step = 1, column = [topic]; step <= stepsMax; step++) {
      const edges = column.flatMap(edgesOf).sort(byImportance).filter(edge => map.vertex(edge[end])[side] === step && !kept.has(map.vertex(edge[end])));
      const next = [...new Set(edges.map(edge => map.vertex(edge[end])))];
      column = next.slice(0, next.length > columnMax ? columnMax - 1 : columnMax);
      column.forEach(vertex => kept.add(vertex));
      if (next.length === column.length) continue;
      const rest = { id: `${side} ${step}`, kind: 'more', name: `${number(next.length - column.length)} more`, caption: 'listed below' };
      rests.push(rest);
      new Set(edges.filter(edge => !kept.has(map.vertex(edge[end]))).map(edge => edge[start])).forEach(id => restEdges.push({ [start]: id, [end]: rest.id }));
    }
  }
  return {
    vertices: [...map.vertices.filter(vertex => kept.has(vertex)), ...rests],
    edges: [...map.edges.filter(edge => kept.has(map.vertex(edge.from)) && kept.has(map.vertex(edge.to))), ...restEdges],
    omitted: map.vertices.length - kept.size,
  };
}

export function topicLineagePage(view, name) {
  let isCentred = false;
  const centre = () => {
    const selected = document.querySelector('.lineage .selected'), frame = selected?.closest('.lineage');
    if (isCentred || !selected) return;
    isCentred = true;
    frame.scrollLeft += selected.getBoundingClientRect().left - frame.getBoundingClientRect().left - frame.clientWidth / 2 + selected.getBoundingClientRect().width / 2;
  };
  const load = loader(view, path`lineage/${name}`);
  return [
    heading(view, name, { crumb: ['Lineage', 'lineage'], actions: h('a.button', { href: href(path`topics/${name}`) }, 'Open topic') }),
    live(view, load, map => { requestAnimationFrame(centre); return summary(view, map); }, refreshMs),
    h('div.toolbar', filterField(view, 'Filter the lists')),
    live(view, () => load().catch(() => null), map => map && lists(view, map), refreshMs),
  ];
}

function summary(view, map) {
  const topic = map.vertices.find(vertex => vertex.upstream === 0);
  const readers = map.outOf(topic).map(edge => map.vertex(edge.to));
  const further = map.vertices.filter(vertex => vertex.kind === 'topic' && vertex.downstream > 1);
  const drawn = nearest(map, topic);
  const some = vertices => [listed(vertices.slice(0, 8).map(vertex => linkTo(vertex, 60))), vertices.length > 8 && ` and ${number(vertices.length - 8)} more`, '.'];
  return [
    warningsOf(map),
    facts(
      ['In', known(topic.rate, slowRate)],
      ['Writers', number(map.into(topic).length)],
      ['Readers', number(readers.length)],
      ['Violations', number(violationsOf(map.into(topic)))],
      ...(topic.schemas ?? []).map(({ isKey, subject, version }) => [isKey ? 'Key schema' : 'Value schema', h('a', { href: href(path`schemas/${subject}`) }, `v${version}`)])),
    notice('accent', readers.length
      ? [h('p', `A change to its schema can break ${count(readers.length, 'reader')}: `, some(readers)),
        further.length > 0 && h('p', `Through them it reaches ${count(further.length, 'topic')}: `, some(further))]
      : 'No reader of this topic is known.'),
    card(null, lineageGraph(view, drawn.vertices, drawn.edges, captionOf),
      drawn.omitted > 0 && h('div.pager', muted(`${number(drawn.omitted)} more are in the lists below. Select a topic to follow its records further.`))),
  ];
}

/** One row for each edge, the nearest first. The two lists share the pager, so that the URL keeps one position. */
function lists(view, map) {
  const rowsOf = (side, end, start) => map.edges.map(edge => ({ side, edge, vertex: map.vertex(edge[end]), via: map.vertex(edge[start]) }))
    .filter(({ vertex, via }) => via[side] != null && (matches(view, vertex) || (via[side] > 0 && matches(view, via))));
  const rows = [...rowsOf('upstream', 'from', 'to'), ...rowsOf('downstream', 'to', 'from')]
    .sort((a, b) => a.via[a.side] - b.via[b.side] || !!b.edge.violations - !!a.edge.violations);
  const page = pageOf(view, rows);
  return [
    ...[['upstream', 'Upstream', 'Feeds'], ['downstream', 'Downstream', 'Fed by']].map(([side, title, relation]) => {
      const own = page.items.filter(row => row.side === side);
      return card(title, own.length ? table(title, columnsOf(map, side, relation), own)
        : empty(rows.some(row => row.side === side) ? 'See the other pages.' : view.query.filter ? 'Nothing matches.' : `Nothing is known ${side}.`));
    }),
    h('div', pager(view, page)),
    footnoteOf(map),
  ];
}

const columnsOf = (map, side, relation) => [
  {
    title: 'Name',
    style: 'third',
    cell: ({ vertex, edge: { violations } }) => [
      linkTo(vertex),
      conditionOfVertex(vertex) && [' ', badgeOf(conditionOfVertex(vertex))],
      vertex.upstream != null && vertex.downstream != null && [' ', badge('in a cycle')],
      h('small.below', [captionOf(vertex), !conditionOfVertex(vertex) && vertex.state?.toLowerCase(), vertex.clients && shorten(vertex.clients.join(', '), 120)].filter(Boolean).join(' · ')),
      problemsOf(vertex),
      violations && h('small.below', `Latest violation ${ago(violations.idleSeconds)}`, violations.sample && `: ${violations.sample}`),
    ],
  },
  { title: relation, style: 'quarter wide', cell: ({ via, edge }) => [via[side] === 0 ? muted('this topic') : linkTo(via, 60), edge.reason && h('small.below', edge.reason)] },
  { title: 'Schemas', style: 'wide', cell: ({ edge }) => schemasOf(map.vertex(edge.to), [edge]) },
  {
    title: 'Violations',
    style: 'number',
    cell: ({ edge: { violations } }) => violations ? [badge(number(violations.records), 'error'), h('small.below', `${number(violations.rejected)} rejected`)] : muted(none),
  },
  { title: 'Rate', style: 'number', cell: ({ edge }) => slowRate(edge.rate) },
  { title: 'Lag', style: 'number', cell: ({ edge }) => number(lagOf(edge)) },
  { title: 'Last seen', style: 'number wide', cell: ({ edge }) => edge.idleSeconds == null ? none : ago(edge.idleSeconds) },
];
