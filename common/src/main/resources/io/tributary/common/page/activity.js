// Runs one action of a form at a time, and shows its progress or why it failed.
import {call, pause, post, reason} from './api.js';
import {button, el, say} from './dom.js';

const POLL_MILLIS = 400;
const MOST_MISSED_POLLS = 10;

export class Activity {
  #status = el('p', {role: 'status', class: 'message'});
  #bar = el('progress', {'aria-label': 'Progress'});
  #error = el('p', {role: 'alert', class: 'message'});
  #cancel = button('Cancel', () => post(this.#path + '/cancel').catch(error => this.#fail(error)), {hidden: true});
  #path = '';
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
   * Starts a task on the server, and waits for its result.
   * @param {string} route
   * @param {string | object} [body]
   */
  async task(route, body) {
    let task = await post(route, body);
    this.#path = 'v1/tasks/' + task.id;
    this.#cancel.hidden = false;
    let missed = 0;
    while (task.state === 'working') {
      this.show(task.message);
      await pause(POLL_MILLIS);
      try {
        task = await call(this.#path);
        missed = 0;
      } catch (error) {
        if (++missed > MOST_MISSED_POLLS || !this.element.isConnected) throw error;
      }
    }
    if (task.state === 'failed') throw new Error(task.message);
    this.#cancel.hidden = true;
    return {path: this.#path, result: task.result};
  }

  /** @param {unknown} error */
  #fail(error) {
    this.show('');
    say(this.#error, reason(error));
  }
}
