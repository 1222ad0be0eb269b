// Copies the records that a search finds to another topic. They are counted first, and the browser remembers how far it has copied them.
import { get, lines, path } from './api.js';
import { h, replace } from './dom.js';
import { count, number } from './format.js';
import { actionDialog, field, input } from './forms.js';
import { filterFacts } from './search-query.js';
import { bar, button, muted, notice } from './widgets.js';

// A request is never interrupted, because its outcome would be unknown. So each is short.
const stepRecords = 5000;
const stepBytes = 64 * 1024 * 1024;

/** Longer than the node works on a request. */
const stepMsMax = 35_000;

/** The node refuses with these before it writes. */
const refusals = [401, 403, 404, 409, 429];
const mayRepeat = `Continuing may repeat up to ${number(stepRecords)} records.`;
const runsElsewhere = 'This copy is running in another tab, or has just run there. Wait for it, and count again.';
const leaderless = partitions => `These partitions have no leader: ${partitions.join(', ')}. Try again when they are back.`;

export function copyRecords(view, topic, search) {
  const counting = h('div.gauge');
  const closed = new AbortController();
  let copy;
  const { element, form } = actionDialog(view, {
    title: 'Copy records to another topic',
    verb: 'Count the records',
    content: [filterFacts(search), field('To topic', input('target', { required: true }), 'It has to exist.'), counting],
    async review({ target }) {
      if (target === topic.name) throw new Error('Records are copied to another topic than their own.');
      const signal = AbortSignal.any([closed.signal, view.signal]);
      const ids = await Promise.all([topic.name, target].map(async name => (await get(path`topics/${name}`, {}, signal)).id));
      copy = new Copy(topic, target, ids, search);
      const report = (found, done, total) => replace(counting, muted(`${number(found)} found so far`), bar('Progress of the count', done, total));
      await copy.count(signal, report).finally(() => replace(counting));
      return reviewOf(copy, () => { copy.forget(); form.requestSubmit(); });
    },
    act: (values, form, run) => copy.run(run),
  });
  element.addEventListener('close', () => closed.abort());
}

function reviewOf({ total, target, state: { copied, isDone, stepAt } }, startOver) {
  const earlier = isDone ? `An earlier copy has written ${count(copied, 'record')}` : `An earlier copy stopped after ${count(copied, 'record')}`;
  return {
    verb: total > 0 && `Copy ${count(total, 'record')}`,
    content: [
      (copied > 0 || stepAt != null) && notice(stepAt == null ? 'accent' : 'warning', h('div.stack',
        h('p', `${earlier}, which this one leaves out. `, stepAt != null && `Its last step was interrupted. ${mayRepeat}`),
        h('div', button('Start over', startOver, 'small')))),
      h('p', total > 0
        ? `${count(total, 'record')} will be written to ${target}, the oldest first, with keys, headers and times. This cannot be undone.`
        : 'There are no records to copy.'),
    ],
  };
}

/** The copy of one search to one topic. All tabs share its state. */
class Copy {
  /** from: the next offset of each partition. stepAt: when a request began whose outcome is not known. */
  state;
  target;
  total = 0;
  #source; #query; #key; #stored; #to;
  #copied = 0;

  /** ids: those of both topics, because a topic that is created again under its name has none of the earlier records. */
  constructor(topic, target, ids, { order, offset, ...filter }) {
    // In a newest-first search, the offset is the last one to include.
    const isLast = order === 'newest' && offset != null;
    this.#to = isLast ? Object.fromEntries(Array.from({ length: topic.partitions }, (_, i) => [i, offset + 1])) : {};
    this.#query = { ...filter, order: 'oldest', offset: isLast ? null : offset };
    [this.#source, this.target] = [topic.name, target];
    this.#key = `copy ${JSON.stringify([topic.name, target, ids, filter, offset, isLast])}`;
    this.#stored = localStorage.getItem(this.#key);
    this.state = JSON.parse(this.#stored) ?? { from: {}, copied: 0 };
    if (Date.now() - this.state.stepAt < stepMsMax) throw new Error(runsElsewhere);
  }

  /** Also fixes the end offsets, so that no record is copied that was not counted. */
  async count(signal, report) {
    let next = { ...this.#query, from: this.state.from, to: this.#to, isCount: true }, ends;
    while (next) {
      const query = next;
      for await (const { progress, end } of lines(path`topics/${this.#source}/search`, query, signal)) {
        if (progress) report(this.total + progress.found, progress.records, progress.total);
        if (end?.offline.length) throw new Error(leaderless(end.offline));
        if (end) [next, ends, this.total] = [end.next, ends ?? end.ends, this.total + end.progress.found];
      }
      if (next === query) throw new Error('The connection ended before the count. Count again.');
    }
    this.#to = Object.fromEntries(Object.entries(ends).map(([partition, end]) => [partition, Math.min(end, this.#to[partition] ?? end)]));
  }

  async run({ signal, report }) {
    do {
      report(`${number(this.#copied)} of ${number(this.total)} copied`, this.#copied, this.total);
      await this.#step();
    } while (!this.state.isDone && !signal.aborted);
    return this.state.isDone ? `${count(this.#copied, 'record')} copied to ${this.target}.`
      : `Stopped: ${number(this.#copied)} of ${count(this.total, 'record')} copied to ${this.target}. Copy again to continue.`;
  }

  forget = () => localStorage.removeItem(this.#key);

  async #step() {
    if (localStorage.getItem(this.#key) !== this.#stored) throw new Error(runsElsewhere);
    const before = this.state;
    this.#save({ ...before, isDone: false, stepAt: Date.now() });
    const { next, ends, offline, progress } = await this.#send(before.from).catch(failure => {
      const isRefused = refusals.includes(failure.status);
      this.#save(isRefused ? before : { ...this.state, stepAt: 0 });
      throw isRefused ? failure : new Error(`${failure.message} ${mayRepeat}`);
    });
    const reached = next?.from ?? Object.fromEntries(Object.keys(ends).map(partition => [partition, this.#to[partition] ?? 0]));
    this.#copied += progress.found;
    this.#save({ from: { ...before.from, ...reached }, copied: before.copied + progress.found, isDone: !next && !offline.length });
    if (offline.length) throw new Error(leaderless(offline));
  }

  async #send(from) {
    const query = { ...this.#query, from, to: this.#to, limit: stepRecords, workBytes: stepBytes };
    const { end } = (await Array.fromAsync(lines(path`topics/${this.#source}/copy/${this.target}`, query))).at(-1) ?? {};
    if (!end) throw new Error('The connection ended before the response.');
    return end;
  }

  #save(state) {
    this.state = state;
    localStorage.setItem(this.#key, this.#stored = JSON.stringify(state));
  }
}
