// Keeps a sheet's open tab in the address, so that a reload and a link lead back to it.
import {$} from './dom.js';

const wish = () => new URLSearchParams(location.hash.slice(1));

export function restoreTab() {
  const wanted = [...document.querySelectorAll('.tabs label')].find(label => label.textContent === wish().get('tab'));
  const radio = wanted?.querySelector('input');
  if (radio) radio.checked = true;
}

$('#view-sheet').addEventListener('change', ({target}) => {
  if (!(target instanceof HTMLInputElement) || target.name !== 'tab') return;
  const address = wish();
  if (target.defaultChecked) address.delete('tab');
  else address.set('tab', target.parentElement?.textContent ?? '');
  history.replaceState(null, '', '#' + address);
});
