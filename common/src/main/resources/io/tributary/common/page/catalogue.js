// What the form offers to choose from. Sites have sent these names, so they are only ever text.
import {poll} from './api.js';

/** @typedef {{value: string, note: string}} Option */
/** @typedef {Record<'sites' | 'datasets' | 'columns', Option[]>} Offers */
/** @typedef {{sites: {site: string, connected: boolean}[], columns: Record<string, Record<string, string[]>>}} Catalogue */

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Catalogue>}
 */
export async function readCatalogue(signal) {
  /** @type {[{sites: import('./sites.js').Enrolment[]}, import('./sites.js').Presence[], Catalogue['columns']]} */
  const [enrolled, present, columns] = await Promise.all([poll('v1/enrolments', signal), poll('v1/sites', signal), poll('v1/catalogue', signal)]);
  const sites = new Map(enrolled.sites.filter(({state}) => ['valid', 'invited'].includes(state)).map(({site}) => [site, false]));
  for (const {site, connected, ejected} of present) {
    if (ejected) sites.delete(site);
    else if (connected) sites.set(site, true);
  }
  return {sites: [...sites].sort().map(([site, connected]) => ({site, connected})), columns};
}

/**
 * @param {Catalogue} catalogue
 * @param {string[]} chosen the job's sites; none for all
 * @param {string} dataset empty for the default
 * @returns {Offers}
 */
export function offers({sites, columns}, chosen, dataset) {
  const asked = chosen.length > 0 ? chosen : sites.map(({site}) => site);
  const listing = Object.entries(columns).filter(([site]) => asked.includes(site));
  return {
    sites: sites.map(({site, connected}) => ({value: site, note: connected ? '' : 'away'})),
    datasets: union(listing.map(([site, sets]) => [site, Object.keys(sets).filter(Boolean)])),
    columns: union(listing.filter(([, sets]) => Object.hasOwn(sets, dataset) && sets[dataset].length > 0).map(([site, sets]) => [site, sets[dataset]])),
  };
}

/** Each name once, with the sites whose lists lack it. @param {[string, string[]][]} lists */
function union(lists) {
  const sets = lists.map(([site, names]) => ({site, names: new Set(names)}));
  return [...new Set(lists.flatMap(([, names]) => names))].map(value => {
    const lacking = sets.filter(({names}) => !names.has(value)).map(({site}) => site);
    return {value, note: lacking.length === 0 ? '' : 'not at ' + (lacking.length > 3 ? lacking.length + ' sites' : lacking.join(', '))};
  });
}
