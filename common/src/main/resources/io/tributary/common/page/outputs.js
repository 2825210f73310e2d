// What the shown job has made: its downloads, and its model to try.
// It stands outside the live sheet, so that no update touches what is typed here.
import {Activity} from './activity.js';
import {call, jobPath, may, post} from './api.js';
import {$, button, el, marked} from './dom.js';
import {trialSection} from './trial.js';

/** @typedef {{id: string, label: string, about: string}} Download */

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
    place.children[1].replaceWith(trialSection(outputs.trial,
      async (question, activity) => (await activity.task(jobPath(job) + '/try', question)).result, 'the coordinator, and to no site'));
  }
  shown = {...next, trial: next.trial ?? shown.trial}; // a resumed job keeps its form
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
