// Changes only what differs, so that focus, selection and a screen reader keep their place.

/**
 * Makes a node like another, and returns the one that stands in its place now.
 * @template {ChildNode} Kind
 * @param {Kind} old
 * @param {Kind} fresh
 */
export function morph(old, fresh) {
  if (old.isEqualNode(fresh)) return old;
  if (old.nodeName !== fresh.nodeName) {
    old.replaceWith(fresh);
    return fresh;
  }
  if (old instanceof Element && fresh instanceof Element) {
    copyAttributes(old, fresh);
    fill(old, children(fresh));
  } else {
    old.nodeValue = fresh.nodeValue;
  }
  return old;
}

/**
 * @param {Element} parent
 * @param {ChildNode[]} nodes
 */
export function fill(parent, nodes) {
  const there = children(parent);
  nodes.forEach((node, i) => {
    if (there[i]) morph(there[i], node);
    else parent.append(node);
  });
  for (const node of there.slice(nodes.length)) node.remove();
}

/**
 * When rows shift, the focus follows its button or link, and does not stay on another row's.
 * @param {Element} parent
 * @param {() => void} change
 */
export function keepingFocus(parent, change) {
  const before = parent.querySelector(':is(a, button, input):focus')?.cloneNode(true);
  change();
  if (!before || before.isEqualNode(document.activeElement)) return;
  const moved = [...parent.querySelectorAll('a, button, input')].find(each => each.isEqualNode(before));
  if (moved instanceof HTMLElement) moved.focus({preventScroll: true});
}

/**
 * @param {Element} old
 * @param {Element} fresh
 */
function copyAttributes(old, fresh) {
  for (const name of old.getAttributeNames()) {
    if (name !== 'open' && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const name of fresh.getAttributeNames()) {
    const value = fresh.getAttribute(name) ?? '';
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
}

/** Much faster than to spread childNodes. @param {Element} parent */
function children(parent) {
  const all = [];
  for (let node = parent.firstChild; node; node = node.nextSibling) all.push(node);
  return all;
}
