// A row of checkboxes for the names that a field offers. The field itself holds the value.
import {el} from './dom.js';
import {fill} from './morph.js';

/** The rest is found by typing. */
const MAX_BOXES = 200;

/**
 * @param {string} label
 * @param {() => string[]} chosen the names that the field has
 * @param {(name: string, wanted: boolean) => void} choose
 */
export function picker(label, chosen, choose) {
  const element = el('div', {class: 'picker', role: 'group', 'aria-label': label});
  element.addEventListener('input', ({target}) => {
    if (target instanceof HTMLInputElement) choose(target.value, target.checked);
  });
  return {
    element,
    /** @param {import('./catalogue.js').Option[]} options */
    show(options) {
      const boxes = options.slice(0, MAX_BOXES).map(({value, note}) =>
        el('label', {}, el('input', {type: 'checkbox', value}), value, el('span', {class: 'warn'}, note && ` (${note})`)));
      const rest = options.length - boxes.length;
      fill(element, rest === 0 ? boxes : [...boxes, el('span', {class: 'hint'}, `and ${rest} more, whose names you can type`)]);
      const names = chosen();
      for (const box of element.querySelectorAll('input')) box.checked = names.includes(box.value);
    },
  };
}
