// Requests to the server, and who makes them. All addresses are relative, for reverse proxies.
// The pass is no cookie: those would go to every port of this host.
const KEY = 'tributary ' + location.pathname;

/** @type {{who: string, may: string[]} | null} */
let visitor = null;

export const isSignedIn = () => localStorage.getItem(KEY) !== null;

/** @param {string} route such as "POST /v1/jobs" */
export const may = route => visitor?.may.includes(route) ?? false;

/** @param {string} job */
export const jobPath = job => 'v1/jobs/' + encodeURIComponent(job);

/** @param {number} millis */
export const pause = millis => new Promise(done => setTimeout(done, millis));

/** What to tell the user of a failure. @param {unknown} error */
export const reason = error =>
  error instanceof Error && error.name === 'Error' ? error.message : 'not running, or not reached';

/**
 * The response if it is a success. Else it throws the server's sentence.
 * @param {string} path
 * @param {RequestInit} [options]
 */
export async function ask(path, options) {
  const pass = localStorage.getItem(KEY);
  const response = await fetch(path, {...options, headers: {Authorization: 'Bearer ' + pass}});
  if (response.ok) return response;
  const {error} = await response.json().catch(() => ({error: `no answer (HTTP ${response.status})`}));
  if (response.status === 401 && path !== 'v1/pass' && pass === localStorage.getItem(KEY)) forget(error);
  throw new Error(error);
}

/**
 * @param {string} path
 * @param {RequestInit} [options]
 */
export const call = async (path, options) => (await ask(path, options)).json();

/**
 * @param {string} path
 * @param {string | object} [body] a text as it is, else as JSON
 */
export const post = (path, body) =>
  call(path, {method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body)});

/** Learns what this visitor may do, and returns their name. */
export async function identify() {
  visitor ??= await call('v1/me');
  return visitor?.who ?? '';
}

/** @param {string} secret a link's code, or a token */
export async function signIn(secret) {
  localStorage.setItem(KEY, await post('v1/pass', secret));
  changeVisitor('');
}

export async function signOut() {
  forget(await post('v1/sign-out').then(() => '', () => 'Signed out in this browser, but the server could not be told.'));
}

/** @param {string} why */
function forget(why) {
  localStorage.removeItem(KEY);
  changeVisitor(why);
}

/** @param {string} why */
function changeVisitor(why) {
  visitor = null;
  dispatchEvent(new CustomEvent('visitor', {detail: why}));
}

// Another tab has signed in or out.
addEventListener('storage', ({key}) => {
  if (key === KEY) changeVisitor('');
});
