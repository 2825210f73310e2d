// Shows sections of HTML that the server has drawn. Html.java has escaped their texts.
import {localTime} from './dom.js';
import {morph} from './morph.js';

/** The HTML that each section shows. @type {WeakMap<Element, string>} */
const sources = new WeakMap();

/** @param {string} html */
function parse(html) {
  const section = new DOMParser().parseFromString(html, 'text/html').body.children[0];
  for (const time of section.querySelectorAll('time')) {
    time.textContent = localTime(time.dateTime);
    time.title = new Date(time.dateTime).toUTCString();
  }
  return section;
}

/** @param {Element} section */
const title = section => section.querySelector('h2, summary')?.textContent;

/**
 * Sections are matched by title, so that a new one does not disturb those below it.
 * @param {Element} place
 * @param {string[]} sections
 */
export function showSections(place, sections) {
  const spare = [...place.children];
  /** @param {(old: Element) => boolean} fits */
  function take(fits) {
    const at = spare.findIndex(fits);
    return at < 0 ? null : spare.splice(at, 1)[0];
  }
  const wanted = sections.map(html => take(old => sources.get(old) === html)).map((same, i) => {
    if (same) return same;
    const fresh = parse(sections[i]);
    const old = take(each => title(each) === title(fresh));
    return old ? morph(old, fresh) : fresh;
  });
  for (const section of spare) section.remove();
  wanted.forEach((section, i) => {
    sources.set(section, sections[i]);
    if (place.children[i] !== section) place.insertBefore(section, place.children[i] ?? null);
  });
}
