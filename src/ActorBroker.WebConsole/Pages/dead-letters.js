// Records that were given up: by reason, one by one, and on their way again.
import { get, href, path, send } from './api.js';
import { h, update } from './dom.js';
import { count, moment, none, number, shorten } from './format.js';
import { ask, check, field, input } from './forms.js';
import { isEditable, preview } from './payload.js';
import { valueFields, valueOf } from './produce.js';
import { contentOf, showByAddress } from './record.js';
import { badge, bar, button, card, empty, facts, heading, live, muted, table } from './widgets.js';

// Each look reads all letters, to count them.
const everyMs = 5000;

export const deadLetterTopicsPage = view => [
  heading(view, 'Dead letters', { about: 'Records that groups, streams and connectors could not process.' }),
  live(view, () => get('dead-letters', {}, view.signal), topics => card(null, !topics.length
    ? empty('No dead letters.', 'They are in topics called GROUP.dead-letters, or NAME-dead-letters.')
    : table('Dead letters', [
      { title: 'Topic', look: 'grow', cell: topic => h('a', { href: href(path`dead-letters/${topic.name}`) }, topic.name) },
      { title: 'Letters', look: 'number', cell: topic => topic.count ? badge(number(topic.count) + (topic.hasMore ? '+' : ''), 'warning') : muted('0') },
      { title: 'Replayed', look: 'number', cell: topic => number(topic.replayed) },
    ], topics.sort((a, b) => b.count - a.count))), everyMs),
];

export function deadLettersPage(view, topic) {
  const actions = h('div.actions');
  let toOpen = view.query.letter;
  return [
    heading(view, topic, { crumb: ['Dead letters', 'dead-letters'], actions }),
    live(view, () => get(path`dead-letters/${topic}`, view.query, view.signal), told => {
      const place = { view, topic, told };
      update(actions, told.mayReplay && told.count > 0 && button(`Replay ${view.query.reason ? 'these' : 'all'} ${number(told.count)}`, () => replayAll(place), 'primary'));
      if (toOpen) showLetter(place, toOpen);
      toOpen = null;
      return [h('div', told.reasons.length > 0 && reasons(place)), letters(place)];
    }, everyMs),
  ];
}

const reasons = ({ topic, told }) => card('By reason', table('By reason', [
  { title: 'Reason', look: 'grow', cell: ({ reason }) => reason ? h('a', { href: href(path`dead-letters/${topic}`, { reason }) }, reason) : muted('none given') },
  { title: 'Last', look: 'wide whole', cell: each => muted(moment(each.last)) },
  { title: 'Share', look: 'wide', cell: each => bar(`Share of ${each.reason}`, each.count, told.reasons.reduce((sum, other) => sum + other.count, 0)) },
  { title: 'Letters', look: 'number', cell: each => number(each.count) },
], told.reasons));

function letters(place) {
  const { view, topic, told } = place;
  const link = ({ id }) => {
    const onclick = event => {
      event.preventDefault();
      showLetter(place, id);
    };
    return h('a', { href: href(path`dead-letters/${topic}`, { letter: id }), onclick }, id);
  };
  const onchange = event => view.change({ replayed: event.target.checked, after: null });
  return h('section.card',
    h('div.card-bar',
      h('h2', view.query.reason ? `Letters with the reason “${shorten(view.query.reason, 80)}”` : 'Letters'),
      h('div.toolbar', check('Include replayed', { checked: !!view.query.replayed, onchange }), view.query.reason && h('a', { href: href(path`dead-letters/${topic}`) }, 'All reasons'))),
    !told.letters.length ? empty('No dead letters to replay.') : h('div.records', table('Letters', [
      { title: 'Partition@offset', look: 'whole', cell: letter => [link(letter), ' ', letter.isReplayed && badge('replayed', 'ok')] },
      { title: 'Failed at', look: 'whole', cell: letter => muted(moment(letter.time)) },
      { title: 'Reason', look: 'line third', cell: letter => letter.reason ?? none },
      { title: 'Key', look: 'line key', cell: letter => preview(letter.record.key, 'none', 100) },
      { title: 'Value', look: 'line third', cell: letter => preview(letter.record.value, 'tombstone') },
    ], told.letters)),
    (told.hasMore || view.query.after) && h('div.pager',
      view.query.after && button('First', () => view.change({ after: null })),
      told.hasMore && button('Next', () => view.change({ after: told.letters.at(-1).id }))));
}

function originOf({ origin }) {
  const [, topic, record] = origin?.match(/^([\w.-]+)-(\d+@\d+)$/) ?? [];
  return topic ? h('a', { href: href(path`topics/${topic}`, { record }) }, origin) : origin ?? none;
}

function showLetter(place, id) {
  const { view, topic, told } = place;
  showByAddress(view, 'letter', id, `Dead letter ${id}`, () => get(path`dead-letters/${topic}/letters/${id}`, {}, view.signal), (letter, element) => {
    const replay = isEdited => () => {
      element.close();
      replayOne(place, letter, isEdited);
    };
    return [
      h('p.strong', letter.reason ?? 'No reason is given.', ' ', letter.isReplayed && badge('replayed', 'ok')),
      facts(['From', originOf(letter)], ['Attempts', number(letter.attempts)], ['Failed at', moment(letter.time)]),
      letter.exception && h('div.payload', h('h3', 'Exception'), h('pre.brief', { tabindex: 0, role: 'group', 'aria-label': 'Exception' }, letter.exception)),
      contentOf(topic, letter.record),
      told.mayReplay && !isEditable(letter.record.value) && h('p', muted('Its value cannot be edited here without changing it: it is too large, or would be encoded differently.')),
      told.mayReplay && h('div.actions', isEditable(letter.record.value) && button('Edit and replay', replay(true)), button('Replay', replay(false), 'primary')),
    ];
  });
}

const targetField = (told, letter) => field('To topic', input('target', { required: true, value: told.replayTopic ?? letter?.sourceTopic }), told.replayTopic
  ? 'Only this group reads the retry topic. The attempt count starts again.'
  : 'All consumers of that topic receive it, even if they processed it before.');

const replayOne = ({ view, topic, told }, letter, isEdited) => ask(view, {
  title: `Replay ${letter.id}`,
  verb: 'Replay',
  look: isEdited && 'large',
  content: [isEdited && valueFields(letter.record.value, !letter.record.value), targetField(told, letter)],
  async act(values) {
    const edit = isEdited ? { value: valueOf(values), isTombstone: !!values.isMissing } : {};
    await send('POST', path`dead-letters/${topic}/letters/${letter.id}/replay/${values.target}`, { ...edit, isAgain: letter.isReplayed });
    return `Dead letter ${letter.id} was replayed.`;
  },
});

const replayAll = ({ view, topic, told }) => ask(view, {
  title: `Replay ${count(told.count, 'letter')}`,
  verb: 'Replay',
  content: [h('p', 'They are sent as they were, and stay here, marked as replayed.'), targetField(told, told.letters[0])],
  async act({ target }) {
    let all = 0;
    for (let isDone = false; !isDone;) {
      const replayed = await send('POST', path`dead-letters/${topic}/replay/${target}`, { reason: view.query.reason || null });
      [all, isDone] = [all + replayed.count, replayed.isDone];
    }
    return `${count(all, 'letter')} replayed to ${target}.`;
  },
});
