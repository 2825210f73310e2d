// Tries a model on a text, an image, a row or a conversation.
import {Activity} from './activity.js';
import {button, el, form, marked, table} from './dom.js';
import {control, grid, valuesOf} from './fields.js';

/** @typedef {{text: string, scores: {label: string, probability: number}[], note: string}} Answer */

/** @typedef {{values: Record<string, unknown>, history: {question: string, answer: string}[]}} Question */

const VERBS = {row: 'Predict', text: 'Predict', image: 'Predict', entities: 'Find entities', continuation: 'Continue', chat: 'Send'};
const MAX_IMAGE_MB = 12; // as in Trial.java

/**
 * @param {{kind: keyof typeof VERBS | 'none', fields: import('./fields.js').Field[], obstacle: string}} trial
 * @param {(question: Question, activity: Activity) => Promise<Answer>} send
 * @param {string} receiver who gets the input
 */
export function trialSection({kind, fields, obstacle}, send, receiver) {
  const section = el('section', {id: 'trial', class: 'larger'}, el('h2', {}, 'Try the model'));
  if (kind === 'none') {
    section.append(el('p', {}, ...marked(obstacle)));
    return section;
  }
  const controls = fields.map(field => control(field));
  const activity = new Activity();
  const answers = el('div', {role: 'log', 'aria-label': 'Answers'});
  /** @type {{question: string, answer: string}[]} */
  const history = [];

  const upload = el('input', {id: 'trial-image', type: 'file', 'aria-describedby': 'trial-image-hint'});
  const chooser = el('div', {class: 'field wide'}, el('label', {for: upload.id}, 'Image'), upload,
    el('p', {id: 'trial-image-hint', class: 'hint'}, `PNG, JPEG, TIFF, BMP, WebP or DICOM, of at most ${MAX_IMAGE_MB} MB.`));

  /** @returns {Promise<Answer>} */
  async function ask() {
    const values = kind === 'image' ? {image: await base64(upload.files?.[0])} : valuesOf(controls);
    return send({values, history}, activity);
  }

  async function predict() {
    answers.replaceChildren();
    const {text, scores, note} = await ask();
    answers.append(kind === 'continuation' ? el('p', {class: 'turn'}, text) : el('p', {}, 'Prediction: ', el('strong', {}, text)));
    if (scores.length > 0) answers.append(table([kind === 'entities' ? 'entity' : 'class', 'probability'], scores.map(row)));
    return note;
  }

  async function chat() {
    const question = String(controls[0].read());
    const {text, note} = await ask();
    history.push({question, answer: text});
    answers.append(el('p', {class: 'turn own'}, question), el('p', {class: 'turn'}, text));
    if (controls[0].read() === question) inputs.reset(); // unless the next message is being typed
    return note;
  }

  async function forget() {
    history.length = 0;
    answers.replaceChildren();
  }

  const inputs = form(() => activity.run(kind === 'chat' ? chat : predict), kind === 'image' ? chooser : grid(controls),
    el('div', {class: 'actions'},
      el('button', {class: 'primary'}, VERBS[kind]),
      kind === 'chat' ? button('New conversation', () => activity.run(forget)) : '',
      el('span', {class: 'hint'}, `${kind === 'image' ? 'The file' : 'What you type'} goes to ${receiver}.`)));
  section.append(...kind === 'chat' ? [answers, inputs] : [inputs, answers], activity.element);
  return section;
}

/**
 * @param {File} [file]
 * @returns {Promise<string>}
 */
function base64(file) {
  if (!file) throw new Error('choose an image file first');
  if (file.size > MAX_IMAGE_MB << 20) throw new Error(`${file.name} has more than ${MAX_IMAGE_MB} MB: use \`tributary predict\` for it`);
  return new Promise((done, failed) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).replace(/^[^,]*,?/, ''));
    reader.onerror = () => failed(new Error(`${file.name} cannot be read`));
    reader.readAsDataURL(file);
  });
}

/** @param {Answer['scores'][number]} score */
function row({label, probability}) {
  return [label, el('span', {}, el('progress', {value: probability, 'aria-hidden': 'true'}), `${(100 * probability).toFixed(1)} %`)];
}
