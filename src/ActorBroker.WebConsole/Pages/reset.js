// Resets a group's offsets: a preview first, and then exactly the previewed offsets.
import { get, path, send } from './api.js';
import { h } from './dom.js';
import { count, fromField, number, numberOrNull, zone } from './format.js';
import { actionDialog, field, input, row, select } from './forms.js';
import { empty, notice, table } from './widgets.js';

const targets = [['beginning', 'The beginning'], ['end', 'The end'], ['time', 'A time'], ['offset', 'An offset'], ['shift', 'A relative shift']];

const effectOf = ({ from, to }) => from == null ? 'begins there'
  : to < from ? `reads ${number(from - to)} again`
  : to > from ? `skips ${number(to - from)}`
  : 'stays';

function totalsOf(steps) {
  const total = distance => count(steps.reduce((sum, step) => sum + (step.from == null ? 0 : Math.max(0, distance(step))), 0), 'record');
  return `The group will read ${total(step => step.from - step.to)} again, and skip ${total(step => step.to - step.from)}.`;
}

const planView = plan => [
  plan.steps.some(step => step.from != null) && h('p.strong', totalsOf(plan.steps)),
  !plan.steps.length ? empty('Nothing would change.') : table('What the reset would do', [
    { title: 'Partition', cell: step => step.partition },
    { title: 'Current offset', style: 'number', cell: step => number(step.from) },
    { title: 'New offset', style: 'number', cell: step => h('span.strong', number(step.to)) },
    { title: 'New lag', style: 'number wide', cell: step => number(step.end - step.to) },
    { title: 'The group', style: 'whole', cell: effectOf },
  ], plan.steps),
  plan.offline.length > 0 && notice('warning', `Skipped partitions without a leader: ${plan.offline.join(', ')}.`),
  plan.members > 0 && notice('warning', `The group has ${count(plan.members, 'member')}. Offsets can be reset only when it has none: stop its consumers first.`),
];

/** The group's topics, or all topics while it has no known offsets. */
async function topicField(view, group) {
  const page = group.topics.length ? null : await get('topics', { take: 1000 }, view.signal).catch(() => null);
  const names = page?.items.map(topic => topic.name) ?? group.topics;
  const isWhole = names.length > 0 && names.length === (page?.total ?? group.topicCount);
  return field('Topic', isWhole ? select('topic', names.map(name => [name, name])) : input('topic', { required: true, placeholder: 'topic name' }));
}

export async function resetOffsets(view, group) {
  const topic = await topicField(view, group);
  if (view.signal.aborted) return;
  const time = field('Time', input('time', { type: 'datetime-local', step: 1, required: true }), `In your time zone, ${zone()}.`);
  const amount = field('Number', input('number', { type: 'number', required: true }));
  const routeOf = values => path`groups/${group.name}/offsets/${values.topic}`;
  let plan;

  const { form } = actionDialog(view, {
    title: 'Reset offsets',
    verb: 'Preview',
    style: 'large',
    content: [
      row(
        topic,
        field('Partition', input('partition', { type: 'number', min: 0, placeholder: 'all' }))),
      row(field('Reset to', select('to', targets, null, { onchange: showTarget })), time, amount),
    ],
    async review(values) {
      const request = { to: values.to, time: fromField(values.time), number: numberOrNull(values.number), partition: numberOrNull(values.partition) };
      plan = await send('POST', `${routeOf(values)}/plan`, request);
      return { content: planView(plan), verb: plan.steps.length > 0 && !plan.members && 'Reset offsets' };
    },
    async act(values) {
      await send('PUT', routeOf(values), Object.fromEntries(plan.steps.map(step => [step.partition, step.to])));
      return `Offsets of ${count(plan.steps.length, 'partition')} are reset.`;
    },
  });

  /** A hidden field is disabled too. Otherwise an invalid value in it would block the form, with no message. */
  function showTarget() {
    time.hidden = form.elements.time.disabled = form.elements.to.value !== 'time';
    amount.hidden = form.elements.number.disabled = !['offset', 'shift'].includes(form.elements.to.value);
  }

  showTarget();
}
