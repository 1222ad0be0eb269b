// A topic's tiered storage: what is in the object store, and how far uploads lag.
import { get, path } from './api.js';
import { h } from './dom.js';
import { duration, shorten, size } from './format.js';
import { badge, card, empty, facts, known, live, notice, pager, table } from './widgets.js';

const lagText = ms => ms < 1000 ? 'none' : duration(ms);

export const uploadLagOf = ({ uploads, isPaused, problems }) => isPaused
  ? badge('paused', 'warning')
  : [known(uploads?.lagMs, lagText), problems.length > 0 && [' ', badge('failing', 'error')]];

/** Rendered with the page's header, so that both show the same moment. */
export const tieringSummary = ({ tiering }) => tiering && card('Tiered storage', h('div.stack.inset',
  facts(['In the object store', known(tiering.uploads?.remoteBytes, size)], ['Not uploaded', known(tiering.uploads?.pendingBytes, size)]),
  tiering.problems.map(problem => notice('error', shorten(problem, 1000))),
  h('small', 'Upload lag is how long the oldest upload that is due has waited. Records stay on the nodes’ disks until they are uploaded.')));

export const tieringTab = (view, topic) => live(view, () => get(path`topics/${topic.name}/partitions`, view.query, view.signal), page => !topic.tiering
  ? card(null, empty('Tiered storage is off.', 'Set ', h('code', 'remote.storage.enable=true'), ' to keep older records in the object store.'))
  : card(null, table('Uploads', [
    { title: 'Partition', style: 'third', cell: ({ place }) => `#${place.number}` },
    { title: 'On disk per replica', style: 'number wide', cell: each => known(each.bytes, size) },
    { title: 'In the object store', style: 'number wide', cell: each => known(each.uploads?.remoteBytes, size) },
    { title: 'Not uploaded', style: 'number', cell: each => known(each.uploads?.pendingBytes, size) },
    { title: 'Upload lag', style: 'number', cell: each => known(each.uploads?.lagMs, lagText) },
  ], page.items), pager(view, page)));
