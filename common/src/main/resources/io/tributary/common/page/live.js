// Shows the sections that the server streams. Html.java has escaped their texts.
import {ask} from './api.js';
import {$} from './dom.js';
import {showJobTabs} from './job-tabs.js';
import {fill, keepingFocus, morph} from './morph.js';

const SILENT_MILLIS = 6000;

/**
 * Follows one stream to its end: by fetch, because EventSource cannot send a header.
 * @param {string} job empty for the one that runs
 * @param {AbortSignal} signal
 * @param {(fresh: boolean) => void} heard called for each event; not fresh if the server is busy
 */
export async function listen(job, signal, heard) {
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
  const {body} = await ask('v1/events?job=' + encodeURIComponent(job), {signal: AbortSignal.any([signal, silence.signal])});
  if (!body) throw new Error('no answer');
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let piece = await reader.read(); !piece.done && !signal.aborted; piece = await reader.read()) {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
    const events = (rest + piece.value).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      const fresh = event.startsWith('data:');
      if (fresh) keepingFocus($('#view-jobs'), () => show(JSON.parse(event.slice('data:'.length))));
      heard(fresh);
    }
  }
}

/** @param {string} html */
const parse = html => new DOMParser().parseFromString(html, 'text/html').body.children[0];

/** @param {Element} section */
const title = section => section.querySelector('h2, summary')?.textContent;

/**
 * Sections are matched by title, so that a new one does not disturb those below it.
 * @param {(string | null)[]} sections null: as it is
 */
function show([head, ...sections]) {
  if (head) fill($('#head'), [parse(head)]);
  const sheet = $('#sheet');
  const there = [...sheet.children];
  const spare = there.filter((_, i) => sections[i] !== null);
  const wanted = sections.map((html, i) => {
    if (html === null) return there[i];
    const fresh = parse(html);
    const at = spare.findIndex(old => title(old) === title(fresh));
    return at < 0 ? fresh : morph(spare.splice(at, 1)[0], fresh);
  });
  for (const section of spare) section.remove();
  wanted.forEach((section, i) => {
    if (sheet.children[i] !== section) sheet.insertBefore(section, sheet.children[i] ?? null);
  });
  showJobTabs();
}
