// The records of a topic. The node searches, and results are shown as they arrive.
import { href, lines, path } from './api.js';
import { pickColumns, valueColumns } from './columns.js';
import { copyRecords } from './copy.js';
import { h, update } from './dom.js';
import { downloadRecords } from './download.js';
import { count, fromField, moment, number, size, toField, zone } from './format.js';
import { check, field, input, select, valuesOf } from './forms.js';
import { preview } from './payload.js';
import { showRecord } from './record.js';
import { isFiltered, queryOf } from './search-query.js';
import { bar, button, empty, muted, notice, table } from './widgets.js';

const shownMax = 1000;
const followMs = 2000;
const decoders = [['', 'Automatic'], ['text', 'Text (UTF-8)'], ['bytes', 'Bytes'], ['integer', 'Integer'], ['float', 'Float'], ['uuid', 'UUID'], ['window', 'Window key']];

export function recordsTab(view, topic) {
  if (!topic.may('read')) return empty('You may not read the records of this topic.');
  const results = new Results(view, topic);
  const follow = check('Follow', { checked: view.query.follow !== 'off', onchange: event => view.setQuery({ follow: event.target.checked ? null : 'off' }) });
  const form = searchForm(view.query, topic, event => {
    event.preventDefault();
    search();
  });
  let searched = JSON.stringify(valuesOf(form));

  function search() {
    const values = valuesOf(form);
    searched = JSON.stringify(values);
    view.setQuery({ ...values, since: fromField(values.since), until: fromField(values.until), order: values.order === 'newest' ? null : values.order });
    results.search(queryOf(view.query));
  }

  // A filter that is only typed is searched first, so that the form, the list and the action agree.
  const onShown = act => () => {
    if (JSON.stringify(valuesOf(form)) !== searched) {
      if (!form.reportValidity()) return;
      search();
    }
    act(view, topic, queryOf(view.query));
  };

  results.search(queryOf(view.query));
  if (view.query.record) showRecord(view, topic, view.query.record);
  return [
    form,
    h('section.card',
      h('div.card-bar', results.status, h('div.actions', follow,
        button('Columns', () => results.pickColumns(), 'small'),
        button('Download', onShown(downloadRecords), 'small'),
        button('Copy to topic', onShown(copyRecords), 'small'))),
      results.element),
  ];
}

function searchForm(query, topic, onsubmit) {
  const hasMore = ['key', 'header', 'since', 'until', 'partition', 'offset', 'keyDecoder', 'valueDecoder'].some(name => query[name]);
  const onchange = event => event.target.form.requestSubmit();
  return h('form.stack.search', { role: 'search', onsubmit },
    h('div.toolbar',
      input('text', { type: 'search', class: 'filter', value: query.text, placeholder: 'Text in key or value', 'aria-label': 'Text in key or value', 'data-find': true }),
      input('where', { type: 'search', class: 'filter', value: query.where, placeholder: 'Fields: status = placed and total > 100', 'aria-label': 'Field filter' }),
      select('order', [['newest', 'Newest first'], ['oldest', 'Oldest first']], query.order, { 'aria-label': 'Order', onchange }),
      h('button.primary', 'Search')),
    h('details', { open: hasMore },
      h('summary', 'More filters, and decoders'),
      h('div.fields',
        field('Key', input('key', { value: query.key, placeholder: 'the whole key' })),
        field('Header', input('header', { value: query.header, placeholder: 'name, or name=text' })),
        field('Partition', input('partition', { type: 'number', min: 0, max: topic.partitions - 1, value: query.partition, placeholder: 'all' })),
        field('Since', input('since', { type: 'datetime-local', step: 1, value: toField(query.since) }), `In ${zone()}.`),
        field('Until', input('until', { type: 'datetime-local', step: 1, value: toField(query.until) }), 'Exclusive.'),
        field('Begin at offset', input('offset', { type: 'number', min: 0, value: query.offset })),
        field('Key decoder', select('keyDecoder', decoders, query.keyDecoder, { onchange })),
        field('Value decoder', select('valueDecoder', decoders, query.valueDecoder, { onchange })))));
}

/** The results of one search and its continuations, plus newer records while following. */
class Results {
  status = h('div.status');
  element = h('div.results');
  #view; #topic; #query; #timer; #running; #end; #ends; #progress; #failure; #before; #hasPointed;
  #records = [];
  #stop = new AbortController();

  constructor(view, topic) {
    this.#view = view;
    this.#topic = topic;
    view.signal.addEventListener('abort', () => this.#halt());

    // A dialog that closes leaves the pointer over the list, where the user expects the record just produced.
    this.element.addEventListener('pointermove', () => this.#hasPointed = true);
    document.addEventListener('close', () => this.#hasPointed = false, { capture: true, signal: view.signal });
  }

  search(query) {
    this.#query = query;
    this.#records = [];
    this.#ends = this.#end = null;
    this.#before = { records: 0, bytes: 0 };
    this.#run(query);
  }

  pickColumns = () => pickColumns(this.#view, this.#records, () => this.#show());

  #halt() {
    clearTimeout(this.#timer);
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#running = false;
  }

  #lines = query => lines(path`topics/${this.#topic.name}/search`, query, this.#stop.signal);

  async #run(query) {
    this.#halt();
    const { signal } = this.#stop;
    [this.#running, this.#failure, this.#progress, this.#end] = [true, null, null, null];
    this.#show();
    try {
      for await (const { record, progress, end } of this.#lines(query)) {
        if (record) this.#records.push(record);
        if (progress) { this.#progress = progress; this.#show(); }
        if (end) this.#ended(end);
      }
    } catch (failure) {
      this.#failure = signal.aborted ? this.#failure : failure;
    }
    if (signal.aborted) return;
    this.#running = false;
    this.#show();

    // Behind a load balancer, the search may have reached a node that does not know a new topic yet.
    if (this.#failure?.status === 404) this.#timer = setTimeout(() => this.#run(query), followMs);
    else this.#followLater();
  }

  #ended(end) {
    this.#end = end;
    this.#ends ??= end.ends;
    this.#before = { records: this.#before.records + end.progress.records, bytes: this.#before.bytes + end.progress.bytes };
  }

  #followLater() {
    if (this.#ends && this.#query.order === 'newest' && this.#query.offset == null) this.#timer = setTimeout(() => this.#follow(), followMs);
  }

  /** Following pauses while the user points at a row, so that it does not move away. */
  #isHeld = () => this.#view.query.follow === 'off' || document.hidden || this.#view.query.record
    || this.element.matches(':has(a:focus-visible)') || (this.#hasPointed && this.element.matches(':has(tbody:hover)'));

  async #follow() {
    if (this.#isHeld()) return this.#followLater();
    const { signal } = this.#stop;
    const found = [];
    try {
      for await (const { record, end } of this.#lines({ ...this.#query, from: this.#ends })) {
        if (record) found.push(record);
        if (end) this.#add(found, end);
      }
      this.#failure = null;
    } catch (failure) {
      if (!signal.aborted) this.#failure = failure;
    }
    if (signal.aborted) return;
    this.#show();
    this.#followLater();
  }

  /** If more records have arrived than one request returns, the list starts over, so that it never has a gap. */
  #add(found, end) {
    this.#ends = { ...this.#ends, ...end.ends };
    this.#before.records += end.progress.records;
    this.#before.bytes += end.progress.bytes;
    if (end.next) {
      this.#records = found;
      this.#end = { ...end, next: { ...end.next, from: null } };
    } else if (found.length) {
      this.#records.unshift(...found);
      if (this.#records.length > shownMax) this.search(this.#query);
    }
  }

  #show() {
    const [records, end] = [this.#records, this.#end];
    update(this.status, this.#running ? this.#working() : this.#done());
    update(this.element,
      h('div', this.#failure && notice('error', this.#failure.message)),
      h('div', end?.offline.length > 0 && notice('warning', `Skipped partitions without a leader: ${end.offline.join(', ')}.`)),
      records.length > 0 ? this.#table() : end?.stop === 'end' && empty(isFiltered(this.#query) ? 'No matching records.' : 'No records here.'),
      end?.next && h('div.pager',
        end.stop === 'work' && muted('The search paused at its time or size limit. More records may match.'),
        button(end.stop === 'work' ? 'Continue' : 'More', () => this.#more(end.next))));
  }

  #more(next) {
    if (this.#records.length >= shownMax) this.#records = [];
    this.#run(next);
  }

  #working() {
    const { records = 0, total = 0 } = this.#progress ?? {};
    const stop = () => { this.#halt(); this.#show(); };
    return [bar('Progress of the search', records, total), muted(`${number(records)} of ${count(total, 'record')}`), button('Stop', stop, 'small')];
  }

  #done = () => h('span', h('span.strong', `${number(this.#records.length)} found`), this.#end && muted(` · ${count(this.#before.records, 'record')} scanned, ${size(this.#before.bytes)}`));

  #table() {
    const link = ({ partition, offset }) => {
      const record = `${partition}@${offset}`;
      const onclick = event => {
        if (event.ctrlKey || event.metaKey) return;
        event.preventDefault();
        showRecord(this.#view, this.#topic, record);
      };
      return h('a', { href: href(path`topics/${this.#topic.name}`, { record }), onclick }, record);
    };
    return h('div.records', table('Records', [
      { title: 'Partition@offset', style: 'whole', cell: link },
      { title: 'Time', style: 'whole', cell: record => muted(moment(record.time, true)) },
      { title: 'Key', style: 'line key', cell: record => preview(record.key, 'none', 100) },
      ...valueColumns(this.#view),
    ], this.#records));
  }
}
