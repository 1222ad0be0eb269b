// The geometry of the lineage map: boxes in columns, and between them a straight stretch of each edge, which has its label.

export const box = { height: 44, gap: 14 };
const passageHeight = 6;
const labelHeight = 19;

/** Assigns columns so that edges run to the right. An edge that closes a cycle is laid out in reverse. */
function assignColumns(nodes, links) {
  const outOf = Map.groupBy(links, link => link.from);
  const order = [], open = new Set(), seen = new Set();
  const visit = node => {
    seen.add(node);
    open.add(node);
    for (const link of outOf.get(node) ?? []) {
      if (open.has(link.to)) link.isBack = true;
      else if (!seen.has(link.to)) visit(link.to);
    }
    open.delete(node);
    order.unshift(node);
  };
  const targets = new Set(links.map(link => link.to));
  [...nodes.filter(node => !targets.has(node)), ...nodes].forEach(node => seen.has(node) || visit(node));
  links.forEach(link => { [link.left, link.right] = link.isBack ? [link.to, link.from] : [link.from, link.to]; });
  order.forEach(node => { node.column = Math.max(0, ...links.filter(link => link.right === node).map(link => link.left.column + 1)); });

  // A vertex with more edges to its right than to its left moves up to the nearest of them.
  for (const node of order.toReversed()) {
    const next = links.filter(link => link.left === node).map(link => link.right.column);
    if (next.length > links.filter(link => link.right === node).length) node.column = Math.min(...next) - 1;
  }
}

/** Gives a long edge a passage in each column that it crosses, and sorts each column by its neighbours, which avoids most crossings. */
function arrange(nodes, links) {
  const columns = [];
  const add = node => { (columns[node.column] ??= []).push(Object.assign(node, { before: [], after: [] })); return node; };
  nodes.forEach(add);
  for (const link of links) {
    const passages = Array.from({ length: link.right.column - link.left.column - 1 }, (_, i) => add({ column: link.left.column + 1 + i, height: passageHeight }));
    link.route = [link.left, ...passages, link.right];
    link.route.slice(1).forEach((node, i) => { node.before.push(link.route[i]); link.route[i].after.push(node); });
  }

  const heightOf = column => column.reduce((sum, node) => sum + node.height + box.gap, -box.gap);
  const height = Math.max(...columns.map(heightOf)) + 24;
  const stack = column => column.reduce((y, node) => (node.y = y) + node.height + box.gap, (height - heightOf(column)) / 2);
  const middleOf = node => node.y + node.height / 2;
  columns.forEach(stack);
  for (const side of ['before', 'after', 'before', 'after', 'before']) {
    for (const column of side === 'before' ? columns : columns.toReversed()) {
      column.forEach(node => { node.wanted = node[side].length ? node[side].reduce((sum, each) => sum + middleOf(each), 0) / node[side].length : middleOf(node); });
      stack(column.sort((a, b) => a.wanted - b.wanted));
    }
  }
  return { columns, height };
}

/** Spreads the edges over a box's side, in the order of their other ends. */
function assignPorts(links) {
  for (const [end, neighbour, port] of [['left', link => link.route[1], 'y1'], ['right', link => link.route.at(-2), 'y2']]) {
    for (const [node, own] of Map.groupBy(links, link => link[end])) {
      const step = Math.min(16, (box.height - 20) / Math.max(1, own.length - 1));
      own.sort((a, b) => neighbour(a).y - neighbour(b).y).forEach((link, i) => {
        link[port] = node.y + box.height / 2 + (i - (own.length - 1) / 2) * step;
        link[`${end}Count`] = own.length;
      });
    }
  }
}

/** Gives each edge a height of its own between two columns, with room for its label. Edges bend only before and after that stretch. */
function stretchesOf(links) {
  for (const link of links) {
    const heights = [link.y1, ...link.route.slice(1, -1).map(node => node.y + node.height / 2), link.y2];
    link.stretches = link.route.slice(1).map((node, i) => ({ column: node.column, from: heights[i], to: heights[i + 1], wanted: heights[i + 1] }));

    // The label goes to the end where fewer edges meet. Where many meet at both, the lists have the numbers.
    const isAtStart = link.leftCount < link.rightCount, labelled = link.stretches.at(isAtStart ? 0 : -1);
    if (isAtStart) labelled.wanted = labelled.from;
    if (Math.min(link.leftCount, link.rightCount) <= 2) labelled.label = link.label;
  }

  const byColumn = Map.groupBy(links.flatMap(link => link.stretches), stretch => stretch.column);
  for (const stretches of byColumn.values()) {
    let free = -Infinity;
    for (const stretch of stretches.sort((a, b) => a.wanted - b.wanted)) {
      stretch.y = Math.max(stretch.wanted, free + (stretch.label?.above ? labelHeight : 0));
      free = stretch.y + (stretch.label?.below ? labelHeight : 2);
    }
  }
  return byColumn;
}

/** Places nodes { width, height } and links { from, to, label: { above, below, width } }, and returns the drawing's size. */
export function layOut(nodes, links) {
  assignColumns(nodes, links);
  const { columns, height } = arrange(nodes, links);
  assignPorts(links);
  const byColumn = stretchesOf(links);
  let x = 2;
  columns.forEach((column, i) => {
    const stretches = byColumn.get(i) ?? [];
    if (stretches.length) {
      const bend = side => 10 + Math.min(36, Math.max(...stretches.map(each => Math.abs(each[side] - each.y))) / 2);
      const start = x + bend('from'), end = start + Math.max(8, ...stretches.map(each => each.label?.width ?? 0));
      const place = { left: x, start, end, right: end + bend('to') };
      stretches.forEach(each => Object.assign(each, place));
      x = place.right;
    }
    const width = Math.max(...column.map(node => node.width ?? 0));
    column.forEach(node => Object.assign(node, { x, width }));
    x += width;
  });
  return { width: Math.ceil(x) + 2, height: Math.max(height, ...[...byColumn.values()].map(each => each.at(-1).y + labelHeight)) };
}
