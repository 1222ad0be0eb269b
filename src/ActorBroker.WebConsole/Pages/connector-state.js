// A connector's state, as every page shows it.
import { badge } from './widgets.js';

const tones = { running: 'ok', starting: 'accent', stalled: 'warning', failing: 'error', 'waiting for a worker': 'warning' };

/** A running connector with an alarm may be copying nothing, so it must not look healthy. */
function conditionOf(state = 'waiting for a worker', alarm) {
  return state === 'running' && alarm ? { text: 'running with alarm', tone: 'warning' } : { text: state, tone: tones[state] };
}

export const badgeOf = ({ text, tone }) => badge(text, tone);

export const stateOf = ({ goal, status }) =>
  badgeOf(conditionOf(goal === 'delete' ? 'deleting' : goal === 'run' && status?.state === 'paused' ? 'disabled' : status?.state, status?.lag?.alarm));

/** Of a vertex of the lineage map; null unless it is a connector, link or table. */
export const conditionOfVertex = ({ kind, state, alarm }) =>
  ['connector', 'link', 'table'].includes(kind) ? conditionOf(state === 'Unknown' ? undefined : state?.toLowerCase(), alarm) : null;
