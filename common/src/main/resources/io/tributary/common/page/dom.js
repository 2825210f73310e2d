// Makes and finds elements. A string always becomes text, never markup.

/** @typedef {Record<string, string | number | boolean | null | undefined>} Attributes */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes left out if false or absent
 * @param {(Node | string)[]} children
 */
export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if ((value ?? false) !== false) element.setAttribute(name, value === true ? '' : String(value));
  }
  element.append(...children);
  return element;
}

/** An element of index.html. @param {string} selector */
export function $(selector) {
  return /** @type {HTMLElement} */ (document.querySelector(selector));
}

/**
 * @param {string} label
 * @param {() => unknown} action
 * @param {Attributes} attributes
 */
export function button(label, action, attributes = {}) {
  const made = el('button', {type: 'button', ...attributes}, label);
  made.addEventListener('click', action);
  return made;
}

/**
 * @param {() => unknown} submit
 * @param {(Node | string)[]} children
 */
export function form(submit, ...children) {
  const made = el('form', {autocomplete: 'off'}, ...children);
  made.addEventListener('submit', event => {
    event.preventDefault();
    submit();
  });
  return made;
}

/**
 * @param {string[]} heads
 * @param {(Node | string)[][]} rows
 */
export function table(heads, rows) {
  return el('table', {class: 'compact'},
    el('thead', {}, el('tr', {}, ...heads.map(head => el('th', {scope: 'col'}, head)))),
    el('tbody', {}, ...rows.map(row => el('tr', {}, ...row.map(cell => el('td', {}, cell))))));
}

/**
 * Leaves an equal text alone, so that a screen reader does not repeat it.
 * @param {Element} element
 * @param {string} text
 */
export function say(element, text) {
  const parts = el('div', {}, ...marked(text));
  if (element.textContent !== parts.textContent) element.replaceChildren(...parts.childNodes);
}

const DATE = new Intl.DateTimeFormat('en-GB', {dateStyle: 'medium', timeStyle: 'short'});

/** In the reader's time zone. @param {string} instant */
export const localTime = instant => Number.isNaN(Date.parse(instant)) ? instant : DATE.format(new Date(instant));

/** A message with its commands as code and its instants as dates, as in InlineMarkup.java. @param {string} text */
export function marked(text) {
  return text.split(/(?<!\w)`([a-z-][^`]*)`(?!\w)/).map((part, i) =>
    i % 2 === 1 ? el('code', {}, part) : part.replace(/\b\d{4}-\d\d-\d\dT[\d:.]{8,18}Z\b/g, localTime));
}
