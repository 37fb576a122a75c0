import { h } from './dom.js';
import { moment } from './format.js';

/** Lists upstream registries: state, time of the last change, cause. Null if there is none. */
export const drawUpstreams = (upstreams) => (upstreams?.length
  ? h('ul', { class: 'conditions', 'aria-label': 'Upstream registries' }, ...upstreams.map(({ host, state, since, reason, message }) =>
    h('li', {},
      h('span', { class: `badge ${state === 'Up' ? 'good' : 'warn'}` }, `Registry: ${state}`),
      h('span', {}, h('strong', {}, host), ` since ${moment(since)}`, reason ? `, ${reason}` : '', message ? `: ${message}` : ''))))
  : null);
