// Keeps the sheet of a job or a site up to date.
// A browser has only six connections to a host, so one tab holds a stream and the others poll.
import {ask, events, nextPoll, poll} from './api.js';
import {$} from './dom.js';
import {keepingFocus} from './morph.js';
import {showSections} from './sections.js';
import {restoreTab} from './tabs.js';

/** @typedef {(fresh: boolean) => void} Heard called for each answer; not fresh if the server is busy */

const SILENT_MILLIS = 6000;

/**
 * Follows one stream to its end, or polls once.
 * @param {string} job empty on a page that has only one sheet
 * @param {AbortSignal} signal
 * @param {Heard} heard
 */
export async function listen(job, signal, heard) {
  const query = '?job=' + encodeURIComponent(job);
  // A page that a proxy serves over plain HTTP has no locks.
  const streamed = await navigator.locks?.request('tributary stream', {ifAvailable: true}, async lock => {
    if (lock) await stream(query, signal, heard);
    return lock !== null;
  });
  if (streamed) return;
  const sections = await poll('v1/sheet' + query, signal);
  if (sections.length > 0) show(sections);
  heard(sections.length > 0);
  await nextPoll();
}

/**
 * @param {string} query
 * @param {AbortSignal} signal
 * @param {Heard} heard
 */
async function stream(query, signal, heard) {
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
  /** @type {string[]} */
  let sections = [];
  for await (const event of events(await ask('v1/events' + query, {signal: AbortSignal.any([signal, silence.signal])}))) {
    if (signal.aborted) return;
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
    const fresh = event.startsWith('data:');
    if (fresh) {
      /** Null stands for an unchanged section. @type {(string | null)[]} */
      const changes = JSON.parse(event.slice('data:'.length));
      sections = changes.map((html, i) => html ?? sections[i]);
      show(sections);
    }
    heard(fresh);
  }
}

/** A job's downloads end its first tab, and the other tabs follow them. @param {string[]} sections */
function show([head, ...sections]) {
  const second = sections.findIndex(html => /^<[^>]* data-tab=[1-9]>/.test(html));
  const details = second < 0 ? sections.length : second;
  keepingFocus($('#view-sheet'), () => {
    showSections($('#head'), [head]);
    showSections($('#result'), sections.slice(0, details));
    showSections($('#sheet'), sections.slice(details));
  });
  restoreTab();
}
