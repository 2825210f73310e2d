// Labelled controls, each with its hint and a place for its error. Field.java describes them.
import {button, el, say} from './dom.js';

/**
 * @typedef {object} Field
 * @property {string} key
 * @property {string} label
 * @property {'text' | 'long-text' | 'number' | 'list' | 'choice' | 'flag' | 'columns'} type
 * @property {string} [hint]
 * @property {string} [value] at first
 * @property {boolean} [optional]
 * @property {boolean} [advanced]
 * @property {{value: string, label: string}[]} [choices]
 * @property {Record<string, string[]>} [when] the values of other fields for which it is shown
 */
/** @typedef {ReturnType<typeof control>} Control */

let made = 0;

/** @param {Field} field */
export function control(field) {
  const id = 'field-' + made++;
  const hint = el('p', {id: id + '-hint', class: 'hint'}, field.hint ?? '');
  const error = el('p', {id: id + '-error', class: 'bad', 'aria-live': 'polite'});
  const shared = {name: field.key, 'aria-describedby': `${error.id} ${hint.id}`};
  const {element, read} = field.type === 'columns' ? columns(field, shared) : single(field, {id, ...shared});
  element.append(error, hint);
  const first = () => /** @type {HTMLElement} */ (element.querySelector('input, select, textarea, button'));
  return {
    field,
    element,
    read,
    focus() {
      element.closest('details')?.toggleAttribute('open', true);
      first().focus();
    },
    /** @param {string} message empty if all is well */
    complain(message) {
      say(error, message);
      first().ariaInvalid = message ? 'true' : null;
    },
  };
}

/** @param {Control[]} controls */
export const valuesOf = controls => Object.fromEntries(controls.map(each => [each.field.key, each.read()]));

/** @param {Control[]} controls */
export const grid = controls => el('div', {class: 'fields'}, ...controls.map(each => each.element));

/**
 * @param {Field} field
 * @param {import('./dom.js').Attributes} attributes
 */
function single(field, attributes) {
  const label = el('label', {for: attributes.id}, field.label);
  if (field.type === 'flag') {
    const box = el('input', {...attributes, type: 'checkbox'});
    return {element: el('div', {class: 'field wide'}, box, label), read: () => box.checked ? 'true' : ''};
  }
  if (field.optional) label.append(el('span', {class: 'hint'}, ' (optional)'));
  const input = inputOf(field, {...attributes, 'aria-required': String(!field.optional)});
  if (field.value) input.value = field.value;
  const wide = field.type === 'long-text' || input.value.length > 24;
  return {element: el('div', {class: wide ? 'field wide' : 'field'}, label, input), read: () => input.value};
}

/**
 * @param {Field} field
 * @param {import('./dom.js').Attributes} attributes
 */
function inputOf({type, choices = []}, attributes) {
  if (type === 'choice') return el('select', attributes, ...choices.map(({value, label}) => el('option', {value}, label)));
  if (type === 'long-text') return el('textarea', {...attributes, rows: 3});
  // Not type=number: that drops what it cannot read, and the server could not say what is wrong.
  return el('input', {...attributes, spellcheck: 'false', autocapitalize: 'off'});
}

/**
 * Any number of a table's columns, each with its levels if it is a category.
 * @param {Field} field
 * @param {import('./dom.js').Attributes} attributes
 */
function columns(field, attributes) {
  const rows = el('div');
  const more = button('Add a column', () => add().focus());
  function add() {
    const name = inputOf(field, {...attributes, 'aria-label': 'Column name', placeholder: 'Column name'});
    const levels = inputOf(field, {'aria-label': 'Levels, if a category', placeholder: 'Levels, if a category'});
    const row = el('div', {class: 'column'}, name, levels);
    row.append(button('Remove', () => {
      row.remove();
      more.focus();
      rows.dispatchEvent(new Event('input', {bubbles: true}));
    }));
    rows.append(row);
    return name;
  }
  add();
  return {
    element: el('fieldset', {class: 'field wide'}, el('legend', {}, field.label), rows, more),
    read: () => [...rows.children].map(row => {
      const [name, levels] = row.querySelectorAll('input');
      return {name: name.value, levels: levels.value};
    }),
  };
}
