import { byId, h, renderList, setText } from './dom.js';
import { bytes, clock } from './format.js';

/** The values of UpstreamReason. */
const reasons = {
  NotInCluster: 'no node had it',
  PeerFailed: 'a node failed',
  PeersTooSlow: 'nodes were too slow',
  OriginTooSlow: 'the origin was too slow',
  WaitLimit: 'the wait limit was reached',
  CorruptCopy: 'a copy was corrupt',
};

const seconds = (value) => `${value.toFixed(1)} s`;

const describeReasons = (pull) =>
  Object.entries(pull.upstreamReasons).map(([reason, blobs]) => `${reasons[reason] ?? reason} (${blobs})`).join(', ') || '–';

const columns = [
  { label: 'Started', text: (pull) => clock(pull.started) },
  { label: 'Duration', isCount: true, text: (pull) => `${seconds(pull.seconds)}${pull.isRunning ? ', running' : ''}` },
  { label: 'From nodes', isCount: true, text: (pull) => bytes(pull.peerBytes + pull.relayBytes) },
  { label: 'From upstream', isCount: true, text: (pull) => bytes(pull.upstreamBytes) },
  { label: 'Waited', isCount: true, text: (pull) => seconds(pull.waitedSeconds) },
  { label: 'Lost', isCount: true, text: (pull) => seconds(pull.lostSeconds) },
  { label: 'Why upstream', text: describeReasons },
];

export function showPulls(pulls) {
  setText(byId('pulls-summary'), pulls.length === 0 ? '' : 'Waited: for other nodes’ downloads. Lost: to slow or failed nodes');
  byId('pulls-table').hidden = pulls.length === 0;
  byId('pulls-empty').hidden = pulls.length > 0;
  renderList(byId('pulls-rows'), pulls, (pull) => `${pull.started} ${pull.image}`, makeRow, updateRow);
}

function makeRow(pull) {
  return h('tr', {},
    h('th', { scope: 'row', 'data-label': 'Image' }, pull.image),
    ...columns.map(({ label, isCount }) => h('td', { 'data-label': label, class: isCount ? 'count' : '' })));
}

function updateRow(row, pull) {
  columns.forEach(({ text }, index) => setText(row.children[index + 1], text(pull)));
}
