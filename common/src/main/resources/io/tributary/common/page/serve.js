// The page of `tributary serve`: the coordinator's form, in front of /predict.
import {reason} from './api.js';
import {$, el, say} from './dom.js';
import {control} from './fields.js';
import {trialSection} from './trial.js';

const PROBABILITY = 'probability of ';
const MOST_CLASSES = 10;
const key = /** @type {HTMLInputElement} */ ($('#enter input'));
const system = control({key: 'system', label: 'System message', type: 'long-text', optional: true, hint: 'Use the one that the model was trained with.'});
const SECOND_TEXT = {key: 'second', label: 'Second text', type: 'long-text', optional: true, hint: 'Only for a model of pairs, such as a reranker.'};

/**
 * @param {string} path
 * @param {object} [body]
 */
async function call(path, body) {
  const response = await fetch(path, {method: body ? 'POST' : 'GET', body: JSON.stringify(body), headers: key.value ? {Authorization: 'Bearer ' + key.value} : {}});
  const answer = await response.json();
  $('#enter').hidden = response.status !== 401;
  if (response.status === 401) throw new Error(key.value ? 'The API key is wrong.' : '');
  if (!response.ok) throw new Error(answer.error.message);
  return answer;
}

/**
 * @param {string} kind
 * @param {import('./trial.js').Question} question
 * @returns {Promise<import('./trial.js').Answer>}
 */
async function ask(kind, {values, history}) {
  const earlier = history.flatMap(turn => [{role: 'user', content: turn.question}, {role: 'assistant', content: turn.answer}]);
  const opening = system.read() ? [{role: 'system', content: system.read()}] : [];
  const row = kind === 'text' && 'text' in values ? (values.second ? {first: values.text, second: values.second} : {text: values.text}) : values;
  const {prediction, note, ...others} = await call('predict', kind === 'chat' ? {messages: [...opening, ...earlier, {role: 'user', content: values.text}]} : row);
  if (kind === 'entities') {
    const scores = prediction.map((/** @type {{text: string, label: string, score: number}} */ found) => ({label: `${found.text} (${found.label})`, probability: found.score}));
    return {text: scores.length + (scores.length === 1 ? ' entity' : ' entities'), scores, note};
  }
  const scores = Object.entries(others).map(([name, probability]) => ({label: name.slice(PROBABILITY.length), probability}));
  const text = Array.isArray(prediction) ? prediction.join(', ') || 'no label' : typeof prediction === 'number' ? Number(prediction.toPrecision(6)) : prediction;
  return {text: String(text), scores: scores.sort((a, b) => b.probability - a.probability).slice(0, MOST_CLASSES), note};
}

async function show() {
  try {
    const {name, trial, pairs} = await call('form');
    if (pairs) trial.fields.push(SECOND_TEXT);
    say($('#problem'), '');
    $('#model').replaceChildren(el('h1', {}, name), trial.kind === 'chat' ? system.element : '', trialSection(trial, question => ask(trial.kind, question), 'this server, which logs none of it'));
  } catch (error) {
    say($('#problem'), reason(error));
  }
}

$('#enter').addEventListener('submit', event => {
  event.preventDefault();
  show();
});
show();
