// A conversation with a language model, whose answers appear as they are written.
import {reason} from './api.js';
import {button, el, form, say} from './dom.js';

/** @typedef {{id: string, type: 'function', function: {name: string, arguments: string}}} Call */
/** @typedef {{role: string, content: string, tool_calls?: Call[], tool_call_id?: string}} Message as in OpenAI's API */
/** @typedef {{text: string, thinking?: string, calls?: Call[], note?: string}} Reply */
/**
 * Answers the last message. It shows the whole reply so far, again and again, until that has ended.
 * @typedef {(messages: Message[], show: (reply: Reply) => void, signal: AbortSignal) => Promise<void>} Model
 */

/** A reader who is this near to the end follows the answer. One who has scrolled up stays. */
const FOLLOW_PIXELS = 60;

/** One reply on the page. */
class Bubble {
  /** @type {Reply} */
  reply = {text: ''};
  #thought = el('p');
  #thinking = el('details', {class: 'hint', hidden: true}, el('summary', {}, 'Thinking'), this.#thought);
  #text = el('p');
  #calls = el('div');
  #note = el('p', {class: 'hint'}, 'Writing…');
  element = el('div', {class: 'turn', 'aria-busy': 'true'}, this.#thinking, this.#text, this.#calls, this.#note);

  /** @param {Reply} reply */
  show(reply) {
    const {text, thinking = '', calls = []} = reply;
    if (!this.reply.text) this.#thinking.open = !text; // it folds when the answer begins
    this.reply = reply;
    this.#thinking.hidden = !thinking.trim();
    this.#thought.textContent = thinking.trim();
    this.#text.textContent = text;
    this.#calls.replaceChildren(...calls.map(({function: call}) => el('p', {class: 'call'}, 'Calls ', el('code', {}, `${call.name}(${call.arguments})`))));
  }

  isEmpty = () => !this.reply.text && !this.reply.calls?.length;

  /** @param {string} note */
  end(note) {
    say(this.#note, note || (this.reply.note ?? '') || (this.isEmpty() ? 'The model wrote no answer.' : ''));
    this.element.ariaBusy = null;
  }
}

export class Chat {
  /** @type {Message[]} */
  #messages = [];
  /** The calls whose results the model still needs. @type {Call[]} */
  #open = [];
  /** @type {AbortController | null} */
  #answering = null;
  #model;
  #remembers;
  #log = el('div', {class: 'log', role: 'log', 'aria-label': 'Conversation', tabindex: 0});
  #label = el('label', {for: 'message'});
  #box = el('textarea', {id: 'message', rows: 2, 'aria-describedby': 'message-hint'});
  #send = el('button', {class: 'primary'}, 'Send');
  #stop = button('Stop', () => this.#answering?.abort(), {hidden: true});
  #restart = button('New conversation', () => this.#forget());
  #error = el('p', {role: 'alert'});

  /**
   * @param {Model} model
   * @param {boolean} remembers false for a model that only continues each text
   * @param {string} receiver who gets the input
   */
  constructor(model, remembers, receiver) {
    this.#model = model;
    this.#remembers = remembers;
    this.#box.addEventListener('keydown', event => {
      if (event.key === 'Escape') this.#answering?.abort();
      if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
      event.preventDefault();
      this.#submit();
    });
    this.element = el('div', {class: 'chat'}, this.#log, this.#error, form(() => this.#submit(),
      el('div', {class: 'field'}, this.#label, this.#box),
      el('div', {class: 'actions'}, this.#send, this.#stop, this.#restart,
        el('span', {id: 'message-hint', class: 'hint'}, `Enter sends, and Shift+Enter begins a new line. What you type goes to ${receiver}.`))));
    this.#showState();
  }

  focus() {
    this.#box.focus();
  }

  #showState() {
    const busy = this.#answering !== null;
    if (this.element?.querySelector('.actions :focus')) this.focus(); // that button may go
    this.#send.hidden = busy;
    this.#stop.hidden = !busy;
    this.#restart.disabled = busy || this.#log.childElementCount === 0;
    const usual = this.#remembers ? 'Message' : 'Text to continue';
    say(this.#label, this.#open.length > 0 ? 'Result of ' + this.#open[0].function.name : usual);
  }

  #forget() {
    this.#messages = [];
    this.#open = [];
    this.#log.replaceChildren();
    say(this.#error, '');
    this.#showState();
  }

  async #submit() {
    const content = this.#box.value;
    if (this.#answering || !content.trim()) return;
    const before = {messages: this.#messages, open: this.#open};
    const [call, ...otherCalls] = this.#open;
    this.#messages = [...this.#remembers ? this.#messages : [], call ? {role: 'tool', tool_call_id: call.id, content} : {role: 'user', content}];
    this.#open = otherCalls;
    const own = el('div', {class: 'turn own'}, el('p', {class: 'hint'}, call ? 'Result of ' + call.function.name : ''), el('p', {}, content));
    this.#log.append(own);
    this.#box.value = '';
    say(this.#error, '');
    if (otherCalls.length === 0 && !await this.#answer()) {
      // The message goes back into the box, in front of whatever was typed meanwhile.
      own.remove();
      this.#messages = before.messages;
      this.#open = before.open;
      this.#box.value = [content, this.#box.value].filter(Boolean).join('\n');
    }
    this.#showState();
  }

  /** Returns whether the model has said anything. */
  async #answer() {
    const bubble = new Bubble();
    this.#answering = new AbortController();
    const {signal} = this.#answering;
    this.#showState();
    this.#log.append(bubble.element);
    this.#log.scrollTop = this.#log.scrollHeight;
    let interruption = '';
    try {
      await this.#model(this.#messages, reply => this.#following(() => bubble.show(reply)), signal);
    } catch (error) {
      interruption = signal.aborted ? 'Stopped.' : 'It broke off here.';
      if (!signal.aborted) say(this.#error, reason(error));
    }
    this.#answering = null;
    if (interruption && bubble.isEmpty()) {
      bubble.element.remove();
      return false;
    }
    this.#following(() => bubble.end(interruption));
    const {text, calls = []} = bubble.reply;
    this.#messages = [...this.#messages, {role: 'assistant', content: text, tool_calls: calls.length > 0 ? calls : undefined}];
    this.#open = calls;
    return true;
  }

  /** @param {() => void} change */
  #following(change) {
    const log = this.#log;
    const follows = log.scrollHeight - log.scrollTop - log.clientHeight < FOLLOW_PIXELS;
    change();
    if (follows) log.scrollTop = log.scrollHeight;
  }
}
