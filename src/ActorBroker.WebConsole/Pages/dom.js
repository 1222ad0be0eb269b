// All content enters the page here, as elements and text, never as markup.

// Control, bidirectional and invisible characters.
const hidden = /[\0-\x08\x0b-\x1f\x7f-\x9f\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g;
const handlers = ['onclick', 'onpointermove', 'onpointerleave', 'onchange'];

/** Escapes characters that are invisible or would change how the surrounding text is shown. */
export function visible(text) {
  return String(text).replace(hidden, letter => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** An element: h('a.button.primary', { href }, 'text', …). Children that are null, undefined or false are left out. */
export const h = (name, ...rest) => fill(name, tag => document.createElement(tag), rest);

/** Like h, for SVG elements. */
export const svg = (name, ...rest) => fill(name, tag => document.createElementNS('http://www.w3.org/2000/svg', tag), rest);

function fill(name, create, rest) {
  const [tag, ...classes] = name.split('.');
  const element = create(tag);
  const attributes = rest[0]?.constructor === Object ? rest.shift() : {};
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith('on')) element[key] = value;
    else if (key === 'class') classes.push(...(value || '').split(' ').filter(Boolean));
    else if (key === 'value' && tag === 'textarea') element.value = value ?? '';
    else if (value !== false && value != null) element.setAttribute(key, value === true ? '' : value);
  }
  if (classes.length) element.classList.add(...classes);
  element.append(...nodes(rest));
  return element;
}

const nodes = children => children.flat(Infinity)
  .filter(child => child != null && child !== false)
  .map(child => child instanceof Node ? child : document.createTextNode(visible(child)));

/** Replaces an element's children. */
export const replace = (element, ...children) => element.replaceChildren(...nodes(children));

/** Like replace, but keeps unchanged nodes, so that focus, selection and scroll position survive a refresh. */
export function update(element, ...children) {
  const wanted = nodes(children);
  const present = [...element.childNodes];
  present.slice(wanted.length).forEach(node => node.remove());
  wanted.forEach((node, i) => {
    const old = present[i];
    if (!old) element.append(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (node.nodeType === Node.TEXT_NODE) { if (old.data !== node.data) old.data = node.data; }
    else morph(old, node);
  });
}

function morph(old, node) {
  for (const name of old.getAttributeNames()) if (!node.hasAttribute(name) && name !== 'open') old.removeAttribute(name);
  for (const { name, value } of node.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  for (const handler of handlers) old[handler] = node[handler];
  update(old, [...node.childNodes]);
}
