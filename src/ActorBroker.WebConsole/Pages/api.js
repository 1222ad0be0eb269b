// The JSON interface of the node, and the addresses of pages.

export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** A name as a part of an address. What addresses cannot hold, or browsers would change, stands behind a tilde in base64url. */
export function segment(name) {
  name = String(name);
  if (/^(?!\.+$)[\w.-]+$/.test(name)) return name;
  const bytes = Array.from(new TextEncoder().encode(name), byte => String.fromCharCode(byte));
  return '~' + btoa(bytes.join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

export function nameOf(part) {
  if (!part.startsWith('~')) return decodeURIComponent(part);
  const bytes = atob(part.slice(1).replaceAll('-', '+').replaceAll('_', '/'));
  return new TextDecoder().decode(Uint8Array.from(bytes, letter => letter.charCodeAt(0)));
}

/** path`topics/${name}` */
export const path = (texts, ...names) => texts.reduce((all, text, i) => all + segment(names[i - 1]) + text);

export function queryOf(parameters = {}) {
  const given = Object.entries(parameters).filter(([, value]) => value != null && value !== '' && value !== false);
  return given.length ? `?${new URLSearchParams(given)}` : '';
}

/** The address of a page. */
export const href = (page, parameters) => `/console/${page}${queryOf(parameters)}`;

async function ask(method, route, body, signal) {
  const headers = { 'X-ActorBroker-Console': '1', ...(body === undefined ? {} : { 'Content-Type': 'application/json' }) };
  const answer = await fetch(`/api/v1/${route}`, { method, headers, signal, body: JSON.stringify(body) }).catch(cause => {
    throw signal?.aborted ? cause : new Refusal(0, 'The node is not responding.');
  });
  if (answer.ok) return answer;

  const problem = await answer.json().catch(() => ({ message: `The node returned status ${answer.status}.` }));
  if (answer.status === 401 && route !== 'session') dispatchEvent(new Event('login-needed'));
  throw new Refusal(answer.status, problem.message);
}

export const get = async (route, parameters, signal) => (await ask('GET', route + queryOf(parameters), undefined, signal)).json();

export async function send(method, route, body) {
  const answer = await ask(method, route, body);
  return answer.status === 204 ? null : answer.json();
}

/** The lines of an answer, as they come. */
export async function* lines(route, body, signal) {
  const reader = (await ask('POST', route, body, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value, done } = await reader.read();
    if (done) return;
    const whole = (rest + value).split('\n');
    rest = whole.pop();
    for (const line of whole.map(text => JSON.parse(text))) {
      if (line.problem) throw new Refusal(line.problem.status, line.problem.message);
      yield line;
    }
  }
}
