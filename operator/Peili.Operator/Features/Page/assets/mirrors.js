import { byId, h, renderList, setText } from './dom.js';
import { drawFacts } from './facts.js';
import { number, plural } from './format.js';
import { drawUpstreams } from './upstreams.js';

/** Conditions of which True is bad. */
const negative = ['Degraded', 'Conflicted', 'Stalled'];

export function showMirrors(mirrors) {
  setText(byId('mirrors-summary'), mirrors.length ? plural(mirrors.length, 'RegistryMirror') : '');
  byId('mirrors-empty').hidden = mirrors.length > 0;
  renderList(byId('mirrors-list'), mirrors, (mirror) => mirror.name, () => h('article', { class: 'mirror' }), (article, mirror) => article.replaceChildren(...draw(mirror)));
}

function draw({ name, conditions, nodes, rollouts, outages }) {
  return [
    h('h3', {}, name),
    drawFacts([
      ['Selected', number(nodes.selected)], ['Ready', number(nodes.ready)], ['Compatible', number(nodes.compatible)],
      ['Need configuration', number(nodes.needsConfiguration)], ['Unsupported', number(nodes.unsupported)], ['Unknown', number(nodes.unknown)],
    ], 'six'),
    rollouts.some((rollout) => !rollout.isDone) ? h('div', { class: 'rollouts' }, h('h4', {}, 'Agent rollout'), ...rollouts.map(drawRollout)) : null,
    conditions.length ? h('ul', { class: 'conditions' }, ...conditions.map(drawCondition)) : h('p', { class: 'muted' }, 'Not reconciled yet.'),
    drawUpstreams(outages.map((outage) => ({ ...outage, state: 'Down' }))),
  ].filter(Boolean);
}

function drawRollout({ flavor, desired, updated, available, isDone }) {
  const done = Math.min(updated, available);
  return h('div', { class: 'rollout' },
    h('p', {}, h('strong', {}, flavor), ' ', h('span', { class: 'muted' }, isDone ? 'done' : `${number(updated)} of ${number(desired)} updated, ${number(available)} available`)),
    h('progress', { max: Math.max(desired, 1), value: done, 'aria-label': `Rollout of ${flavor}: ${done} of ${desired}` }));
}

export function drawCondition({ type, status, reason, message }) {
  const bad = negative.includes(type) ? status === 'True' : type !== 'Progressing' && status === 'False';
  const good = negative.includes(type) ? status === 'False' : status === 'True' && type !== 'Progressing';
  return h('li', {},
    h('span', { class: `badge ${bad ? 'warn' : good ? 'good' : ''}` }, `${type}: ${status}`),
    h('span', {}, h('strong', {}, reason), ' ', message));
}
