// Tries a model on a text, an image or a row. An answer stands only beside the input that gave it.
import {Activity} from './activity.js';
import {el, form, table} from './dom.js';
import {control, grid, valuesOf} from './fields.js';

/** @typedef {{text: string, scores: {label: string, probability: number}[], note: string}} Answer */
/** @typedef {{kind: string, fields: import('./fields.js').Field[], obstacle: string}} Trial */

const MAX_IMAGE_MB = 12; // as in Trial.java
const MAX_CLASSES = 10;

/**
 * @param {Trial} trial
 * @param {(values: Record<string, unknown>, activity: Activity) => Promise<Answer>} send
 * @param {string} receiver who gets the input
 */
export function trialForm({kind, fields}, send, receiver) {
  const controls = fields.map(field => control({...field, markRequired: kind === 'row'}));
  const activity = new Activity();
  const answers = el('div', {role: 'log', 'aria-label': 'Answers'});
  const upload = el('input', {id: 'trial-image', type: 'file', 'aria-describedby': 'trial-image-hint'});
  const chooser = el('div', {class: 'field wide'}, el('label', {for: upload.id}, 'Image'), upload,
    el('p', {id: 'trial-image-hint', class: 'hint'}, `PNG, JPEG, TIFF, BMP, WebP or DICOM, of at most ${MAX_IMAGE_MB} MB.`));
  let changes = 0;

  async function predict() {
    const asked = changes;
    answers.replaceChildren();
    if (!isComplete(controls)) return '';
    const answer = await send(kind === 'image' ? {image: await base64(upload.files?.[0])} : valuesOf(controls), activity);
    if (asked !== changes) return 'You have changed the input meanwhile, so its answer is not shown.';
    answers.append(...shown(answer, kind));
    return '';
  }

  const inputs = form(() => activity.run(predict), kind === 'image' ? chooser : grid(controls),
    el('div', {class: 'actions'},
      el('button', {class: 'primary'}, kind === 'entities' ? 'Find entities' : 'Predict'),
      el('span', {class: 'hint'}, `${kind === 'image' ? 'The file' : 'What you type'} goes to ${receiver}.`)));
  inputs.addEventListener('input', ({target}) => {
    changes++;
    answers.replaceChildren();
    activity.clearError();
    controls.find(({element}) => target instanceof Node && element.contains(target))?.complain('');
  });
  return [inputs, answers, activity.element];
}

/** Marks the required fields that are empty. @param {import('./fields.js').Control[]} controls */
function isComplete(controls) {
  const empty = controls.filter(({read}) => !String(read()).trim());
  const missing = empty.filter(({field}) => !field.optional);
  for (const {field, complain} of missing) complain(field.type === 'choice' ? 'Choose one.' : 'Fill this in.');
  missing[0]?.focus();
  if (missing.length === 0 && empty.length > 0 && empty.length === controls.length) throw new Error('Enter at least one value.');
  return missing.length === 0;
}

/**
 * @param {Answer} answer
 * @param {string} kind
 */
function shown({text, scores, note}, kind) {
  const listed = kind === 'entities' ? scores : scores.slice(0, MAX_CLASSES);
  return [
    el('p', {}, 'Prediction: ', el('strong', {}, text)),
    el('p', {class: 'warn'}, note ?? ''),
    listed.length > 0 ? table([kind === 'entities' ? 'entity' : 'class', 'probability'], listed.map(row)) : '',
    el('p', {class: 'hint'}, listed.length < scores.length ? `These are the likeliest ${listed.length} of ${scores.length} classes.` : ''),
  ];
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
  return [label, el('span', {}, el('progress', {value: probability, 'aria-hidden': 'true'}), percent(probability))];
}

/** Rounding must not claim certainty. @param {number} probability */
function percent(probability) {
  if (probability > 0.999) return 'over 99.9 %';
  return probability < 0.001 ? 'under 0.1 %' : `${(100 * probability).toFixed(1)} %`;
}
