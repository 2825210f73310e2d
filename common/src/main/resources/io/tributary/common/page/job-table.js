// Searches, sorts and draws the rows that JobOverview.java sends.
import {el, localTime, marked} from './dom.js';

/**
 * @typedef {object} Row
 * @property {string} job
 * @property {string} state
 * @property {string} [reason]
 * @property {number} round
 * @property {number} [rounds]
 * @property {string} kind
 * @property {string} [study]
 * @property {string} [dataset]
 * @property {string} [purpose]
 * @property {string} [reference]
 * @property {string[]} sites
 * @property {Record<string, string>} missingSites
 * @property {string} [owner]
 * @property {string} submittedAt
 * @property {{name: string, value?: number, loss?: number, noisy: boolean, caveat?: string, round?: number, without: string[]}} [score]
 */

const MAX_NAMES = 4;
/** @type {Record<string, string>} */
const MOODS = {running: 'main', completed: 'good', waiting: 'warn', paused: 'warn', failed: 'bad'};

/** A second line, which the style sheet cuts short. @param {string} [text] */
const note = text => el('div', {class: 'hint', title: text?.replaceAll('`', '')}, ...marked(text ?? ''));

/** @param {string[]} all */
const names = all => all.slice(0, MAX_NAMES).join(', ') + (all.length > MAX_NAMES ? ` and ${all.length - MAX_NAMES} more` : '');

/** @param {number} value */
const figure = value => value.toLocaleString('en', {minimumSignificantDigits: 4, maximumSignificantDigits: 4});

/** @param {Row} row */
function state({state: name, reason, round, rounds}) {
  const progress = rounds ? `${round} of ${rounds} ${rounds === 1 ? 'round' : 'rounds'}` : '';
  return [el('span', {class: 'badge ' + (MOODS[name] ?? '')}, name), note(reason ?? progress)];
}

/** @param {Row} row */
function sites({sites: present, missingSites}) {
  const missing = Object.keys(missingSites);
  const title = missing.map(site => `${site}: ${missingSites[site]}`).join('\n');
  return [
    names(present.filter(site => !missing.includes(site))),
    el('div', {class: 'hint missing', title}, missing.length > 0 ? 'without ' + names(missing) : ''),
  ];
}

/**
 * What a score depends on.
 * @param {NonNullable<Row['score']>} score
 * @param {(string | undefined)[]} first
 */
function basis({noisy, round, without}, first) {
  const parts = [...first, noisy && 'with noise', round && 'round ' + round, without.length > 0 && 'without ' + names(without)];
  return el('div', {class: without.length > 0 ? 'basis warn' : 'basis'}, parts.filter(Boolean).join(', '));
}

/** @type {{name: string, key: (row: Row) => string | number | undefined, cell: (row: Row) => (Node | string)[]}[]} */
const COLUMNS = [
  {name: 'job', key: row => row.job, cell: row => [el('a', {href: '#job=' + row.job}, row.job), note(row.purpose)]},
  {name: 'state', key: row => row.state, cell: state},
  {name: 'score', key: row => row.score?.value, cell: ({score}) => score?.value === undefined ? [] : [figure(score.value), basis(score, [score.name, score.caveat])]},
  {name: 'loss', key: row => row.score?.loss, cell: ({score}) => score?.loss === undefined ? [] : [figure(score.loss), score.value === undefined ? basis(score, []) : note(score.noisy ? 'with noise' : '')]},
  {name: 'task', key: row => row.kind, cell: row => [row.kind, note(row.dataset && 'on ' + row.dataset)]},
  {name: 'sites', key: row => row.sites.length, cell: sites},
  {name: 'owner', key: row => row.owner, cell: row => [row.owner ?? '', ...(row.study ? [note('study ' + row.study)] : [])]},
  {name: 'submitted', key: row => row.submittedAt, cell: row => [localTime(row.submittedAt)]},
];

/**
 * The rows that have every word.
 * @param {Row[]} rows
 * @param {string} search
 */
export function matching(rows, search) {
  const words = search.toLowerCase().split(/\s+/);
  return rows.filter(row => {
    const text = [row.job, row.state, row.kind, row.study, row.dataset, row.purpose, row.reference, row.owner, ...row.sites, ...Object.keys(row.missingSites)]
      .join(' ').toLowerCase();
    return words.every(word => text.includes(word));
  });
}

/**
 * Rows without a value come last.
 * @param {Row[]} rows
 * @param {string} order a column's name, after a minus if descending
 */
export function sorted(rows, order) {
  const column = COLUMNS.find(({name}) => name === order.replace('-', ''));
  const sign = order.startsWith('-') ? -1 : 1;
  const texts = new Intl.Collator('en', {numeric: true});
  return [...rows].sort((one, other) => {
    const [a, b] = [column?.key(one), column?.key(other)];
    if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
    return sign * (typeof a === 'number' ? a - Number(b) : texts.compare(a, String(b)));
  });
}

/**
 * @param {Row[]} rows
 * @param {string} order
 */
export function jobTable(rows, order) {
  const heads = COLUMNS.map(({name}) =>
    el('th', {scope: 'col', class: 'of-' + name, 'aria-sort': {[name]: 'ascending', ['-' + name]: 'descending'}[order]},
      el('button', {'data-sort': name, 'aria-label': 'Sort by ' + name}, name)));
  return el('table', {},
    el('thead', {}, el('tr', {}, el('th', {scope: 'col', 'aria-label': 'Compare'}), ...heads)),
    el('tbody', {}, ...rows.map(row => el('tr', {},
      el('td', {}, el('input', {type: 'checkbox', value: row.job, 'aria-label': 'Select ' + row.job})),
      ...COLUMNS.map(({name, cell}) => el('td', {class: 'of-' + name}, ...cell(row)))))));
}
