// Repeats the first links of the tables of jobs at the top, where they are found.
import {$, el} from './dom.js';
import {fill} from './morph.js';

const MOST_TABS = 8;

export function showJobTabs() {
  const shown = document.querySelector('#head h1')?.textContent;
  const links = [...$('#sheet').querySelectorAll('td.job a')].slice(0, MOST_TABS);
  $('#tabs').hidden = links.length < 2;
  fill($('#tabs'), links.map(link =>
    el('a', {href: link.getAttribute('href'), 'aria-current': link.textContent === shown && 'page'}, link.textContent)));
}
