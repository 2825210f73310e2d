// Shows a job's plan, and asks before one that has a cost.
import {chosen} from './confirm.js';
import {el, marked, table} from './dom.js';

/** @typedef {{usableRows?: number, missingColumns: string[], unknownValues: object, unseenValues?: object, filledValues?: object, otherUnits: string[], refusal?: string}} SiteCheck */
/**
 * As in PlanView.java.
 * @typedef {{outcome: string, methodName?: string, quorum: number, checks: Record<string, SiteCheck>, undecided: string[], away: Record<string, string>, awaitsSteward: boolean, notes: string[], warnings: string[], costs: string[], alternatives: {action: string, body: string}[]}} Plan
 */

/** Empty if the job runs as it was written. @param {Plan} plan */
export function verdict(plan) {
  if (plan.outcome === 'refuse') return `With these sites, the job cannot reach its quorum of ${plan.quorum}, so it cannot be started.`;
  if (plan.outcome === 'wait') return 'The job has to wait for sites that are away or have not decided.';
  if (plan.costs.length > 0) return 'With these sites, the job gives a weaker model.';
  const unable = declining(plan).length;
  return unable > 0 ? `${unable} of ${Object.keys(plan.checks).length} sites cannot take part. The job goes on without them.` : '';
}

/** @param {Plan} plan */
export function shown({methodName, checks, undecided, away, notes, warnings, costs}) {
  const rows = [
    ...Object.entries(checks).map(([site, check]) => row(site, check, undecided.includes(site))),
    ...Object.entries(away).filter(([site]) => !Object.hasOwn(checks, site)),
  ];
  return [
    ...methodName ? [el('p', {}, `The method is ${methodName}.`)] : [],
    ...[...costs, ...warnings].map(text => el('p', {class: 'warn'}, ...marked(text))),
    ...notes.map(text => el('p', {}, ...marked(text))),
    rows.length > 0 ? table(['site', 'answer'], rows) : 'No site is connected.',
  ];
}

/**
 * The job that the lead chooses, or nothing if she cancels or the sites refuse it.
 * @param {Plan} plan
 * @param {string} job
 */
export async function agreed(plan, job) {
  if (plan.outcome === 'refuse') return undefined;
  const declines = declining(plan).map(([site, {refusal}]) => `${site} declines: ${refusal}.`);
  if (plan.costs.length + declines.length === 0) return job;
  const jobs = new Map(plan.alternatives.map(({action, body}) => [action, body]));
  jobs.set('Start as planned', job);
  const question = plan.costs.length > 0 ? 'Start, although the model will be weaker?' : 'Start, although not every site takes part?';
  return jobs.get(await chosen(question, [...plan.costs, ...declines].join(' '), [...jobs.keys()]));
}

/** @param {Plan} plan */
const declining = ({checks, undecided, away}) =>
  Object.entries(checks).filter(([site, {refusal}]) => refusal && !undecided.includes(site) && !Object.hasOwn(away, site));

/**
 * @param {string} site
 * @param {SiteCheck} check
 * @param {boolean} undecided
 */
function row(site, {usableRows, missingColumns, unknownValues, unseenValues = {}, filledValues = {}, otherUnits, refusal}, undecided) {
  const able = 'can take part' + (usableRows === undefined ? '' : `, with ${usableRows || 'fewer than 10'} examples`);
  const notes = Object.entries({
    'Missing columns': missingColumns,
    'List all levels of': Object.keys(unknownValues),
    'Unseen values count as other in': Object.keys(unseenValues),
    'Missing values are filled in': Object.keys(filledValues),
    'Another unit in': otherUnits,
  })
    .filter(([, columns]) => columns.length > 0)
    .map(([what, columns]) => el('p', {class: 'hint'}, `${what}: ${columns.join(', ')}`));
  return [site, el('div', {class: undecided ? 'warn' : refusal ? 'bad' : 'good'}, ...marked(refusal ?? able), ...notes)];
}
