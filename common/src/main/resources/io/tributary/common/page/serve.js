// The page of `tributary serve`: a chat in front of OpenAI's routes, or a form in front of /predict.
import {events, pause, reach, reason} from './api.js';
import {Chat} from './chat.js';
import {$, el, say} from './dom.js';
import {control, grid} from './fields.js';
import {trialForm} from './trial.js';

const PROBABILITY = 'probability of ';
const RECEIVER = 'this server, which logs none of it';
const RETRY_MILLIS = 1000;
/** @type {import('./fields.js').Field} */
const SECOND_TEXT = {key: 'second', label: 'Second text', type: 'long-text', optional: true, hint: 'Only for a model of pairs, such as a reranker.'};

const key = /** @type {HTMLInputElement} */ ($('#enter input'));
const system = control({key: 'system', label: 'System message', type: 'long-text', optional: true, hint: 'Use the one that the model was trained with.'});
const tools = control({key: 'tools', label: 'Tools', type: 'long-text', optional: true, hint: 'A list in JSON, as for OpenAI’s API. You type the result of each call.'});
const thinks = control({key: 'thinking', label: 'Thinking', type: 'choice', hint: 'Only a reasoning model can think.', choices: [
  {value: '', label: 'As the model was trained'}, {value: 'on', label: 'On'}, {value: 'off', label: 'Off'}]});

let waiting = false;

/** Nothing else asks the server again, so its return would go unnoticed. */
async function awaitReturn() {
  if (waiting) return;
  for (waiting = true; waiting; ) {
    await pause(RETRY_MILLIS);
    waiting = await reach('health').then(() => false, () => true);
  }
  if (!$('#model').firstChild) show();
}

/**
 * @param {string} path
 * @param {object} [body]
 * @param {AbortSignal} [signal]
 */
async function ask(path, body, signal) {
  /** @type {Record<string, string>} */
  const headers = key.value ? {Authorization: 'Bearer ' + key.value} : {};
  const response = await reach(path, {method: body ? 'POST' : 'GET', body: JSON.stringify(body), headers, signal});
  $('#enter').hidden = response.status !== 401;
  if (response.status === 401) throw new Error(key.value ? 'The API key is wrong.' : '');
  if (!response.ok) throw new Error((await response.json()).error.message);
  return response;
}

/**
 * @template Result
 * @param {Promise<Result>} request
 */
const watched = request => request.catch(error => {
  if (error instanceof TypeError) awaitReturn();
  throw error;
});

/**
 * @param {string} kind
 * @param {Record<string, unknown>} values
 * @returns {Promise<import('./trial.js').Answer>}
 */
async function predict(kind, values) {
  const row = kind === 'text' && 'text' in values ? (values.second ? {first: values.text, second: values.second} : {text: values.text}) : values;
  const {prediction, note, ...others} = await (await ask('predict', row)).json();
  if (kind === 'entities') {
    const scores = prediction.map((/** @type {{text: string, label: string, score: number}} */ found) => ({label: `${found.text} (${found.label})`, probability: found.score}));
    return {text: scores.length + (scores.length === 1 ? ' entity' : ' entities'), scores, note};
  }
  const scores = Object.entries(others).map(([name, probability]) => ({label: name.slice(PROBABILITY.length), probability}));
  const text = Array.isArray(prediction) ? prediction.join(', ') || 'no label' : typeof prediction === 'number' ? Number(prediction.toPrecision(6)) : prediction;
  return {text: String(text), scores: scores.sort((a, b) => b.probability - a.probability), note};
}

/** @param {import('./chat.js').Message[]} messages */
function chatRequest(messages) {
  return {
    messages: [...system.read() ? [{role: 'system', content: system.read()}] : [], ...messages],
    tools: String(tools.read()).trim() ? toolList(String(tools.read())) : undefined,
    chat_template_kwargs: thinks.read() ? {enable_thinking: thinks.read() === 'on'} : undefined,
  };
}

/** @param {string} json */
function toolList(json) {
  try {
    return JSON.parse(json);
  } catch (error) {
    throw new Error(`The tools under Settings are not valid JSON: ${error instanceof Error ? error.message : error}`);
  }
}

/**
 * @param {string} path
 * @param {object} request
 * @param {(reply: import('./chat.js').Reply) => void} showReply
 * @param {AbortSignal} signal
 */
async function write(path, request, showReply, signal) {
  /** @type {Required<import('./chat.js').Reply>} */
  let reply = {text: '', thinking: '', calls: [], note: ''};
  for await (const event of events(await ask(path, {...request, stream: true}, signal))) {
    const data = event.slice('data:'.length).trim();
    if (data === '[DONE]') return;
    const {error, note, choices: [{delta = {}, text = '', finish_reason: ending}] = [{}]} = JSON.parse(data);
    if (error) throw new Error(error.message);
    reply = {
      text: reply.text + (delta.content ?? text),
      thinking: reply.thinking + (delta.reasoning_content ?? ''),
      calls: delta.tool_calls?.map((/** @type {import('./chat.js').Call} */ {id, type, function: called}) => ({id, type, function: called})) ?? reply.calls,
      note: note ?? (ending === 'length' ? 'The answer is cut off at the limit of tokens.' : ''),
    };
    showReply(reply);
  }
  throw new Error('The server has ended the answer early.');
}

/**
 * @param {string} name
 * @param {boolean} chats false for a model that only continues texts
 */
function showChat(name, chats) {
  const chat = new Chat(async (messages, showReply, signal) => watched(chats
    ? write('v1/chat/completions', chatRequest(messages), showReply, signal)
    : write('v1/completions', {prompt: messages[0].content}, showReply, signal)), chats, RECEIVER);
  const settings = el('details', {}, el('summary', {}, 'Settings'), grid([system, tools, thinks]));
  $('#model').replaceChildren(el('section', {class: 'whole'}, el('h1', {}, name), chats ? settings : '', chat.element));
  chat.focus();
}

async function show() {
  try {
    const {name, trial, pairs} = await (await watched(ask('form'))).json();
    say($('#problem'), '');
    document.title = name + ' · Tributary';
    if ($('#model').firstChild) return; // a new key must not end the conversation
    if (trial.kind === 'chat' || trial.kind === 'continuation') return showChat(name, trial.kind === 'chat');
    if (pairs) trial.fields.push(SECOND_TEXT);
    $('#model').replaceChildren(el('section', {}, el('h1', {}, name), ...trialForm(trial, values => watched(predict(trial.kind, values)), RECEIVER)));
  } catch (error) {
    say($('#problem'), reason(error));
  }
}

$('#enter').addEventListener('submit', event => {
  event.preventDefault();
  show();
});
show();
