// Formatting of numbers and times.

const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const padded = (value, digits = 2) => String(value).padStart(digits, '0');

export const none = '–';
export const number = value => value == null ? none : whole.format(value);
export const compact = value => value == null ? none : short.format(value >= 100 ? Math.round(value) : value);
export const count = (value, what) => `${number(value)} ${what}${value === 1 ? '' : 's'}`;
export const rate = value => value == null ? none : `${compact(value)}/s`;
export const byteRate = value => value == null ? none : `${size(value)}/s`;

export function size(bytes) {
  if (bytes == null) return none;
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** unit;
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

export function duration(ms) {
  const [unit, length] = [['day', 86_400_000], ['hour', 3_600_000], ['minute', 60_000]].find(([, each]) => ms >= each) ?? ['second', 1000];
  return count(Math.round(10 * ms / length) / 10, unit);
}

/** Times are shown in the browser's time zone. The functions take Unix milliseconds or ISO 8601. */
export function clock(time) {
  const at = new Date(time);
  return `${padded(at.getHours())}:${padded(at.getMinutes())}:${padded(at.getSeconds())}`;
}

export function day(time) {
  const at = new Date(time);
  return `${padded(at.getFullYear(), 4)}-${padded(at.getMonth() + 1)}-${padded(at.getDate())}`;
}

export function moment(time, withMs = false) {
  const at = new Date(time);
  if (time == null || time < 0 || isNaN(at)) return none;
  return `${day(at)} ${clock(at)}${withMs ? `.${padded(at.getMilliseconds(), 3)}` : ''}`;
}

export const zone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** URLs hold times in UTC, so that they can be shared across time zones. Form fields hold local times. */
export const toField = time => time && !isNaN(new Date(time)) ? `${day(time)}T${clock(time)}` : '';
export const fromField = text => text ? new Date(text).toISOString() : null;

export const shorten = (text, length) => text.length <= length ? text : `${text.slice(0, length - 1).toWellFormed()}…`;

/** For names that differ at their ends, such as a topology's topics. */
export const shortenMiddle = (text, length) => text.length <= length ? text
  : `${text.slice(0, length >> 1).toWellFormed()}…${text.slice(1 - Math.ceil(length / 2)).toWellFormed()}`;

/** Parses a field that may be empty. */
export const numberOrNull = text => text == null || text === '' ? null : Number(text);
