// The client for the node's JSON API, and the URLs of pages.

export class ApiError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Encodes a name as a path segment. One that URLs cannot hold, or that browsers would normalize, becomes a tilde and base64url. */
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

/** The URL of a page. */
export const href = (page, parameters) => `/console/${page}${queryOf(parameters)}`;

async function request(method, route, body, signal) {
  const headers = { 'X-ActorBroker-Console': '1', ...(body === undefined ? {} : { 'Content-Type': 'application/json' }) };
  const response = await fetch(`/api/v1/${route}`, { method, headers, signal, body: JSON.stringify(body) }).catch(cause => {
    throw signal?.aborted ? cause : new ApiError(0, 'The node is not responding.');
  });
  if (response.ok) return response;

  const problem = await response.json().catch(() => ({ message: `The node returned status ${response.status}.` }));
  if (response.status === 401 && route !== 'session') dispatchEvent(new Event('login-needed'));
  throw new ApiError(response.status, problem.message);
}

export const get = async (route, parameters, signal) => (await request('GET', route + queryOf(parameters), undefined, signal)).json();

export async function send(method, route, body) {
  const response = await request(method, route, body);
  return response.status === 204 ? null : response.json();
}

/** Yields the lines of a streamed response as they arrive. */
export async function* lines(route, body, signal) {
  const reader = (await request('POST', route, body, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value, done } = await reader.read();
    if (done) return;
    const whole = (rest + value).split('\n');
    rest = whole.pop();
    for (const line of whole.map(text => JSON.parse(text))) {
      if (line.problem) throw new ApiError(line.problem.status, line.problem.message);
      yield line;
    }
  }
}
