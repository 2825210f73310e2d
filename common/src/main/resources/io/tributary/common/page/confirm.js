// Asks before something that cannot be undone.
import {button, el, marked} from './dom.js';

/**
 * @param {string} question
 * @param {string} consequence
 * @param {string} verb on the button that agrees
 * @returns {Promise<boolean>}
 */
export const confirmed = async (question, consequence, verb) => await chosen(question, consequence, [verb]) === verb;

/**
 * @param {string} question
 * @param {string} consequence
 * @param {string[]} verbs on the buttons; the last one has the consequence
 * @returns {Promise<string>} empty if none was chosen
 */
export function chosen(question, consequence, verbs) {
  const dialog = el('dialog', {class: 'question', 'aria-label': question, 'aria-describedby': 'consequence'});
  dialog.append(
    el('h2', {}, question),
    el('p', {id: 'consequence'}, ...marked(consequence)),
    el('div', {class: 'actions'},
      button('Cancel', () => dialog.close()),
      ...verbs.map(verb => button(verb, () => dialog.close(verb), {class: verb === verbs.at(-1) ? 'danger' : 'primary'}))));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise(answer => dialog.addEventListener('close', () => {
    dialog.remove();
    answer(dialog.returnValue);
  }));
}
