// Shows the view that the address names. A hidden view keeps what was typed into it.
import {may} from './api.js';
import {$} from './dom.js';

/** The views beside that of the jobs. Each is loaded when it is first opened. */
const VIEWS = [
  {name: 'sites', route: 'GET /v1/enrolments', load: () => import('./sites.js')},
  {name: 'new', route: 'POST /v1/drafts', load: () => import('./new-job.js')},
];

/**
 * @param {URLSearchParams} wish
 * @param {AbortSignal} signal aborted when the address changes
 */
export async function showView(wish, signal) {
  const offered = VIEWS.filter(view => may(view.route));
  const chosen = offered.find(view => wish.has(view.name));
  const place = $('#view-' + (chosen?.name ?? 'jobs'));
  const moves = place.hidden && document.querySelector('.view:not([hidden])');
  await (await chosen?.load())?.open(place, signal, wish);
  if (signal.aborted) return;
  $('nav').hidden = offered.length === 0;
  for (const link of $('nav').querySelectorAll('a')) {
    const view = $('#view-' + link.dataset.view);
    view.hidden = view !== place;
    link.ariaCurrent = view.hidden ? null : 'page';
    link.hidden = VIEWS.some(each => each.name === link.dataset.view && !may(each.route));
  }
  if (moves) {
    place.focus();
    scrollTo(0, 0);
  }
}

/** Leaves nothing of one visitor for the next. */
export function clearViews() {
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  for (const part of document.querySelectorAll('#view-jobs > *, #view-sites, #view-new, #who')) part.replaceChildren();
  for (const part of document.querySelectorAll('nav, .view')) part.toggleAttribute('hidden', true);
}
