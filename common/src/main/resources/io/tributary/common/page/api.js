// Requests to the server, and who makes them. All addresses are relative, for reverse proxies.
// The pass is no cookie: those would go to every port of this host.
const KEY = 'tributary ' + location.pathname;
// Not Authorization, in which the browser may have to send a proxy's password.
const PASS = 'Tributary-Pass';
const POLL_MILLIS = 1000;
const ANSWER_MILLIS = 10000;
const SUBMIT_MILLIS = 120000;
const NO_ANSWER = 'The server does not answer. Check that it runs, and that you can reach it.';

/** @type {{who: string, may: string[], studies?: string[]} | null} */
let visitor = null;

export const isSignedIn = () => localStorage.getItem(KEY) !== null;

/** Where a tab keeps the job that its visitor is writing. It outlasts a sign-in that has expired. */
export const draftKey = () => `${KEY} draft of ${visitor?.who}`;

/** @param {string} route such as "POST /v1/jobs" */
export const may = route => visitor?.may.includes(route) ?? false;

/** @param {string} job */
export const jobPath = job => 'v1/jobs/' + encodeURIComponent(job);

/** @param {number} millis */
export const pause = millis => new Promise(done => setTimeout(done, millis));

/** Waits a second, and for as long as the tab is hidden. */
export async function nextPoll() {
  await pause(POLL_MILLIS);
  if (document.hidden) await new Promise(shown => document.addEventListener('visibilitychange', shown, {once: true}));
}

/** What to tell the user of a failure. @param {unknown} error */
export const reason = error =>
  error instanceof Error && error.name === 'Error' ? error.message : NO_ANSWER;

/**
 * The same as fetch. An answer also corrects every message which says that the server gives none.
 * @param {string | URL} address
 * @param {RequestInit} [options]
 */
export async function reach(address, options) {
  const response = await fetch(address, options);
  for (const alert of document.querySelectorAll('[role=alert]')) {
    if (alert.textContent === NO_ANSWER) alert.textContent = 'The server was away, and is back now. Try again.';
  }
  return response;
}

/**
 * The server-sent events of a response. EventSource cannot send a header or a body.
 * @param {Response} response
 */
export async function* events({body}) {
  if (!body) throw new Error('no answer');
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const whole = (rest + piece.value).split('\n\n');
    rest = whole.pop() ?? '';
    yield* whole;
  }
}

/**
 * The response if it is a success. Else it throws the server's sentence.
 * @param {string} path
 * @param {RequestInit} [options]
 */
export async function ask(path, options) {
  const pass = localStorage.getItem(KEY);
  const address = new URL(path, location.origin + location.pathname); // fetch refuses one with user:password@
  const response = await reach(address, {...options, headers: {[PASS]: pass ?? 'none'}});
  if (response.ok) return response;
  const {error} = await response.json().catch(() => ({error: `no answer (HTTP ${response.status})`}));
  if (response.headers.has(PASS) && path !== 'v1/pass' && pass === localStorage.getItem(KEY)) forget(error);
  throw new Error(error, {cause: response.status});
}

/**
 * @param {string} path
 * @param {RequestInit} [options]
 */
export const call = async (path, options) => (await ask(path, options)).json();

/**
 * A call that is repeated, and so gives up on a silent server.
 * @param {string} path
 * @param {AbortSignal} signal
 */
export const poll = (path, signal) => call(path, {signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MILLIS)])});

/**
 * @param {string} path
 * @param {string | object} [body] a text as it is, else as JSON
 */
export const post = (path, body) =>
  call(path, {method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body)});

/**
 * Submits a job whose name is free, and returns that name. A request without an answer may still
 * start the job. It is repeated, since a name is taken only once.
 * @param {string} job
 * @returns {Promise<string>}
 */
export async function submit(job) {
  const deadline = Date.now() + SUBMIT_MILLIS;
  for (let repeated = false; Date.now() < deadline; repeated = true) {
    try {
      return (await post('v1/jobs', job)).job;
    } catch (error) {
      const taken = /^this home already has a job (\S+),/.exec(reason(error));
      if (repeated && taken) return taken[1];
      if (error instanceof Error && Number(error.cause) <= 500) throw error;
    }
    await pause(POLL_MILLIS);
  }
  throw new Error('The coordinator has stopped answering, and may have taken the job. Start it again only under the same name, so that it cannot run twice.');
}

/** Learns what this visitor may do, and returns their name and studies. */
export async function identify() {
  visitor ??= await call('v1/me');
  return (visitor?.who ?? '') + (visitor?.studies ? `, limited to ${visitor.studies.join(', ')}` : '');
}

/** @param {string} secret a link's code, or a token */
export async function signIn(secret) {
  keepPass(await post('v1/pass', secret));
}

/** @param {string} pass */
export function keepPass(pass) {
  localStorage.setItem(KEY, pass);
  changeVisitor('');
}

export async function signOut() {
  sessionStorage.removeItem(draftKey());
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
