// Single sign-on. The tab that begins it keeps a secret, and only that tab can finish it.
import {call, keepPass, post, signOut} from './api.js';
import {$} from './dom.js';

const ATTEMPT = `tributary ${location.pathname} attempt`;
/** Set by a sign-out or a refusal. The provider still knows that person, and would not ask who comes next. */
const ASK_AGAIN = `tributary ${location.pathname} ask again`;

/** Where the provider sends the browser back to. */
let pageUrl = '';

const isElsewhere = () => new URL(pageUrl).href !== location.origin + location.pathname;

/** Shows the ways of signing in that the server takes. */
export async function offerSignOn() {
  /** @type {{url?: string, provider?: string, links: boolean}} */
  const ways = await call('v1/sign-on');
  $('#by-link').hidden = !ways.links;
  $('#sign-on').hidden = !ways.url;
  $('#by-link button').classList.toggle('primary', !ways.url);
  if (!ways.url) return;
  pageUrl = ways.url;
  $('#sign-on .hint').textContent = isElsewhere() ? `This works at ${pageUrl}, where the button takes you.` : `This takes you to ${ways.provider}.`;
}

/** Leaves for the provider. */
export async function beginSignOn() {
  if (isElsewhere()) return location.assign(pageUrl + location.hash);
  const {attempt, url} = await post('v1/sign-on/begin', localStorage.getItem(ASK_AGAIN) ? 'again' : '');
  sessionStorage.setItem(ATTEMPT, JSON.stringify({attempt, view: location.hash}));
  location.assign(url);
}

/** Trades the provider's answer for a pass, if the address holds one. */
export async function finishSignOn() {
  const answer = location.search;
  if (!new URLSearchParams(answer).has('state')) return;
  const {attempt = '', view = ''} = JSON.parse(sessionStorage.getItem(ATTEMPT) ?? '{}');
  sessionStorage.removeItem(ATTEMPT);
  history.replaceState(null, '', location.pathname + view);
  if (attempt) localStorage.setItem(ASK_AGAIN, 'yes');
  const pass = await post('v1/sign-on/finish', attempt + answer);
  localStorage.removeItem(ASK_AGAIN);
  keepPass(pass);
}

/** Signs out, so that the next person at this browser must prove who they are. */
export function leave() {
  localStorage.setItem(ASK_AGAIN, 'yes');
  return signOut();
}
