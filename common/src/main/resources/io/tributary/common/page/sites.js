// The view of the sites: who is invited, enrolled or revoked.
import {Activity} from './activity.js';
import {call, may, poll, post} from './api.js';
import {confirmed} from './confirm.js';
import {$, el, localTime, marked, table} from './dom.js';
import {invitationForm} from './invite.js';
import {fill, keepingFocus} from './morph.js';

/** @typedef {{site: string, state: string, until?: string}} Enrolment */
/** @typedef {{site: string, connected: boolean, ejected: boolean}} Presence */

/** @type {Record<string, string>} */
const MOODS = {connected: 'good', away: 'warn', invited: ''};

/** A site that is invited again has two rows, and the button of each ends only what its row shows. */
const ENDINGS = {
  revoke: {
    label: 'Revoke',
    subject: '',
    confirm: 'Revoke the site',
    consequence: 'It is cut off at once, and its key and any invitation stop working for good. '
      + 'What it has contributed stays in the models. It can come back with a new invitation.',
    done: 'is revoked',
  },
  withdraw: {
    label: 'Withdraw',
    subject: 'the invitation of ',
    confirm: 'Withdraw the invitation',
    consequence: 'Nobody can join with it any more. A site that has joined under this name goes on working.',
    done: 'is no longer invited',
  },
};

/**
 * @param {HTMLElement} place
 * @param {AbortSignal} signal
 */
export async function open(place, signal) {
  if (!place.firstChild) build(place, await call('v1/enrolments'));
  await refresh(signal);
}

/**
 * @param {HTMLElement} place
 * @param {{address: string, obstacle?: string}} authority
 */
function build(place, {address, obstacle}) {
  const activity = new Activity();
  const list = el('div', {id: 'enrolments', tabindex: -1});
  list.addEventListener('click', ({target}) => {
    const {site, ending} = target instanceof HTMLElement ? target.dataset : {};
    if (site && (ending === 'revoke' || ending === 'withdraw')) activity.run(() => end(site, ending));
  });
  place.replaceChildren(el('section', {class: 'larger'}, el('h1', {}, 'Sites'), list, activity.element));
  if (may('POST /v1/sites/NAME/invite')) {
    place.append(el('section', {class: 'smaller'}, el('h2', {}, 'Invite a site'), obstacle ? el('p', {}, ...marked(obstacle)) : invitationForm(address, refresh)));
  }
}

export async function refresh(signal = new AbortController().signal) {
  /** @type {[{sites: Enrolment[]}, Presence[]]} */
  const [{sites}, present] = await Promise.all([poll('v1/enrolments', signal), poll('v1/sites', signal)]);
  const unlisted = present.filter(({site}) => !sites.some(each => each.site === site));
  const rows = [...sites, ...unlisted.map(({site}) => ({site, state: 'valid'}))]
    .map(each => row(each, present.find(({site}) => site === each.site)));
  const list = $('#enrolments');
  keepingFocus(list, () => fill(list, [rows.length > 0
    ? table(['site', 'state', 'action'], rows)
    : el('p', {}, 'No site yet. Invite each hospital, lab or office that has data. Its data stays there.')]));
}

/**
 * @param {Enrolment} enrolment
 * @param {Presence} [presence]
 */
function row({site, state, until}, presence) {
  const connection = presence?.connected ? 'connected' : 'away';
  const admission = presence?.ejected ? 'ejected' : connection;
  const shown = state === 'valid' ? admission : state;
  const open = until && state !== 'revoked';
  const ending = state === 'invited' ? 'withdraw' : 'revoke';
  const {label, subject} = ENDINGS[ending];
  return [
    site,
    el('div', {class: MOODS[shown] ?? 'bad'}, shown,
      el('div', {class: 'hint'}, open ? `${state === 'invited' ? 'until' : 'certificate until'} ${localTime(until)}` : '')),
    open && may('POST /v1/sites/NAME/' + ending)
      ? el('button', {class: 'danger', 'data-site': site, 'data-ending': ending, 'aria-label': `${label} ${subject}${site}`}, label)
      : '',
  ];
}

/**
 * @param {string} site
 * @param {keyof typeof ENDINGS} ending
 */
async function end(site, ending) {
  const {label, subject, confirm, consequence, done} = ENDINGS[ending];
  if (!await confirmed(`${label} ${subject}${site}?`, consequence, confirm)) return '';
  await post(`v1/sites/${site}/${ending}`);
  $('#enrolments').focus(); // its button goes
  document.querySelector(`[data-invited="${site}"]`)?.remove();
  await refresh();
  return `${site} ${done}.`;
}
