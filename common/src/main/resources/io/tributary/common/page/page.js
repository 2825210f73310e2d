// Starts the page: signs the visitor in, follows the address, and keeps its view up to date.
import {identify, isSignedIn, may, nextPoll, pause, reason, signIn} from './api.js';
import {$, say} from './dom.js';
import {listen} from './live.js';
import {beginSignOn, finishSignOn, leave, offerSignOn} from './sign-on.js';
import {act, allowed} from './verbs.js';
import {clearViews, showView} from './views.js';

const RETRY_MILLIS = 1000;
let watching = new AbortController();

/** @param {unknown} error */
const complain = error => say($('#problem'), reason(error));

/**
 * @param {string} text
 * @param {'good' | 'warn' | ''} mood
 */
function showConnection(text, mood) {
  say($('#link'), mood === 'warn' ? `${text.replace(/\.$/, '')}. The page keeps trying, and this is the last that was seen.` : text);
  $('#link').className = mood;
  document.body.classList.toggle('stale', mood !== 'good');
  document.title = (document.querySelector('main > :not([hidden]) h1')?.textContent ?? '') + ' · Tributary';
}

async function watch() {
  watching.abort();
  watching = new AbortController();
  const {signal} = watching;
  await finishSignOn().catch(complain);
  if (signal.aborted) return;
  const wish = new URLSearchParams(location.hash.slice(1));
  const code = wish.get('code');
  if (code !== null) {
    history.replaceState(null, '', location.pathname);
    await signIn(code).catch(complain);
  }
  const signedIn = isSignedIn();
  $('#enter').hidden = signedIn;
  $('#leave').hidden = !signedIn;
  if (signedIn) return follow(wish, signal);
  showConnection('not signed in', '');
  await offerSignOn().catch(() => {}); // without an answer, the form stays as it is
}

/**
 * @param {URLSearchParams} wish
 * @param {AbortSignal} signal
 */
async function follow(wish, signal) {
  let opened = false;
  /** @type {import('./views.js').View | undefined} */
  let view;
  while (!signal.aborted) {
    try {
      say($('#who'), await identify());
      document.body.dataset.may = allowed().join(' ');
      if (!opened) view = await showView(wish, signal);
      opened = true;
      await (view ? refreshView(view, signal) : followSheet(wish.get('job') ?? '', signal));
    } catch (error) {
      if (signal.aborted) return;
      showConnection(reason(error), 'warn');
      await pause(RETRY_MILLIS);
    }
  }
}

/**
 * @param {import('./views.js').View} view
 * @param {AbortSignal} signal
 */
async function refreshView(view, signal) {
  await view.refresh(signal);
  showConnection('live', 'good');
  await nextPoll();
}

/**
 * @param {string} job
 * @param {AbortSignal} signal
 */
async function followSheet(job, signal) {
  const outputs = may('GET /v1/jobs/NAME/outputs') ? await import('./outputs.js') : null;
  if (!$('#head').firstChild) outputs?.refresh(); // takes away those of the job before
  await listen(job, signal, fresh => {
    showConnection(fresh ? 'live' : 'The server is busy', fresh ? 'good' : 'warn');
    outputs?.refresh();
  });
}

$('main').addEventListener('click', ({target}) => {
  if (!(target instanceof HTMLElement) || !target.dataset.verb) return;
  say($('#problem'), '');
  act(target.dataset.verb, target.dataset.job ?? '').catch(complain);
});
$('#enter').addEventListener('submit', event => {
  event.preventDefault();
  const token = /** @type {HTMLInputElement} */ ($('#enter input'));
  signIn(token.value).catch(complain);
  token.value = '';
});
$('#sign-on button').addEventListener('click', () => {
  say($('#problem'), '');
  beginSignOn().catch(complain);
});
$('#leave').addEventListener('click', leave);
addEventListener('visitor', event => {
  say($('#problem'), /** @type {CustomEvent<string>} */ (event).detail);
  clearViews();
  watch();
});
addEventListener('hashchange', watch);
watch();
