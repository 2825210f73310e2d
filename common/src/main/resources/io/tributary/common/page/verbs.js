// What the buttons of a sheet do.
import {call, jobPath, may, post} from './api.js';
import {confirmed} from './confirm.js';

const ROUTES = {
  steer: 'POST /v1/jobs/NAME/pause',
  submit: 'POST /v1/jobs',
  invite: 'POST /v1/sites/NAME/invite',
  review: 'POST /v1/approvals/NAME/read',
};

/** The kinds of buttons that controls.css is to show. */
export const allowed = () => Object.entries(ROUTES).filter(([, route]) => may(route)).map(([kind]) => kind);

/**
 * @param {string} verb
 * @param {string} job
 */
export async function act(verb, job) {
  if (verb === 'review') {
    await (await import('./review.js')).review(job);
  } else if (verb === 'invite') {
    location.hash = 'sites';
  } else if (verb === 'submit') {
    location.hash = 'new';
  } else if (verb === 'clone') {
    location.hash = 'new=' + job;
  } else if (verb === 'continue') {
    location.hash = `new=${job}&draft=continued`;
  } else if (await agreed(verb, job)) {
    await post(`${jobPath(job)}/${verb === 'go-on' ? 'resume' : verb}`);
  }
}

/**
 * @param {string} verb
 * @param {string} job
 */
async function agreed(verb, job) {
  if (verb === 'delete') {
    return confirmed(`Delete ${job}?`, "Its models or its result are deleted for good. Its scores, its signed log and the sites' copies stay.", 'Delete the job');
  }
  return verb !== 'stop' || confirmed(`Stop ${job}?`, 'It cannot be resumed. ' + await keptByStop(job), 'Stop the job');
}

/** @param {string} job */
async function keptByStop(job) {
  const {keep, rounds, analysis} = await call(jobPath(job) + '/spec');
  if (analysis || rounds === 0) return 'It will have no result.';
  return keep === 'best'
    ? 'It keeps the model with the lowest validation loss, which may be of an earlier round than the newest.'
    : 'It keeps the model of its newest round.';
}
