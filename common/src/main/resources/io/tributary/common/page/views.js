// Shows the view that the address names. A hidden view keeps what was typed into it.
import {may} from './api.js';
import {$} from './dom.js';

/**
 * @typedef {object} View
 * @property {(place: HTMLElement, signal: AbortSignal, wish: URLSearchParams) => Promise<void>} open
 * @property {(signal: AbortSignal) => Promise<void>} refresh called every second while it is in sight
 */

/**
 * The views beside the live sheet. Each is loaded when it is first opened.
 * @type {{name: string, route: string, load: () => Promise<View>}[]}
 */
const VIEWS = [
  {name: 'jobs', route: 'GET /v1/overview/N', load: () => import('./overview.js')},
  {name: 'sites', route: 'GET /v1/enrolments', load: () => import('./sites.js')},
  {name: 'new', route: 'POST /v1/drafts', load: () => import('./new-job.js')},
];

/** @type {string | null} */
let sheetsJob = null;

/**
 * Returns the view, or nothing for the live sheet.
 * @param {URLSearchParams} wish
 * @param {AbortSignal} signal aborted when the address changes
 */
export async function showView(wish, signal) {
  const offered = VIEWS.filter(({route}) => may(route));
  const chosen = wish.has('job') ? undefined : offered.find(({name}) => wish.has(name)) ?? offered[0];
  const place = $('#view-' + (chosen?.name ?? 'sheet'));
  const moves = place.hidden && document.querySelector('.view:not([hidden])');
  const view = await chosen?.load();
  await view?.open(place, signal, wish);
  signal.throwIfAborted();
  if (!view && sheetsJob !== wish.get('job')) { // the buttons of the job before must not be pressed for this one
    sheetsJob = wish.get('job');
    for (const part of place.querySelectorAll('#head, #result, #sheet')) part.replaceChildren();
  }
  for (const each of document.querySelectorAll('.view')) each.toggleAttribute('hidden', each !== place);
  $('nav').hidden = offered.length === 0;
  for (const link of $('nav').querySelectorAll('a')) {
    link.ariaCurrent = link.dataset.view === chosen?.name ? 'page' : null;
    link.hidden = !offered.some(({name}) => name === link.dataset.view);
  }
  if (moves) {
    place.focus();
    scrollTo(0, 0);
  }
  return view;
}

/** Leaves nothing of one visitor for the next. */
export function clearViews() {
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  for (const part of document.querySelectorAll('#view-sheet > *, .view:not(#view-sheet), #who')) part.replaceChildren();
  for (const part of document.querySelectorAll('nav, .view')) part.toggleAttribute('hidden', true);
}
