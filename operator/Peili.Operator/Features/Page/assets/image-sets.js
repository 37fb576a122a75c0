import { byId, h, renderList, setText } from './dom.js';
import { drawFacts } from './facts.js';
import { number, plural } from './format.js';
import { drawCondition } from './mirrors.js';

export function showImageSets(sets) {
  byId('image-sets').hidden = sets.length === 0;
  setText(byId('image-sets-summary'), plural(sets.length, 'ImageSet'));
  renderList(byId('image-sets-list'), sets, (set) => set.name, () => h('article', { class: 'mirror' }), (article, set) => article.replaceChildren(...draw(set)));
}

function draw({ name, size, nodes, images, conditions }) {
  return [
    h('h3', {}, name),
    drawFacts([
      ['Images', number(images.length)], ['Size', size || '0'], ['Nodes', number(nodes.wanted)],
      ['Complete', number(nodes.ready)], ['Pulling', number(nodes.pulling)], ['Failed', number(nodes.failed)],
    ], 'six'),
    h('progress', { max: Math.max(nodes.wanted, 1), value: nodes.ready, 'aria-label': `${name}: ${nodes.ready} of ${nodes.wanted} nodes are complete` }),
    h('ul', { class: 'conditions' }, ...images.map((image) => drawImage(image, nodes.wanted)), ...conditions.map(drawCondition)),
  ];
}

function drawImage({ name, nodes, reason, message }, wanted) {
  return h('li', {},
    h('span', { class: `badge ${reason ? 'warn' : nodes >= wanted ? 'good' : ''}` }, `${number(nodes)} of ${number(wanted)}`),
    h('span', {}, h('strong', {}, name), reason ? ` ${reason}: ${message}` : ''));
}
