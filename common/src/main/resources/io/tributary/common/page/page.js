// Shows the sections that the server sends; Sheet.java has escaped them. All addresses are relative,
// for reverse proxies. The pass is no cookie: those would go to every port of this host.
const $ = selector => document.querySelector(selector);
const KEY = 'tributary ' + location.pathname;
const SILENT_MILLIS = 6000;
let watching = new AbortController();

const ask = (path, options) =>
  fetch(path, {...options, headers: {Authorization: 'Bearer ' + localStorage.getItem(KEY)}});

async function call(path, options) {
  const response = await ask(path, options);
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}

// Changes only what differs, so that focus, selection and a screen reader keep their place.
function morph(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) return old.data = fresh.data;
  for (const name of old.getAttributeNames()) {
    if (name !== 'open' && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const name of fresh.getAttributeNames()) {
    const value = fresh.getAttribute(name);
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  fill(old, children(fresh));
}

function children(parent) { // much faster than to spread childNodes
  const all = [];
  for (let node = parent.firstChild; node; node = node.nextSibling) all.push(node);
  return all;
}

function fill(parent, nodes) { // null: as it is
  const there = children(parent);
  nodes.forEach((node, i) => node && (there[i] ? morph(there[i], node) : parent.append(node)));
  there.slice(nodes.length).forEach(node => node.remove());
}

function show(sections) {
  fill($('main'), sections.map(html => html && new DOMParser().parseFromString(html, 'text/html').body.firstChild));
  document.title = ($('main h1')?.textContent ?? '') + ' · Tributary';
}

function say(text, mood) {
  if ($('#link').textContent !== text) Object.assign($('#link'), {textContent: text, className: mood});
  document.body.classList.toggle('stale', mood !== 'good');
}

// Server-sent events by fetch, because EventSource cannot send a header.
async function listen(job, signal) {
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
  const response = await ask('v1/events?job=' + encodeURIComponent(job), {signal: AbortSignal.any([signal, silence.signal])});
  if (response.status === 401) return leave();
  if (!response.ok) throw new Error(response.status === 429 ? 'too many viewers' : 'no answer');
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', piece; !(piece = await reader.read()).done; ) {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), SILENT_MILLIS);
    const events = (rest + piece.value).split('\n\n');
    rest = events.pop();
    for (const event of events) {
      const fresh = event.startsWith('data:');
      if (fresh) show(JSON.parse(event.slice(5)));
      say(fresh ? 'live' : 'busy: this is the last that was seen', fresh ? 'good' : 'warn');
    }
  }
}

async function watch() {
  watching.abort();
  const {signal} = watching = new AbortController();
  const wish = new URLSearchParams(location.hash.slice(1));
  if (wish.has('code')) {
    history.replaceState(null, '', location.pathname);
    await enter(wish.get('code'));
  }
  const pass = localStorage.getItem(KEY);
  $('#enter').hidden = !!pass;
  $('#leave').hidden = !pass;
  document.body.classList.toggle('admin', !!pass?.startsWith('admin'));
  if (!pass) say('not signed in', '');
  while (pass && !signal.aborted) {
    try {
      await listen(wish.get('job') ?? '', signal);
    } catch (error) {
      if (signal.aborted) return;
      say((error.name === 'Error' ? error.message : 'not running, or not reached') + ': this is the last that was seen', 'warn');
      await new Promise(again => setTimeout(again, 1000));
    }
  }
}

async function enter(secret) {
  try {
    localStorage.setItem(KEY, await call('v1/pass', {method: 'POST', body: secret}));
    $('#problem').textContent = '';
  } catch (error) {
    if (!localStorage.getItem(KEY)) $('#problem').textContent = error.message;
  }
}

function leave() {
  localStorage.removeItem(KEY);
  show([]);
  watch();
}

async function act({verb, job}) {
  const path = 'v1/jobs/' + encodeURIComponent(job);
  if (verb === 'submit' || verb === 'clone') {
    if (verb === 'clone') {
      $('textarea').value = `# It starts afresh; tributary job clone --from-head trains on.\nname: ${job}-2\n`
        + (await call(path + '/yaml')).replace(/^(name: .*|---)\n/gm, '');
      $('textarea').setSelectionRange(0, 0);
    }
    $('dialog pre').textContent = '';
    $('dialog').showModal();
  } else if (verb !== 'stop' || confirm(`Stop job ${job} for good? Its newest model stays.`)) {
    location.hash = 'job=' + job; // or the next job of the queue would come under the same button
    await call(`${path}/${verb}`, {method: 'POST'});
  }
}

$('main').onclick = ({target}) => {
  if (!target.dataset.verb) return;
  $('#problem').textContent = '';
  act(target.dataset).catch(error => $('#problem').textContent = error.message);
};
$('dialog form').onsubmit = event => {
  if (event.submitter.value !== 'submit') return;
  event.preventDefault();
  call('v1/jobs', {method: 'POST', body: $('textarea').value}).then(
    made => { event.target.reset(); $('dialog').close(); location.hash = 'job=' + made.job; },
    error => $('dialog pre').textContent = error.message);
};
$('#enter').onsubmit = event => {
  event.preventDefault();
  enter(event.target.token.value).then(watch);
  event.target.reset();
};
$('#leave').onclick = leave;
addEventListener('hashchange', watch);
watch();
