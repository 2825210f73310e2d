// Invites a site, and shows the message to send there.
import {Activity} from './activity.js';
import {call, post} from './api.js';
import {confirmed} from './confirm.js';
import {button, el, form, localTime, say} from './dom.js';
import {control} from './fields.js';

const SITE_NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/;
const LIVES = [1, 3, 7, 30].map(days => ({value: String(24 * days), label: days === 1 ? '1 day' : `${days} days`}));

/**
 * @param {string} usualAddress
 * @param {() => Promise<void>} invited
 */
export function invitationForm(usualAddress, invited) {
  const name = control({key: 'site', label: 'Site name', type: 'text', hint: 'Such as st-marys. Reports and other sites may show it.'});
  const hours = control({key: 'hours', label: 'Expires after', type: 'choice', choices: LIVES, value: '72'});
  const address = control({key: 'address', label: 'Coordinator address', type: 'text', value: usualAddress, hint: 'The host and port that the site connects to, or the URL of an ingress.'});
  const activity = new Activity();
  const result = el('div');

  async function invite() {
    const site = String(name.read()).trim();
    const valid = SITE_NAME.test(site);
    name.complain(valid ? '' : 'Use 1 to 63 of a-z 0-9 . _ - and begin with a letter or a digit.');
    if (!valid) return name.focus();
    if (!await mayReplace(site)) return;
    const invitation = await post(`v1/sites/${site}/invite`, {hours: Number(hours.read()), address: address.read()});
    result.replaceChildren(message(site, invitation));
    result.querySelector('button')?.focus();
    await invited();
  }

  return form(() => activity.run(invite), name.element, hours.element, address.element,
    el('button', {class: 'primary'}, 'Create invitation'), activity.element, result);
}

/** @param {string} site */
async function mayReplace(site) {
  /** @type {{sites: {site: string, state: string}[]}} */
  const {sites} = await call('v1/enrolments');
  const known = sites.find(each => each.site === site && ['valid', 'invited'].includes(each.state));
  return !known || confirmed(`Invite ${site} again?`,
    known.state === 'valid' ? 'It has joined already. Whoever uses the new invitation takes its place.' : 'Its earlier invitation stops working.',
    'Invite again');
}

/**
 * @param {string} site
 * @param {{line: string, expiry: string, local: boolean}} invitation
 */
function message(site, {line, expiry, local}) {
  const text = el('textarea', {id: 'invitation', class: 'code', rows: 17, readonly: true},
    `Please join our study as the site ${site}. Install Tributary on the machine that has your data, `
    + `and run this with your file or folder in place of DATA:\n\ntributary client join "${line}" --data DATA\n\n`
    + 'For a table of labelled texts, add --text COLUMN --label COLUMN. '
    + `It works once, until ${new Date(expiry).toUTCString()}.\n\n`
    + 'Your site approves every job that has the protection it requires, unless it asks for a steward. '
    + 'To have a person at your site approve each job first, add --steward.');
  const copied = el('span', {role: 'status'});

  async function copy() {
    try {
      await navigator.clipboard.writeText(text.value);
      say(copied, 'Copied.');
    } catch {
      text.select();
      say(copied, 'The browser does not allow that. The text is selected: copy it yourself.');
    }
  }

  return el('div', {class: 'field', 'data-invited': site},
    el('label', {for: text.id}, `Send this to ${site}`),
    el('p', {class: 'hint'}, `Treat it as a password. It is shown only now, and expires on ${localTime(expiry)}.`),
    el('p', {class: 'warn'}, local ? 'This address works only on the coordinator’s own machine.' : ''),
    text,
    el('div', {class: 'actions'}, button('Copy the message', copy), copied));
}
