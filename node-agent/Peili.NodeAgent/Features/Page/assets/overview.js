import { byId, h, render, setAttribute, setText } from './dom.js';
import { ago, bytes, moment, number, plural, shareOfPulled } from './format.js';
import { drawVerdict } from './verdict.js';

let members = null;
let check = null;
let last = null;
let fromUpstream = null;

const verdicts = {
  Compatible: 'compatible',
  NeedsConfiguration: 'needs configuration',
  Unsupported: 'unsupported',
  Unknown: 'unknown',
};

export function showOverview(summary, now) {
  last = { summary, now };
  const { agent } = summary;
  document.title = `${agent.nodeName} – Peili agent`;
  setText(byId('node-name'), agent.nodeName);
  setAttribute(byId('node-name'), 'title', agent.nodeName);
  render(byId('verdict'), verdictOf(summary), drawVerdict);
  render(byId('facts'), factsOf(summary, now), (facts) => facts.map(drawFact));
  render(byId('sources'), { ...agent.transfers, fromUpstream }, drawSources);
}

export const tick = showOverview;

export function showOverviewMembers(shown) {
  members = shown;
  if (last) showOverview(last.summary, last.now);
}

export function showUpstreamBytes(count) {
  fromUpstream = count;
  if (last) showOverview(last.summary, last.now);
}

export function showCheckVerdict(report) {
  check = report;
  if (last) showOverview(last.summary, last.now);
}

/** One sentence for the question whether it works. */
function verdictOf({ agent, hosts, hostsFailure }) {
  if (agent.notReady) return { level: 'bad', title: 'Not ready', text: agent.notReady };
  if (agent.overlay.nameTakenBy) {
    return { level: 'bad', title: 'The node’s name is taken', text: `The agent at ${agent.overlay.nameTakenBy} has this node’s name too; give one of them another --node-name.` };
  }
  if (hosts === 'Failed') return { level: 'bad', title: 'The hosts files cannot be written', text: hostsFailure ?? 'The reason is unknown.' };
  if (hosts === 'Reverted') return { level: 'bad', title: 'The hosts files were reverted', text: hostsFailure };
  if (hosts === 'Released') return { level: 'warn', title: 'Released by the operator', text: 'The hosts files are restored. This node pulls from upstream.' };
  const outages = agent.upstreams?.filter((registry) => !registry.isUp) ?? [];
  if (outages.length) {
    const text = outages.map(({ registry, since, reason, message }) => `${registry} since ${moment(since)}, ${reason}: ${message}`).join(' | ');
    return { level: 'warn', title: outages.length === 1 ? 'A registry is down' : `${outages.length} registries are down`, text };
  }
  const findings = check?.findings.filter((finding) => finding.severity !== 'Information') ?? [];
  if (findings.length) {
    return {
      level: 'warn',
      title: findings.some((finding) => finding.severity === 'Error') ? 'This node serves other nodes, but cannot pull from them' : 'Working, with warnings',
      text: `The checks have ${plural(findings.length, 'finding')} with a remedy.`,
      link: '#checks',
      linkText: 'Go to the checks',
    };
  }
  return { level: 'good', title: 'Working', text: 'containerd is connected, its images are listed, and this node serves them.' };
}

function factsOf({ agent }, now) {
  const { containerd, overlay } = agent;
  const other = members === null ? '…' : members.length === 0 ? 'no other node' : plural(members.length, 'other node');
  const trouble = members?.filter((member) => member.state !== 'alive' || member.condition).length ?? 0;
  return [
    ['Agent', agent.version.split('+')[0], agent.started ? `started ${ago(agent.started, now)}` : ''],
    ['containerd', containerd.connected ? containerd.version ?? 'connected' : 'not connected',
      containerd.connected ? `${plural(containerd.images, 'image name')}, ${plural(containerd.digests, 'blob')}` : containerd.lastError ?? ''],
    ['Flavor', check ? check.flavorTitle : '…', check ? verdicts[check.verdict] ?? check.verdict : 'not checked yet'],
    ['Last peer transfer', agent.lastMirrored ? ago(agent.lastMirrored, now) : 'none yet', agent.lastMirrored ? '' : 'since the agent started'],
    ['Cluster', other, trouble ? `${number(trouble)} with problems` : members?.length ? 'all healthy' : 'still searching'],
    ['Address', overlay.address ?? 'not yet', [overlay.zone ? `zone ${overlay.zone}` : '', overlay.sealed ? 'encrypted' : 'INSECURE'].filter(Boolean).join(', ')],
    ['Announced', plural(overlay.announced, 'blob and tag', 'blobs and tags'), 'offered to other nodes'],
    ['Refused or dropped', number(sum(overlay.refused) + sum(overlay.dropped)), reasons({ ...overlay.refused, ...overlay.dropped }) || 'connections and datagrams'],
  ];
}

const sum = (counts) => Object.values(counts).reduce((total, count) => total + count, 0);

const reasons = (counts) => Object.entries(counts).map(([reason, count]) => `${number(count)} ${reason}`).join(', ');

const drawFact = ([name, value, remark]) => h('div', {}, h('dt', {}, name), h('dd', {}, value, remark ? h('small', {}, remark) : null));

/** Draws the pulled bytes by source. Shares need the bytes from upstream, and are omitted without them. */
function drawSources(totals) {
  const pulled = { fromPeers: totals.peerBytes, fromLocal: totals.localBytes, fromUpstream: totals.fromUpstream };
  const sources = [
    ['from-peers', 'From other nodes', pulled.fromPeers],
    ['from-local', 'From this node', pulled.fromLocal],
    ['from-upstream', 'From upstream', pulled.fromUpstream],
  ];
  const share = shareOfPulled(pulled.fromPeers, pulled);
  const meter = h('div', { class: 'meter', role: 'img', 'aria-label': `From other nodes: ${share}` },
    ...sources.filter(([, , size]) => size > 0).map(([key, , size]) => part(key, size)));
  return h('div', { class: 'sources' },
    h('h3', {}, 'Traffic since the agent started'),
    share ? meter : null,
    h('dl', { class: 'facts four' },
      ...sources.map(([key, name, size]) => keyed(key, name, size === null ? 'unknown' : bytes(size), shareOfPulled(size, pulled))),
      keyed('to-peers', 'To other nodes', bytes(totals.uploadedBytes), ''),
      keyed('', 'Misses', plural(totals.misses, 'request'), 'fell back to upstream'),
      keyed('', 'Resumed', plural(totals.resumptions, 'transfer'), 'continued from another node'),
      keyed(totals.wrongDigests ? 'bad-key' : '', 'Digest mismatches', plural(totals.wrongDigests, 'blob'), 'rejected')));
}

function part(name, size) {
  const bar = h('span', { class: name });
  bar.style.flexGrow = String(size);
  return bar;
}

const keyed = (key, name, value, remark) =>
  h('div', { class: key ? `keyed ${key}` : null }, h('dt', {}, name), h('dd', {}, value, remark ? h('small', {}, remark) : null));
