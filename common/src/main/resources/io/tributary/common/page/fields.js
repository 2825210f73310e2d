// Labelled controls, each with its hint and a place for its error. Field.java describes them.
import {button, el, say} from './dom.js';
import {picker} from './picker.js';

/**
 * @typedef {object} Field
 * @property {string} key
 * @property {string} label
 * @property {'text' | 'long-text' | 'number' | 'list' | 'choice' | 'flag' | 'columns' | 'features' | 'range'} type
 * @property {keyof import('./catalogue.js').Offers} [offers]
 * @property {string} [hint]
 * @property {string} [value] at first
 * @property {boolean} [optional]
 * @property {boolean} [markRequired] whether its label says so, unless it is optional
 * @property {boolean} [advanced]
 * @property {{value: string, label: string}[]} [choices]
 * @property {Record<string, string[]>} [when] the values of other fields for which it is shown
 */
/** @typedef {ReturnType<typeof control>} Control */
/** @typedef {Record<string, string>} Column */
/** @typedef {string | Column[]} Value */
/** @typedef {{element: HTMLElement, read: () => Value, boxes?: ReturnType<typeof picker>}} Input */

const COLUMN_PARTS = {name: 'Column name', levels: 'Levels, if a category'};
const FEATURE_PARTS = {...COLUMN_PARTS, range: 'Range, if a number', missing: 'If missing'};
const UNLISTED = 'No site lists the columns of this data set, so type their names.';

let made = 0;

/** The words of a list. @param {Value} value */
export const wordsOf = value => String(value).split(',').map(word => word.trim()).filter(Boolean);

/**
 * @param {Field} field
 * @param {Value} [saved] what it held before a reload
 */
export function control(field, saved) {
  const id = 'field-' + made++;
  const hint = el('p', {id: id + '-hint', class: 'hint'}, field.hint ?? '');
  const error = el('p', {id: id + '-error', class: 'bad', 'aria-live': 'polite'});
  const suggested = field.type === 'text' ? field.choices ?? [] : [];
  const list = el('datalist', {id: id + '-list'}, ...suggested.map(({value, label}) => el('option', {value, label: `${value} (${label})`})));
  const shared = {name: field.key, 'aria-describedby': `${error.id} ${hint.id}`, list: (field.offers || suggested.length > 0) && field.type !== 'list' && list.id};
  const hasRows = field.type === 'columns' || field.type === 'features';
  const {element, read, boxes} = hasRows
    ? columns(field, shared, Array.isArray(saved) ? saved : [{}])
    : single(field, {id, ...shared}, typeof saved === 'string' ? saved : field.value);
  element.append(error, hint, list);
  const first = () => /** @type {HTMLElement} */ (element.querySelector('[name], button'));
  let listed = '';
  return {
    field,
    element,
    read,
    /** @param {import('./catalogue.js').Option[]} options */
    offer(options) {
      boxes?.show(options);
      if (listed === JSON.stringify(options)) return;
      listed = JSON.stringify(options);
      list.replaceChildren(...options.map(({value, note}) => el('option', {value, label: note && `${value} (${note})`})));
      element.classList.toggle('offering', options.length > 0);
      if (hasRows) say(hint, (options.length === 0 ? UNLISTED + ' ' : '') + field.hint);
    },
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
 * @param {string} [value]
 * @returns {Input}
 */
function single(field, attributes, value) {
  const label = el('label', {for: attributes.id}, field.label);
  if (field.type === 'flag') {
    const box = el('input', {...attributes, type: 'checkbox', checked: value === 'true'});
    return {element: el('div', {class: 'field wide'}, box, label), read: () => box.checked ? 'true' : ''};
  }
  if (field.optional || field.markRequired) label.append(el('span', {class: 'hint'}, field.optional ? ' (optional)' : ' (required)'));
  const input = inputOf(field, {...attributes, 'aria-required': String(!field.optional)});
  if (value !== undefined) input.value = value;
  const wide = field.type === 'long-text' || field.key === 'purpose' || field.offers === 'sites' || (field.value ?? '').length > 24;
  const element = el('div', {class: wide ? 'field wide' : 'field'}, label, input);
  const read = () => input.value;
  if (field.offers !== 'sites') return {element, read};
  const boxes = picker('Known sites', () => wordsOf(read()), (site, wanted) => {
    input.value = [...wordsOf(read()).filter(other => other !== site), ...wanted ? [site] : []].join(', ');
  });
  input.setAttribute('placeholder', 'Or type their names, with commas');
  label.after(boxes.element);
  return {element, read, boxes};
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
 * @param {Column[]} saved
 * @returns {Input}
 */
function columns(field, attributes, saved) {
  const parts = Object.entries(field.type === 'features' ? FEATURE_PARTS : COLUMN_PARTS);
  const rows = el('div');
  const more = button('Add a column', () => add({}).focus());
  /** @param {Element} row */
  const columnOf = row => Object.fromEntries([...row.querySelectorAll('input')].map((input, i) => [parts[i][0], input.value]));
  const read = () => [...rows.children].map(columnOf);
  /** @param {Column} column */
  function add(column) {
    const inputs = parts.map(([part, label]) =>
      inputOf(field, {...part === 'name' ? attributes : {}, 'aria-label': label, placeholder: label, value: column[part]}));
    const row = el('div', {class: 'column ' + field.type}, ...inputs);
    row.append(button('Remove', () => {
      row.remove();
      more.focus();
      rows.dispatchEvent(new Event('input', {bubbles: true}));
    }));
    rows.append(row);
    return inputs[0];
  }
  const boxes = picker('Listed columns', () => read().map(({name}) => name), (name, wanted) => {
    for (const row of [...rows.children]) {
      const column = columnOf(row);
      if (column.name === name || !Object.values(column).some(Boolean)) row.remove();
    }
    if (wanted) add({name});
  });
  saved.forEach(add);
  return {element: el('fieldset', {class: 'field wide'}, el('legend', {}, field.label), boxes.element, rows, more), read, boxes};
}
