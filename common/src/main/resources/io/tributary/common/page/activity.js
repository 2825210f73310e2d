// Runs one action of a form at a time, and shows its progress or why it failed.
import {call, isSignedIn, pause, post, reason} from './api.js';
import {button, el, say} from './dom.js';

const POLL_MILLIS = 400;
const MOST_MISSED_POLLS = 10;

/**
 * Starts a task on the server, and waits for its result.
 * @param {string} route
 * @param {string | object | undefined} body
 * @param {(text: string) => void} progress
 * @param {AbortSignal} signal cancels it, after which it fails
 */
export async function runTask(route, body, progress, signal) {
  let task = await post(route, body);
  const path = 'v1/tasks/' + task.id;
  let missed = 0;
  while (task.state === 'working') {
    progress(task.message);
    await pause(POLL_MILLIS);
    try {
      if (signal.aborted) await post(path + '/cancel');
      task = await call(path);
      missed = 0;
    } catch (error) {
      if (++missed > MOST_MISSED_POLLS || !isSignedIn()) throw error;
    }
  }
  if (task.state === 'failed') throw new Error(task.message);
  return {path, result: task.result};
}

export class Activity {
  #status = el('p', {role: 'status', class: 'message'});
  #bar = el('progress', {'aria-label': 'Progress'});
  #error = el('p', {role: 'alert', class: 'message'});
  #cancelled = new AbortController();
  #cancel = button('Cancel', () => this.#cancelled.abort(), {hidden: true});
  #busy = false;
  element = el('div', {}, this.#status, this.#bar, this.#cancel, this.#error);

  /** @param {() => Promise<string | void>} action may return what to say at its end */
  async run(action) {
    if (this.#busy) return;
    this.#busy = true;
    const origin = document.activeElement;
    this.clearError();
    this.show('');
    try {
      this.show(await action() ?? '');
    } catch (error) {
      this.#fail(error);
    } finally {
      if (this.#cancel.matches(':focus') && origin instanceof HTMLElement) origin.focus();
      this.#cancel.hidden = true;
      this.#busy = false;
    }
  }

  clearError() {
    say(this.#error, '');
  }

  /** @param {string} text with a bar if it ends in "3 of 90 MB" */
  show(text) {
    say(this.#status, text);
    const [, done, total] = /(\d+) of ([1-9]\d*) MB$/.exec(text) ?? [];
    if (total) this.#bar.value = Number(done) / Number(total);
    else this.#bar.removeAttribute('value');
  }

  /**
   * Runs a task on the server, with a button that cancels it.
   * @param {string} route
   * @param {string | object} [body]
   */
  async task(route, body) {
    this.#cancelled = new AbortController();
    this.#cancel.hidden = false;
    const done = await runTask(route, body, text => this.show(text), this.#cancelled.signal);
    this.#cancel.hidden = true;
    return done;
  }

  /** @param {unknown} error */
  #fail(error) {
    this.show('');
    say(this.#error, reason(error));
  }
}
