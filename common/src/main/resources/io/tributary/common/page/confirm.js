// Asks before something that cannot be undone.
import {button, el} from './dom.js';

/**
 * @param {string} question
 * @param {string} consequence
 * @param {string} verb on the button that agrees
 * @returns {Promise<boolean>}
 */
export function confirmed(question, consequence, verb) {
  const dialog = el('dialog', {class: 'question', 'aria-label': question, 'aria-describedby': 'consequence'});
  dialog.append(
    el('h2', {}, question),
    el('p', {id: 'consequence'}, consequence),
    el('div', {class: 'actions'},
      button('Cancel', () => dialog.close()),
      button(verb, () => dialog.close(verb), {class: 'danger'})));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise(answer => dialog.addEventListener('close', () => {
    dialog.remove();
    answer(dialog.returnValue === verb);
  }));
}
