// The only way in which anything gets into the page: as elements and text, never as markup.

// Control characters, and those that turn the direction of writing or cannot be seen.
const hidden = /[\0-\x08\x0b-\x1f\x7f-\x9f\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g;
const handlers = ['onclick', 'onpointermove', 'onpointerleave', 'onchange'];

/** Text in which nothing hides, and nothing changes how its neighbours look. */
export function visible(text) {
  return String(text).replace(hidden, letter => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** An element: h('a.button.primary', { href }, 'text', …). Children that are null, undefined or false are left out. */
export const h = (name, ...rest) => fill(name, tag => document.createElement(tag), rest);

/** As h, for the elements of a drawing. */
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

/** Gives an element other children. */
export const replace = (element, ...children) => element.replaceChildren(...nodes(children));

/** As replace, but what is the same stays: focus, selection and scrolling outlast new numbers. */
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
