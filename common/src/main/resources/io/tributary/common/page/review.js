// At a site: the steward reads one job, and approves or refuses it as she has seen it.
import {post, reason} from './api.js';
import {button, el, marked, say} from './dom.js';

/**
 * As JobReviews.java sends it.
 * @typedef {object} Review
 * @property {{name: string, digest: string, state: string, progress: string, decisions: object[], left: string[]}} job
 * @property {string} decided
 * @property {string} seen
 * @property {boolean} mayApprove
 * @property {Record<string, string>} request
 * @property {?{summary: string[], warning: ?string, leaves: string[], whilePlanned: string[], details: string}} findings
 * @property {?string} objection
 * @property {string} yaml
 * @property {Record<string, number>} labels
 * @property {boolean} labelsSent
 */

const OUTDATED = 409;

/** The reasons that were typed, by digest. Closing a review does not lose one. @type {Map<string, string>} */
const reasons = new Map();

addEventListener('visitor', () => reasons.clear());
document.head.append(el('link', {rel: 'stylesheet', href: 'review.css'}));

/** @param {string} digest */
export async function review(digest) {
  // The heading takes the focus, so that a second Enter decides nothing.
  const title = el('h2', {id: 'review-title', tabindex: -1, autofocus: true}, 'Review');
  const problem = el('p', {role: 'alert'});
  const content = el('div');
  const dialog = el('dialog', {class: 'review', 'aria-labelledby': title.id});
  const close = () => dialog.close();

  /** @param {string} why it is shown anew, or empty */
  async function show(why) {
    say(problem, why);
    content.replaceChildren(el('p', {role: 'status'}, 'Working out what would leave this site…'));
    title.focus();
    try {
      /** @type {Review} */
      const read = await post(`v1/approvals/${digest}/read`);
      say(title, 'Review job ' + read.job.name);
      content.replaceChildren(...opening(read), ...details(read), decision(read, close, show));
    } catch (error) {
      content.replaceChildren(el('p', {role: 'alert'}, reason(error)));
    }
  }

  dialog.append(el('div', {class: 'top'}, title, button('Close', close)), problem, content);
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  await show('');
}

/** @param {Review} read */
function opening({job, decided, request, findings, objection}) {
  const heads = ['What leaves', 'Who can read it', 'What it costs'];
  const soFar = {
    ...job.decisions.length > 0 && {'Decided so far': decided},
    ...job.left.length > 0 && {'Has left so far': job.left.join('; ')},
    'The job is': job.progress,
  };
  return [
    facts(findings?.summary.map((sentence, i) => [heads[i], sentence]) ?? [], 'summary'),
    el('p', {class: 'bad'}, ...marked(objection ? 'This site cannot take the job: ' + objection.replace(/^this site would refuse the job: /, '') : '')),
    el('p', {class: 'warn'}, findings?.warning ? 'Warning: ' + findings.warning : ''),
    facts(Object.entries({...soFar, ...request}), ''),
  ];
}

/** @param {Review} read */
function details(read) {
  const {job, findings, yaml} = read;
  return [
    ...lackingLabels(read),
    ...(findings ? [
      folded('What leaves in its rounds', list(findings.leaves)),
      folded('What leaves while it is planned', list(findings.whilePlanned)),
      passage('Every message and tensor', findings.details),
    ] : []),
    passage('The job itself', `# digest ${job.digest}\n${yaml}`),
  ];
}

/** @param {Review} read */
function lackingLabels({job, labels, labelsSent}) {
  const items = Object.entries(labels).map(([name, count]) => `${name} (${count} ${count === 1 ? 'record' : 'records'})`);
  if (items.length === 0) return [];
  const sent = 'The coordinator gets these names, and its operator can add them to a new job.';
  const status = el('span', {role: 'status', class: 'hint'}, labelsSent ? sent : 'Only the names leave, and only if you send them. That does not approve the job.');
  const send = button('Send these names', () => post(`v1/approvals/${job.digest}/send-labels`).then(() => {
    send.hidden = true;
    say(status, sent);
  }, error => say(status, reason(error))), {hidden: labelsSent});
  return [el('h3', {}, 'Labels of this site that the job lacks'), list(items), el('div', {class: 'actions'}, send, status)];
}

/**
 * @param {string[][]} pairs
 * @param {string} look
 */
const facts = (pairs, look) =>
  el('dl', {class: look}, ...pairs.map(([name, text]) => el('div', {}, el('dt', {}, name), el('dd', {}, ...marked(text)))));

/** @param {string[]} items */
const list = items => el('ul', {}, ...items.map(item => el('li', {}, item)));

/**
 * @param {string} title
 * @param {Node} content
 */
const folded = (title, content) => el('details', {}, el('summary', {}, title), content);

/**
 * @param {string} title
 * @param {string} text
 */
const passage = (title, text) => folded(title, el('pre', {tabindex: 0, role: 'region', 'aria-label': title}, text));

/**
 * @param {Review} read
 * @param {() => void} done
 * @param {(why: string) => Promise<void>} showAnew
 */
function decision({job, seen, mayApprove}, done, showAnew) {
  const why = el('input', {name: 'reason', autocomplete: 'off', 'aria-describedby': 'review-hint', value: reasons.get(job.digest)});
  why.addEventListener('input', () => reasons.set(job.digest, why.value));
  const problem = el('p', {role: 'alert'});
  let sending = false;

  /** @param {string} verb */
  async function decide(verb) {
    if (sending) return;
    sending = true;
    try {
      await post(`v1/approvals/${job.digest}/${verb}`, {seen, reason: why.value});
      reasons.delete(job.digest);
      done();
    } catch (error) {
      if (error instanceof Error && error.cause === OUTDATED) return showAnew(error.message);
      sending = false;
      say(problem, reason(error));
      why.focus();
    }
  }

  return el('div', {hidden: !mayApprove && job.state === 'refused'},
    el('div', {class: 'field'},
      el('label', {}, 'Reason', why),
      el('p', {id: 'review-hint', class: 'hint'}, "A refusal needs one. The coordinator's operator reads it."),
      problem),
    el('div', {class: 'actions'},
      button('Approve', () => decide('approve'), {class: 'primary', hidden: !mayApprove}),
      button(job.state === 'approved' ? 'Withdraw the approval' : 'Refuse', () => decide('refuse'), {class: 'danger', hidden: job.state === 'refused'}),
      el('span', {class: 'hint'}, 'A changed job needs a new approval. What has left cannot be called back.')));
}
