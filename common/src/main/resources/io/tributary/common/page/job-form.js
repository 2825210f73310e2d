// The fields of one template.
import {el} from './dom.js';
import {control, grid, valuesOf} from './fields.js';

/** @typedef {{id: string, title: string, about: string, fields: import('./fields.js').Field[]}} Template */
/** @typedef {{field?: string, message: string}} Problem */

export class JobForm {
  /** An empty field is no error before the user has typed in it. @type {Set<string>} */
  #touched = new Set();

  /** @param {Template} template */
  constructor(template) {
    this.template = template;
    this.controls = template.fields.map(control);
    this.element = el('div', {},
      grid(this.controls.filter(({field}) => !field.advanced)),
      el('details', {class: 'field'},
        el('summary', {}, 'Privacy and more settings'),
        grid(this.controls.filter(({field}) => field.advanced))));
    for (const {field, element} of this.controls) {
      element.addEventListener('input', () => {
        this.#touched.add(field.key);
        this.#hideUnused();
      });
    }
    this.#hideUnused();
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

  #hideUnused() {
    const values = valuesOf(this.controls);
    for (const {field, element} of this.controls) {
      element.hidden = Object.entries(field.when ?? {}).some(([key, wanted]) => !wanted.includes(String(values[key])));
    }
  }
}
