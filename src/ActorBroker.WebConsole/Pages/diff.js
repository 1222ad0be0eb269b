// A line diff by the longest common subsequence.
import { h } from './dom.js';

// Beyond this, the part between the common beginning and end is shown as replaced.
const cellsMax = 16_000_000;
const context = 8;

function changes(a, b) {
  const columns = b.length + 1;
  if (a.length * columns > cellsMax) return [...a.map(line => ['-', line]), ...b.map(line => ['+', line])];
  const lengths = new Uint16Array((a.length + 1) * columns);
  const at = (i, j) => lengths[i * columns + j];
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) lengths[i * columns + j] = a[i].key === b[j].key ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  }
  const all = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    if (a[i]?.key === b[j]?.key) { all.push([' ', b[j++]]); i++; }
    else if (i < a.length && (j === b.length || at(i + 1, j) >= at(i, j + 1))) all.push(['-', a[i++]]);
    else all.push(['+', b[j++]]);
  }
  return all;
}

/** Replaces each run of lines that are far from any change with an ellipsis. */
function folded(lines) {
  const isNear = i => lines.slice(Math.max(0, i - context), i + context + 1).some(([sign]) => sign !== ' ');
  if (lines.every(([sign]) => sign === ' ')) return [[' ', { text: 'The texts are the same.' }]];
  return lines.flatMap((line, i) => isNear(i) ? [line] : i === 0 || isNear(i - 1) ? [[' ', { text: '…' }]] : []);
}

/** A comma at the end of a line is no difference: JSON gains one when an item is appended. */
export function diff(before, after) {
  const [a, b] = [before, after].map(whole => whole.split(/\r?\n/).map(text => ({ text, key: text.replace(/,$/, '') })));
  const shorter = Math.min(a.length, b.length);
  let head = 0, tail = 0;
  while (head < shorter && a[head].key === b[head].key) head++;
  while (head + tail < shorter && a.at(-1 - tail).key === b.at(-1 - tail).key) tail++;
  const same = lines => lines.map(line => [' ', line]);
  return folded([...same(b.slice(0, head)), ...changes(a.slice(head, a.length - tail), b.slice(head, b.length - tail)), ...same(b.slice(b.length - tail))])
    .map(([sign, { text }]) => h({ '+': 'ins', '-': 'del', ' ': 'span.same' }[sign], `${sign} ${text}`));
}
