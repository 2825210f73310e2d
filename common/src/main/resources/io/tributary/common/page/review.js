// At a site: the steward reads one job, and approves or refuses exactly its digest.
import {post, reason} from './api.js';
import {button, el, say} from './dom.js';

/**
 * As JobReviews.java sends it.
 * @typedef {object} Review
 * @property {{name: string, digest: string, state: string, by: ?string, reason: ?string}} job
 * @property {Record<string, string>} request
 * @property {string[]} leaves
 * @property {string} yaml
 * @property {Record<string, {text: string, look: string}>} summary
 * @property {?string} explanation
 * @property {?string} objection
 * @property {Record<string, number>} labels
 * @property {boolean} labelsSent
 */

document.head.append(el('link', {rel: 'stylesheet', href: 'review.css'}));

/** @param {string} digest */
export async function review(digest) {
  // The heading takes the focus, so that a second Enter decides nothing.
  const title = el('h2', {id: 'review-title', tabindex: -1, autofocus: true}, 'Review');
  const content = el('div', {}, el('p', {role: 'status'}, 'Working out what would leave this site…'));
  const dialog = el('dialog', {class: 'review', 'aria-labelledby': title.id});
  const close = () => dialog.close();
  dialog.append(el('div', {class: 'top'}, title, button('Close', close)), content);
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  try {
    /** @type {Review} */
    const read = await post(`v1/approvals/${digest}/read`);
    say(title, 'Review job ' + read.job.name);
    content.replaceChildren(...findings(read), decision(read, close));
  } catch (error) {
    content.replaceChildren(el('p', {role: 'alert'}, reason(error)));
  }
}

/** @param {Review} read */
function findings(read) {
  const {job, request, leaves, yaml, summary, explanation, objection} = read;
  const state = job.state + (job.by ? ' by ' + job.by : '') + (job.reason ? ': ' + job.reason : '');
  const {warning, 'secure aggregation': aggregation, 'differential privacy at this site': noise} = summary;
  return [
    el('dl', {class: 'request'}, ...Object.entries(request).map(([name, text]) => fact(name, {text, look: 'plain'}))),
    el('p', {class: 'bad'}, objection ? 'This site cannot take the job: ' + objection.replace(/^this site would refuse the job: /, '') : ''),
    el('p', {class: 'warn'}, warning ? 'Warning: ' + warning.text : ''),
    ...lackingLabels(read),
    ...(explanation ? [
      el('h3', {}, 'What leaves this site if you approve'),
      el('ul', {}, ...leaves.map(sentence => el('li', {}, sentence))),
      el('dl', {}, fact('secure aggregation', aggregation), fact('differential privacy at this site', noise)),
      passage('What would leave, in detail', explanation, false),
    ] : []),
    passage('The job itself', yaml, !explanation),
    el('dl', {}, fact('state', {text: state, look: 'plain'}), fact('digest', {text: job.digest, look: 'code'})),
  ];
}

/** @param {Review} read */
function lackingLabels({job, labels, labelsSent}) {
  const items = Object.entries(labels).map(([name, count]) => el('li', {}, `${name} (${count} ${count === 1 ? 'record' : 'records'})`));
  if (items.length === 0) return [];
  const sent = 'The coordinator gets these names, and its operator can add them to a new job.';
  const status = el('span', {role: 'status', class: 'hint'}, labelsSent ? sent : 'Only the names leave, and only if you send them. That does not approve the job.');
  const send = button('Send these names', () => post(`v1/approvals/${job.digest}/send-labels`).then(() => {
    send.hidden = true;
    say(status, sent);
  }, error => say(status, reason(error))), {hidden: labelsSent});
  return [el('h3', {}, 'Labels of this site that the job lacks'), el('ul', {}, ...items), el('div', {class: 'actions'}, send, status)];
}

/**
 * @param {string} name
 * @param {{text: string, look: string}} value
 */
function fact(name, {text, look}) {
  return el('div', {}, el('dt', {}, name), el('dd', {class: look.toLowerCase()}, text));
}

/**
 * @param {string} title
 * @param {string} text
 * @param {boolean} open
 */
function passage(title, text, open) {
  return el('details', {open},
    el('summary', {}, title),
    el('pre', {tabindex: 0, role: 'region', 'aria-label': title}, text));
}

/**
 * @param {Review} read
 * @param {() => void} done
 */
function decision({job, explanation}, done) {
  const why = el('input', {name: 'reason', autocomplete: 'off', 'aria-describedby': 'review-hint'});
  const problem = el('p', {role: 'alert'});
  /** @param {string} verb */
  const decide = verb => post(`v1/approvals/${job.digest}/${verb}`, why.value).then(done, error => {
    say(problem, reason(error));
    why.focus();
  });
  return el('div', {},
    el('div', {class: 'field'},
      el('label', {}, 'Reason', why),
      el('p', {id: 'review-hint', class: 'hint'}, "A refusal needs one. The coordinator's operator reads it."),
      problem),
    el('div', {class: 'actions'},
      button('Approve', () => decide('approve'), {class: 'primary', hidden: !explanation || job.state === 'approved'}),
      button(job.state === 'approved' ? 'Withdraw the approval' : 'Refuse', () => decide('refuse'), {class: 'danger'}),
      el('span', {class: 'hint'}, 'A changed job needs a new approval. What has left cannot be called back.')));
}
