// The fields of one template.
import {offers} from './catalogue.js';
import {el} from './dom.js';
import {control, grid, valuesOf, wordsOf} from './fields.js';

/** @typedef {{id: string, title: string, about: string, fields: import('./fields.js').Field[]}} Template */
/** @typedef {Record<string, import('./fields.js').Value>} Values */
/** @typedef {{field?: string, message: string}} Problem */

export class JobForm {
  /** An empty field is no error before the user has typed in it. @type {Set<string>} */
  #touched;
  /** @type {import('./catalogue.js').Catalogue} */
  #catalogue = {sites: [], columns: {}};

  /**
   * @param {Template} template
   * @param {Values} saved what was typed before a reload
   */
  constructor(template, saved = {}) {
    this.#touched = new Set(Object.keys(saved));
    this.template = template;
    this.controls = template.fields.map(field => control(field, saved[field.key]));
    this.element = el('div', {},
      grid(this.controls.filter(({field}) => !field.advanced)),
      el('details', {class: 'field', open: template.fields.some(({key, advanced, value}) => advanced && (saved[key] ?? value) !== value)},
        el('summary', {}, 'Privacy and more settings'),
        grid(this.controls.filter(({field}) => field.advanced))));
    for (const {field, element} of this.controls) {
      element.addEventListener('input', () => {
        this.#touched.add(field.key);
        this.#hideUnused();
        if (field.offers) this.offer(this.#catalogue);
      });
    }
    this.#hideUnused();
  }

  /** @param {import('./catalogue.js').Catalogue} catalogue */
  offer(catalogue) {
    this.#catalogue = catalogue;
    const options = offers(catalogue, this.#sites(), String(valuesOf(this.controls).dataset).trim());
    for (const {field, offer} of this.controls) {
      if (field.offers) offer(options[field.offers]);
    }
  }

  /** The values that are not the template's. */
  typed() {
    return valuesOf(this.controls.filter(({field}) => this.#touched.has(field.key)));
  }

  request() {
    return {template: this.template.id, values: valuesOf(this.controls)};
  }

  /** @param {Problem[]} problems */
  show(problems) {
    for (const {field, complain} of this.controls) {
      const due = this.#touched.has(field.key) || field.value || field.optional;
      complain((due && problems.find(problem => problem.field === field.key)?.message) || '');
    }
  }

  /** Shows every problem, and goes to the first. @param {Problem[]} problems */
  insist(problems) {
    const wrong = this.controls.filter(({field}) => problems.some(problem => problem.field === field.key));
    for (const {field} of wrong) this.#touched.add(field.key);
    this.show(problems);
    wrong[0]?.focus();
  }

  #sites() {
    return wordsOf(this.controls.find(({field}) => field.offers === 'sites')?.read() ?? '');
  }

  #hideUnused() {
    const values = valuesOf(this.controls);
    for (const {field, element} of this.controls) {
      element.hidden = field.choices?.length === 1
        || Object.entries(field.when ?? {}).some(([key, wanted]) => !wanted.includes(String(values[key])));
    }
  }
}
