// The lineage map, drawn from left to right in the direction of the records.
import { href, path } from './api.js';
import { conditionOfVertex } from './connector-state.js';
import { h, svg, visible } from './dom.js';
import { compact, rate, shortenMiddle } from './format.js';
import { box, layOut } from './lineage-layout.js';
import { button } from './widgets.js';

const nameLengthMax = 19, captionLengthMax = 26;

// A map that would have to shrink further is hard to read, so it starts at its actual size.
const scaleMin = 0.7;

// The page's and the card's padding, on both sides.
const margins = 98;

const ruler = document.createElement('canvas').getContext('2d');

/** A client that writes once a minute is not idle. */
export const slowRate = value => value > 0 && value < 0.1 ? '<0.1/s' : rate(value);

function widthOf(text, font) {
  ruler.font = `${font} ${getComputedStyle(document.body).fontFamily}`;
  return text ? ruler.measureText(text).width : 0;
}

/** The condition of a connector at one of the edge's ends, unless it is healthy. */
const troubleOf = (...ends) => ends.map(conditionOfVertex).find(condition => condition && condition.tone !== 'ok');

function labelOf(edge, trouble) {
  // The rate covers the last minute, so it outlasts a connector that has stopped.
  const above = edge.rate > 0 && (!trouble || trouble.text.startsWith('running')) && slowRate(edge.rate);
  const lag = edge.unread ?? edge.lag;
  const below = edge.violations ? `${compact(edge.violations.records)} invalid` : lag > 0 && `lag ${compact(lag)}`;

  // In steps, so that the boxes do not move with each change of a number.
  return { above, below, width: 16 * Math.ceil(Math.max(widthOf(above, '600 11px'), widthOf(below, '600 11px')) / 16) };
}

/** producers: those of the same application, which share the vertex's box. */
function nodeOf(vertex, producers, captionOf) {
  const name = shortenMiddle(visible(vertex.name || '(no name)'), nameLengthMax);
  const condition = conditionOfVertex(vertex);
  const caption = condition ? `${shortenMiddle(visible(vertex.type ?? vertex.kind), 14)} · ${condition.text}`
    : shortenMiddle(visible(captionOf(vertex) + (producers.length ? ' + producer' : '')), captionLengthMax);
  const title = [vertex, ...producers].map(each => [each.name, captionOf(each), each.error, each.alarm].filter(Boolean).join('\n')).join('\n\n');
  return { vertex, name, caption, title, condition, height: box.height, width: 24 + Math.ceil(Math.max(48, widthOf(name, '500 13px'), widthOf(caption, '11px'))) };
}

function linkView({ edge, trouble, stretches, y1, y2, isBack }) {
  const [x1, x2] = [stretches[0].left, stretches.at(-1).right];
  const bend = (xa, ya, xb, yb) => `H${xa}C${(xa + xb) / 2} ${ya} ${(xa + xb) / 2} ${yb} ${xb} ${yb}`;
  const curves = stretches.map(({ left, start, end, right, from, y, to }) => bend(left + (isBack ? 7 : 0), from, start, y) + bend(end, y, right - 7, to));
  const [tipX, tipY, back] = isBack ? [x1, y1, 8] : [x2, y2, -8];
  return {
    line: svg('g.edge', { class: edge.violations ? 'invalid' : trouble ? `troubled ${trouble.tone ?? ''}` : edge.rate > 0 ? 'busy' : edge.reason && 'inferred' },
      edge.reason && svg('title', edge.reason),
      svg('path', { d: `M${x1} ${y1}${curves.join('')}H${x2}` }),
      svg('polygon', { points: `${tipX + back},${tipY - 4} ${tipX + back},${tipY + 4} ${tipX},${tipY}` })),
    label: stretches.map(({ label, start, end, y }) => label && [
      label.above && svg('text.rate', { x: (start + end) / 2, y: y - 5, 'text-anchor': 'middle' }, label.above),
      label.below && svg('text.rate', { x: (start + end) / 2, y: y + 13, 'text-anchor': 'middle', class: edge.violations && 'invalid' }, label.below),
    ]),
  };
}

function nodeView({ vertex, name, caption, title, condition, x, y, width, height }) {
  const isTopic = vertex.kind === 'topic';
  const line = (tag, text, offset) => svg(tag, { x: x + width / 2, y: y + offset, 'text-anchor': 'middle' }, text);
  const content = [
    svg('title', title),
    svg('rect', { x, y, width, height, rx: isTopic ? height / 2 : 8 }),
    line('text', name, 19),
    line('text.caption', caption, 35),
  ];
  return isTopic
    ? svg('a.topic', { href: href(path`lineage/${vertex.name}`), class: vertex.upstream === 0 && 'selected' }, content)
    : svg('g.part', { class: vertex.kind === 'more' ? 'more' : troubleOf(vertex) && `troubled ${condition.tone ?? ''}` }, content);
}

/** Splits a map into the parts that no edge connects, the largest first, so that each is drawn by itself. */
function partsOf(nodes, links) {
  const rootOf = node => node.parent ? rootOf(node.parent) : node;
  for (const { from, to } of links) if (rootOf(from) !== rootOf(to)) rootOf(from).parent = rootOf(to);
  return [...Map.groupBy(nodes, rootOf)].map(([root, own]) => [own, links.filter(link => rootOf(link.from) === root)]).sort((a, b) => b[0].length - a[0].length);
}

/** Maps a producer's ID to that of its application's reader. A producer that several readers lead to keeps its own box. */
function readersOf(vertices, edges) {
  const into = Map.groupBy(edges, edge => edge.to);
  const sole = vertices.filter(({ id, kind }) => kind === 'producer' && into.get(id)?.length === 1).map(({ id }) => into.get(id)[0]);
  return new Map(sole.filter(edge => edge.reason).map(edge => [edge.to, edge.from]));
}

/** captionOf(vertex) gives the second line of a box. */
export function lineageGraph(view, vertices, edges, captionOf) {
  const readers = readersOf(vertices, edges);
  const nodes = new Map(vertices.filter(({ id }) => !readers.has(id))
    .map(vertex => [vertex.id, nodeOf(vertex, vertices.filter(({ id }) => readers.get(id) === vertex.id), captionOf)]));
  const allLinks = edges.filter(edge => !readers.has(edge.to))
    .map(edge => ({ edge, from: nodes.get(readers.get(edge.from) ?? edge.from), to: nodes.get(edge.to) }))
    .map(link => ({ ...link, trouble: troubleOf(link.from.vertex, link.to.vertex) }))
    .map(link => ({ ...link, label: labelOf(link.edge, link.trouble) }));
  const parts = partsOf([...nodes.values()], allLinks).map(([own, links]) => ({ own, ...layOut(own, links), views: links.map(linkView) }));

  const scale = (document.querySelector('main').clientWidth - margins) / Math.max(...parts.map(part => part.width));
  const isFitted = view.query.map ? view.query.map === 'fit' : scale >= scaleMin;
  return [
    h('div.graph.lineage', { role: 'group', 'aria-label': 'Map', tabindex: 0, class: isFitted && 'fitted' }, parts.map(({ own, views, width, height }) =>
      svg('svg', { width, height, viewBox: `0 0 ${width} ${height}` }, views.map(each => each.line), own.map(nodeView), views.map(each => each.label)))),
    scale < 1 && h('div.pager.fitting', button(isFitted ? 'Actual size' : 'Fit to width', () => view.change({ map: isFitted ? 'actual' : 'fit' }), 'small')),
  ];
}
