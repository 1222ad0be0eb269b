// Dead letters: counts by reason, details, and replay.
import { get, href, path } from './api.js';
import { h, update } from './dom.js';
import { moment, none, number, shorten } from './format.js';
import { check, dialog } from './forms.js';
import { isEditable, preview } from './payload.js';
import { contentOf, showByAddress } from './record.js';
import { replayAll, replayOne } from './replay.js';
import { badge, bar, button, card, empty, facts, heading, labelled, live, muted, table, topicLink } from './widgets.js';

// Each refresh reads all dead letters to count them.
const everyMs = 5000;

export const deadLetterTopicsPage = view => [
  heading(view, 'Dead letters', { about: 'Records that groups, streams and connectors could not process.' }),
  live(view, () => get('dead-letters', {}, view.signal), topics => card(null, !topics.length
    ? empty('No dead letters.', 'They are in topics called GROUP.dead-letters, or NAME-dead-letters.')
    : table('Dead letters', [
      { title: 'Topic', style: 'grow', cell: topic => h('a', { href: href(path`dead-letters/${topic.name}`) }, topic.name) },
      { title: 'Dead letters', style: 'number', cell: topic => topic.count ? badge(number(topic.count) + (topic.hasMore ? '+' : ''), 'warning') : muted('0') },
      { title: 'Replayed', style: 'number', cell: topic => number(topic.replayed) },
    ], topics.sort((a, b) => b.count - a.count))), everyMs),
];

export function deadLettersPage(view, topic) {
  const actions = h('div.actions');
  let toOpen = view.query.letter;
  return [
    heading(view, topic, { crumb: ['Dead letters', 'dead-letters'], actions }),
    live(view, () => get(path`dead-letters/${topic}`, view.query, view.signal), data => {
      const place = { view, topic, data };
      update(actions, data.mayReplay && data.count > 0 && button(`Replay ${view.query.reason ? 'these' : 'all'} ${number(data.count)}`, () => offerReplay(place), 'primary'));
      if (toOpen) showDeadLetter(place, toOpen);
      toOpen = null;
      return [h('div', data.reasons.length > 0 && reasons(place)), deadLetterList(place)];
    }, everyMs),
  ];
}

/** A source's dead letter has an origin, such as a line of a file, but neither a topic nor a group to return to. */
function offerReplay(place) {
  const { view, topic, data } = place;
  const isInputOfSource = letter => letter.origin && !letter.sourceTopic;
  if (data.replayTopic || !data.letters.length || !data.letters.every(isInputOfSource)) return replayAll(place);
  const replayAnyway = () => {
    element.close();
    replayAll(place);
  };
  const element = dialog(view, 'Correct the input instead', h('div.stack',
    h('p', 'These dead letters are a source’s input, such as lines of a file, so they have no topic to return to.'),
    h('p', 'Give the source the corrected input instead of replaying them, and then delete the topic ', topicLink(topic), '.'),
    h('div.actions', button('Replay to a topic anyway', replayAnyway), button('Cancel', () => element.close(), 'primary'))));
}

const reasons = ({ topic, data }) => card('By reason', table('By reason', [
  { title: 'Reason', style: 'grow', cell: ({ reason }) => reason ? h('a', { href: href(path`dead-letters/${topic}`, { reason }) }, reason) : muted('none given') },
  { title: 'Last', style: 'wide whole', cell: each => muted(moment(each.last)) },
  { title: 'Share', style: 'wide', cell: each => bar(`Share of ${each.reason}`, each.count, data.reasons.reduce((sum, other) => sum + other.count, 0)) },
  { title: 'Dead letters', style: 'number', cell: each => number(each.count) },
], data.reasons));

function deadLetterList(place) {
  const { view, topic, data } = place;
  const link = ({ id }) => {
    const onclick = event => {
      event.preventDefault();
      showDeadLetter(place, id);
    };
    return h('a', { href: href(path`dead-letters/${topic}`, { letter: id }), onclick }, id);
  };
  const onchange = event => view.change({ replayed: event.target.checked, after: null });
  return h('section.card',
    h('div.card-bar',
      h('h2', view.query.reason ? `Dead letters with the reason “${shorten(view.query.reason, 80)}”` : 'Dead letters'),
      h('div.toolbar', check('Include replayed', { checked: !!view.query.replayed, onchange }), view.query.reason && h('a', { href: href(path`dead-letters/${topic}`) }, 'All reasons'))),
    !data.letters.length ? empty('No dead letters to replay.') : h('div.records', table('Dead letters', [
      { title: 'Partition@offset', style: 'whole', cell: letter => [link(letter), ' ', letter.isReplayed && badge('replayed', 'ok')] },
      { title: 'Failed at', style: 'whole', cell: letter => muted(moment(letter.time)) },
      { title: 'From', style: 'line key', cell: letter => labelled('From', letter.sourceTopic ?? letter.origin ?? none) },
      { title: 'Reason', style: 'line third', cell: letter => letter.reason ?? none },
      { title: 'Key', style: 'line key', cell: letter => labelled('Key', preview(letter.record.key, 'none', 100)) },
      { title: 'Value', style: 'line third', cell: letter => preview(letter.record.value, 'tombstone') },
    ], data.letters)),
    (data.hasMore || view.query.after) && h('div.pager',
      view.query.after && button('First', () => view.change({ after: null })),
      data.hasMore && button('Next', () => view.change({ after: data.letters.at(-1).id }))));
}

function originOf({ origin }) {
  const [, topic, record] = origin?.match(/^([\w.-]+)-(\d+@\d+)$/) ?? [];
  return topic ? h('a', { href: href(path`topics/${topic}`, { record }) }, origin) : origin ?? none;
}

function showDeadLetter(place, id) {
  const { view, topic, data } = place;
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
      data.mayReplay && !isEditable(letter.record.value) && h('p', muted('Its value cannot be edited here without changing it: it is too large, or would be encoded differently.')),
      data.mayReplay && h('div.actions', isEditable(letter.record.value) && button('Edit and replay', replay(true)), button('Replay', replay(false), 'primary')),
    ];
  });
}
