// What the shown job has made: its downloads, and its model to try.
// It stands outside the live sheet, so that no update touches what is typed here.
import {Activity, runTask} from './activity.js';
import {call, jobPath, may, post} from './api.js';
import {Chat} from './chat.js';
import {$, button, el, marked} from './dom.js';
import {trialForm} from './trial.js';

/** @typedef {{id: string, label: string, about: string}} Download */

const WRITING = 'Writing: '; // as in Predictions.java
const RECEIVER = 'the coordinator, and to no site';

const place = $('#outputs');
let asked = '';
let shown = {job: '', downloads: '', trial: ''};

addEventListener('visitor', () => clear(''));

/** @param {string} job */
function clear(job) {
  asked = '';
  shown = {job, downloads: '', trial: ''};
  place.replaceChildren(el('div', {hidden: true}), el('div', {hidden: true}));
}

/** Asks again when the sheet shows another job or state, but not for every round. */
export async function refresh() {
  const job = document.querySelector('#head [data-verb=clone]')?.getAttribute('data-job') ?? '';
  const state = job + ' ' + document.querySelector('#head [role=status]')?.textContent?.replace(/\d/g, '');
  if (job !== shown.job) clear(job);
  if (!job || state === asked) return;
  asked = state;
  const outputs = await call(jobPath(job) + '/outputs').catch(() => null);
  if (asked !== state) return;
  if (!outputs) {
    asked = ''; // the next event asks again
    return;
  }
  const next = {job, downloads: JSON.stringify([outputs.downloads, outputs.note]), trial: JSON.stringify(outputs.trial)};
  if (next.downloads !== shown.downloads) place.children[0].replaceWith(downloadSection(job, outputs));
  if (outputs.trial && next.trial !== shown.trial && may('POST /v1/jobs/NAME/try')) {
    place.children[1].replaceWith(el('section', {id: 'trial', class: 'larger'}, el('h2', {}, 'Try the model'), ...trial(jobPath(job) + '/try', outputs.trial)));
  }
  shown = {...next, trial: next.trial ?? shown.trial}; // a resumed job keeps its form
}

/**
 * @param {string} route
 * @param {import('./trial.js').Trial} form
 */
function trial(route, form) {
  if (form.kind === 'none') return [el('p', {}, ...marked(form.obstacle))];
  if (form.kind !== 'chat' && form.kind !== 'continuation') {
    return trialForm(form, async (values, activity) => (await activity.task(route, {values})).result, RECEIVER);
  }
  /** @type {import('./chat.js').Model} */
  const model = async (messages, show, signal) => {
    const texts = messages.map(({content}) => content);
    const history = texts.flatMap((answer, i) => i % 2 === 1 ? [{question: texts[i - 1], answer}] : []);
    /** @param {string} line */
    const progress = line => line.startsWith(WRITING) && show({text: line.slice(WRITING.length)});
    show((await runTask(route, {values: {text: texts.at(-1)}, history}, progress, signal)).result);
  };
  return [new Chat(model, form.kind === 'chat', RECEIVER).element];
}

/**
 * @param {string} job
 * @param {{downloads: Download[], note?: string}} outputs
 */
function downloadSection(job, {downloads, note}) {
  const activity = new Activity();

  /** @param {string} id */
  async function save(id) {
    const {path, result} = await activity.task(`${jobPath(job)}/export/${id}`);
    el('a', {href: await post('v1/tickets', `/${path}/file`), download: true}).click();
    return `Your browser is saving ${result}.` + (location.protocol === 'https:' ? ' If no file comes, it may not trust the page’s certificate.' : '');
  }

  const rows = downloads
    .filter(({id}) => may('POST /v1/jobs/NAME/export/' + id))
    .map(({id, label, about}) => el('div', {class: 'download'},
      button(label, () => activity.run(() => save(id)), {'data-download': id, 'aria-label': 'Download ' + label}),
      el('span', {class: 'hint'}, about)));
  return el('section', {class: 'smaller', hidden: rows.length === 0 && !note},
    el('h2', {}, 'Download'), ...rows, el('p', {class: 'hint'}, ...marked(note ?? '')), activity.element);
}
