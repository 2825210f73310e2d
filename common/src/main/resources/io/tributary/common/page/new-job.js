// The view that starts a job, or first shows its plan.
import {Activity} from './activity.js';
import {call, draftKey, jobPath, post, submit} from './api.js';
import {readCatalogue} from './catalogue.js';
import {confirmed} from './confirm.js';
import {$, button, el, say} from './dom.js';
import {hasDraft, JobEditor, replaceDraft} from './job-editor.js';
import {agreed, shown, verdict} from './plan.js';

const CATALOGUE_MILLIS = 5000;

/** @type {JobEditor} */
let editor;
let typed = false;
let catalogueDue = 0;

/** Sites may connect while the form is open. @param {AbortSignal} signal */
export async function refresh(signal) {
  if (Date.now() < catalogueDue) return;
  editor.offer(await readCatalogue(signal));
  catalogueDue = Date.now() + CATALOGUE_MILLIS;
}

/**
 * @param {HTMLElement} place
 * @param {AbortSignal} signal
 * @param {URLSearchParams} wish its "new" may name a job to clone, or with "draft" one to continue
 */
export async function open(place, signal, wish) {
  const original = wish.get('new');
  const copied = original && await copy(original, wish.get('draft') ?? 'copy', signal);
  if (copied || !typed || !place.firstChild) build(place, await call('v1/templates'));
  catalogueDue = 0;
  await refresh(signal);
}

/**
 * Returns whether the draft is now a copy of that job.
 * @param {string} job
 * @param {string} kind
 * @param {AbortSignal} signal
 */
async function copy(job, kind, signal) {
  const drafts = await call(jobPath(job) + '/drafts').catch(error => {
    if (!error.cause) throw error; // the server is away, and the page asks again
    return {refusal: error.message};
  });
  signal.throwIfAborted();
  history.replaceState(null, '', '#new');
  if (!drafts[kind]) {
    say($('#problem'), drafts.refusal ?? `${job} has no model to continue.`);
    return false;
  }
  if (hasDraft() && !await confirmed(`Replace your draft with a copy of ${job}?`, 'What you have typed under New job is lost.', 'Replace the draft')) return false;
  replaceDraft(drafts[kind]);
  return true;
}

/**
 * @param {HTMLElement} place
 * @param {import('./job-form.js').Template[]} templates
 */
function build(place, templates) {
  const activity = new Activity();
  const answers = el('div', {'aria-live': 'polite'});

  /** The job as the coordinator takes it, or nothing if the draft is wrong. */
  async function resolved() {
    typed = true; // the view must outlast a look at another
    const draft = await editor.valid();
    if (!draft?.fetches) return draft?.resolved ?? draft?.yaml;
    const {result} = await activity.task('v1/drafts/resolve', draft.yaml);
    if ((await editor.valid())?.yaml !== draft.yaml) throw new Error('You changed the job meanwhile, so nothing was sent. Press the button again.');
    return result;
  }

  /** @param {string} job */
  async function planned(job) {
    activity.show('Asking the sites…');
    /** @type {import('./plan.js').Plan} */
    const plan = await post('v1/plan', job);
    activity.show('');
    if (verdict(plan)) editor.warn(verdict(plan));
    answers.replaceChildren(...shown(plan));
    return plan;
  }

  async function start() {
    const written = await resolved();
    const job = written && await agreed(await planned(written), written);
    if (!job) return;
    const name = await submit(job);
    sessionStorage.removeItem(draftKey());
    typed = false;
    if (!place.hidden) location.hash = 'job=' + name;
  }

  async function askSites() {
    answers.replaceChildren();
    const job = await resolved();
    if (!job) return;
    const plan = await planned(job);
    if (plan.awaitsSteward) await post('v1/check', job); // lays the draft before the stewards
  }

  editor = new JobEditor(templates, [
    el('div', {class: 'actions'},
      button('Start the job', () => activity.run(start), {id: 'start', class: 'primary'}),
      button('Ask the sites first', () => activity.run(askSites))),
    activity.element,
    answers,
  ]);
  typed = false;
  place.replaceChildren(...editor.sections);
  place.oninput = () => {
    typed = true;
    activity.clearError();
    answers.replaceChildren();
  };
}
