// The view on which the page opens: the table of jobs, and the comparison of those that are selected.
// Search, order and selection stand in the address, so they survive a reload and can be sent to a colleague.
import {call, poll, reason} from './api.js';
import {button, el, say} from './dom.js';
import {jobTable, matching, sorted} from './job-table.js';
import {fill, keepingFocus} from './morph.js';
import {showSections} from './sections.js';

/** @typedef {import('./job-table.js').Row} Row */

const PAGE_ROWS = 50;
const MAX_LISTED = 1000; // as in JobViews.java
const COMPARE_MILLIS = 5000;

const firstSteps = () => el('div', {class: 'steps'},
  el('h2', {}, 'How a study goes'),
  el('ol', {},
    el('li', {}, 'Invite each site. It joins with one command, and its data stays there.'),
    el('li', {}, 'Start a job: fine-tune a model, predict from a table, or run an analysis.'),
    el('li', {}, 'Watch it here. Then try the model, and download it with the report.')),
  el('button', {'data-verb': 'invite'}, 'Invite a site'));

class Overview {
  /** All jobs, the newest first; without a row until it has come. @type {Map<string, Row | undefined>} */
  #jobs = new Map();
  #version = 0;
  #limit = PAGE_ROWS;
  #wish = new URLSearchParams();
  #compared = {rows: '', at: 0};
  #search = el('input', {type: 'search', 'aria-label': 'Search the jobs', placeholder: 'Search by name, state, site, owner or purpose'});
  #count = el('span', {role: 'status', class: 'hint'});
  #list = el('div', {id: 'jobs'});
  #comparison = el('div', {id: 'comparison', tabindex: -1});
  #compare = button('Compare', () => {
    this.#comparison.focus();
    this.#comparison.scrollIntoView();
  });
  #clear = button('Clear', () => {
    this.#change('compare', '');
    this.#search.focus();
  });
  #more = button('Show more', () => {
    this.#limit += PAGE_ROWS;
    this.#draw();
  });
  #tools = el('div', {class: 'actions'}, this.#search, this.#compare, this.#clear);

  /** @param {HTMLElement} place */
  constructor(place) {
    this.#search.addEventListener('input', () => this.#change('search', this.#search.value));
    this.#list.addEventListener('click', ({target}) => {
      if (target instanceof HTMLInputElement) {
        const others = this.#selected().filter(job => job !== target.value);
        this.#change('compare', (target.checked ? [...others, target.value] : others).join());
      } else if (target instanceof HTMLElement && target.dataset.sort) {
        this.#change('sort', (this.#order() === target.dataset.sort ? '-' : '') + target.dataset.sort);
      }
    });
    place.replaceChildren(
      el('section', {},
        el('div', {class: 'top'}, el('h1', {}, 'Jobs'), el('button', {'data-verb': 'submit', class: 'primary'}, 'New job')),
        this.#tools, this.#list, el('div', {class: 'actions'}, this.#count, this.#more)),
      this.#comparison);
  }

  /** @param {URLSearchParams} wish */
  follow(wish) {
    this.#wish = new URLSearchParams([...wish].filter(([key]) => ['search', 'sort', 'compare'].includes(key)));
    this.#search.value = wish.get('search') ?? '';
    this.#draw();
    this.#showComparison();
  }

  /** Returns whether the server has more rows to send. @param {AbortSignal} signal */
  async update(signal) {
    /** @type {{version: number, jobs?: string[], rows: Row[], more: boolean}} */
    const {version, jobs, rows, more} = await poll('v1/overview/' + this.#version, signal);
    if (jobs) this.#jobs = new Map(jobs.map(job => [job, this.#jobs.get(job)]));
    for (const row of rows) this.#jobs.set(row.job, row);
    if (version !== this.#version) this.#draw();
    this.#version = version;
    if (Date.now() - this.#compared.at > COMPARE_MILLIS) this.#showComparison();
    return more;
  }

  #order = () => this.#wish.get('sort') ?? '-submitted';

  #selected = () => (this.#wish.get('compare') ?? '').split(',').filter(job => this.#jobs.has(job));

  /**
   * @param {string} key
   * @param {string} value
   */
  #change(key, value) {
    if (value) this.#wish.set(key, value);
    else this.#wish.delete(key);
    history.replaceState(null, '', '#' + String(this.#wish).replaceAll('%2C', ','));
    this.#draw();
    this.#showComparison();
  }

  #draw() {
    const total = this.#jobs.size;
    const found = matching([...this.#jobs.values()].filter(row => row !== undefined), this.#search.value);
    const shown = sorted(found, this.#order()).slice(0, this.#limit);
    const selected = this.#selected();
    keepingFocus(this.#list, () => fill(this.#list, [total === 0 ? firstSteps() : jobTable(shown, this.#order())]));
    for (const box of this.#list.querySelectorAll('input')) box.checked = selected.includes(box.value);
    this.#tools.hidden = total === 0;
    this.#more.hidden = shown.length === found.length;
    this.#clear.hidden = selected.length === 0;
    this.#compare.disabled = selected.length === 0;
    say(this.#compare, selected.length === 0 ? 'Select jobs to compare' : `Compare ${selected.length} selected`);
    say(this.#count, total === 0 ? 'No job was submitted yet.' : `${shown.length} of ${total < MAX_LISTED ? '' : 'the newest '}${total} ${total === 1 ? 'job' : 'jobs'}`);
  }

  /** Asks only if a selected job has changed. */
  async #showComparison() {
    const selected = this.#selected();
    const asked = {rows: JSON.stringify(selected.map(job => this.#jobs.get(job) ?? job)), at: Date.now()};
    if (asked.rows === this.#compared.rows) return;
    this.#compared = asked;
    try {
      const sections = selected.length === 0 ? [] : await call('v1/comparison/' + selected.join());
      if (asked === this.#compared) showSections(this.#comparison, sections);
    } catch (error) {
      asked.rows = ''; // to be asked again
      if (asked === this.#compared) this.#comparison.replaceChildren(el('section', {role: 'alert'}, reason(error)));
    }
  }
}

/** @type {Overview} */
let overview;

/**
 * @param {HTMLElement} place
 * @param {AbortSignal} signal
 * @param {URLSearchParams} wish
 */
export async function open(place, signal, wish) {
  if (!place.firstChild) overview = new Overview(place);
  await overview.update(signal);
  overview.follow(wish);
}

/** @param {AbortSignal} signal */
export async function refresh(signal) {
  if (await overview.update(signal)) await refresh(signal);
}
