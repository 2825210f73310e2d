// A job as a form beside its YAML, checked by the server while one types.
// The form writes the YAML until the user edits that. Then the YAML counts.
import {draftKey, post, reason} from './api.js';
import {confirmed} from './confirm.js';
import {button, el, form, say} from './dom.js';
import {JobForm} from './job-form.js';

/** @typedef {{yaml: string, fetches?: string, resolved?: string, problems: import('./job-form.js').Problem[]}} Draft */

const QUIET_MILLIS = 250;

/**
 * What this tab held before a reload. The YAML is there only if it was edited.
 * @returns {{template?: string, values?: Record<string, import('./job-form.js').Values>, yaml?: string, formless?: boolean, stated?: string}}
 */
const savedDraft = () => JSON.parse(sessionStorage.getItem(draftKey()) ?? '{}');

/** Whether a new draft would take the place of something that was typed. */
export function hasDraft() {
  const {yaml, values = {}} = savedDraft();
  return Boolean(yaml) || Object.values(values).some(typed => Object.values(typed).some(value => value.length > 0));
}

/**
 * Makes a copy of an earlier job the draft with which the next editor opens.
 * @param {{yaml: string, stated?: string, form?: {template: string, values: import('./job-form.js').Values}}} copy
 */
export function replaceDraft({yaml, stated, form: filled}) {
  sessionStorage.setItem(draftKey(), JSON.stringify(filled
    ? {template: filled.template, values: {[filled.template]: filled.values}}
    : {yaml, stated, formless: true}));
}

export class JobEditor {
  #choice = el('fieldset', {}, el('legend', {class: 'hint'}, 'What should the sites do together?'));
  #fields = el('fieldset', {'aria-label': 'Settings'});
  #yaml = el('textarea', {id: 'yaml', class: 'code', rows: 22, spellcheck: 'false', autocapitalize: 'off', 'aria-describedby': 'verdict'});
  #verdict = el('p', {id: 'verdict', role: 'status'});
  #notice = el('div', {class: 'actions', hidden: true}, 'The edited YAML counts now.', button('Back to the form', () => this.#discard()));
  #edited = false;
  #changes = 0;
  #timer = 0;
  #forms;
  #form;
  #stated = savedDraft().stated;

  /**
   * @param {import('./job-form.js').Template[]} templates
   * @param {Node[]} actions what stands below the YAML
   */
  constructor(templates, actions) {
    const saved = savedDraft();
    const forms = templates.map(template => new JobForm(template, saved.values?.[template.id]));
    this.#forms = forms;
    this.#form = forms.find(({template}) => template.id === saved.template) ?? forms[0];
    this.#choice.append(el('div', {class: 'templates'}, ...forms.map(each => this.#card(each))));
    this.#fields.append(this.#form.element);
    this.#fields.addEventListener('input', () => this.#changed());
    this.#yaml.addEventListener('input', () => this.#setEdited(true));
    this.sections = [
      el('section', {}, el('h1', {}, 'New job'), this.#choice),
      el('section', {class: 'larger'}, el('h2', {}, 'Settings'), this.#notice, form(() => this.#changed(), this.#fields)),
      el('section', {class: 'smaller'},
        el('h2', {}, el('label', {for: 'yaml'}, 'The job as YAML')),
        el('p', {class: 'hint'}, 'Its sites will see it. Edit it for more keys, or paste any job.'),
        this.#yaml, this.#verdict, ...actions),
    ];
    this.#yaml.value = saved.yaml ?? '';
    this.#hideForm(saved.formless ?? false);
    this.#setEdited(saved.yaml !== undefined);
  }

  /** @param {import('./catalogue.js').Catalogue} catalogue */
  offer(catalogue) {
    for (const each of this.#forms) each.offer(catalogue);
  }

  /** Replaces the verdict until the draft changes. @param {string} text */
  warn(text) {
    this.#judge(text, 'warn');
  }

  /** The draft if it is right. Else the focus goes to what is wrong. */
  async valid() {
    const draft = await this.#check();
    if (draft.problems.length === 0) return draft;
    if (this.#edited) this.#yaml.focus();
    else this.#form.insist(draft.problems);
    return null;
  }

  /** @param {JobForm} offered */
  #card(offered) {
    const {id, title, about} = offered.template;
    const radio = el('input', {type: 'radio', name: 'template', value: id, checked: offered === this.#form});
    radio.addEventListener('change', () => {
      this.#form = offered;
      this.#fields.replaceChildren(offered.element);
      this.#changed();
    });
    return el('label', {}, radio, title, el('span', {class: 'hint'}, about));
  }

  async #discard() {
    if (!await confirmed('Go back to the form?', 'Your changes to the YAML are lost.', 'Discard the changes')) return;
    this.#stated = undefined;
    this.#hideForm(false);
    this.#setEdited(false);
    this.#form.controls[0].focus();
  }

  /** @param {boolean} hidden */
  #hideForm(hidden) {
    this.#choice.hidden = hidden;
    this.#fields.hidden = hidden;
  }

  /** @param {boolean} edited */
  #setEdited(edited) {
    this.#edited = edited;
    this.#choice.disabled = edited;
    this.#fields.disabled = edited;
    this.#notice.hidden = !edited;
    this.#changed();
  }

  #changed() {
    this.#changes++;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check().catch(error => this.#judge('Not checked: ' + reason(error), 'warn')), QUIET_MILLIS);
    sessionStorage.setItem(draftKey(), JSON.stringify({
      template: this.#form.template.id,
      values: Object.fromEntries(this.#forms.map(each => [each.template.id, each.typed()])),
      yaml: this.#edited ? this.#yaml.value : undefined,
      formless: this.#fields.hidden,
      stated: this.#stated,
    }));
  }

  async #check() {
    clearTimeout(this.#timer);
    const asked = this.#changes;
    /** @type {Draft} */
    const draft = await post('v1/drafts', this.#edited ? {yaml: this.#yaml.value, stated: this.#stated} : this.#form.request());
    if (asked === this.#changes) this.#show(draft); // else it is about an older text
    return draft;
  }

  /** @param {Draft} draft */
  #show({yaml, fetches, problems}) {
    if (!this.#edited) this.#yaml.value = yaml;
    this.#form.show(problems);
    const general = problems.find(problem => !problem.field);
    const open = this.#form.template.fields.filter(({key}) => problems.some(({field}) => field === key));
    this.#yaml.ariaInvalid = general ? 'true' : null;
    if (general) this.#judge(general.message, 'bad message code');
    else if (open.length > 0) this.#judge(`To fill in or correct: ${open.map(({label}) => label).join(', ')}.`, '');
    else this.#judge(fetches ? `Ready. ${fetches} is fetched and checked first: keep this page open meanwhile.` : 'Ready to start.', 'good');
  }

  /**
   * @param {string} text
   * @param {string} look
   */
  #judge(text, look) {
    say(this.#verdict, text);
    this.#verdict.className = look;
  }
}
