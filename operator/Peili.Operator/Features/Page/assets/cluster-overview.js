import { byId, render } from './dom.js';
import { drawFacts } from './facts.js';
import { bytes, number, plural, shareOfPulled } from './format.js';
import { stateOf } from './node-states.js';
import { drawVerdict } from './verdict.js';

export function showOverview({ summary, nodes, savings }) {
  render(byId('verdict'), verdictOf(summary, nodes), drawVerdict);
  const ready = nodes.filter((node) => node.ready === 'True').length;
  const facts = [
    ['Nodes mirroring', `${number(ready)} of ${number(nodes.length)}`, summaryOf(nodes)],
    ['RegistryMirrors', number(summary.mirrors.length), ''],
    ['From other nodes', savings ? bytes(savings.fromPeers) : '…', savings ? shareOfPulled(savings.fromPeers, savings) : ''],
    ['Operator', summary.version.split('+')[0], summary.replica.split('_')[0]],
  ];
  render(byId('facts'), facts, () => drawFacts(facts, 'four'));
}

function summaryOf(nodes) {
  const trouble = nodes.filter((node) => stateOf(node).trouble).length;
  if (trouble) return `${number(trouble)} with problems`;
  const unknown = nodes.filter((node) => stateOf(node).name === 'unknown').length;
  return unknown ? `${number(unknown)} unknown` : 'no problems';
}

function verdictOf({ isSynced, mirrors }, nodes) {
  if (!isSynced) return { level: 'bad', title: 'The API server does not respond', text: 'The operator has not loaded the cluster’s objects yet. Agents keep working.', link: '#problems', linkText: 'Go to the errors' };
  if (mirrors.length === 0) return { level: 'warn', title: 'Not configured', text: 'There is no RegistryMirror, so no node has an agent.' };
  const [outage] = conditions(mirrors, 'UpstreamAvailable', 'False');
  if (outage) return { level: 'warn', title: 'A registry is down', text: outage.message, link: '#mirrors', linkText: 'Go to the RegistryMirrors' };
  const wrong = [
    ...conditions(mirrors, 'Degraded', 'True'),
    ...conditions(mirrors, 'Conflicted', 'True'),
    ...conditions(mirrors, 'PodSecurityReady', 'False'),
  ];
  if (wrong.length) return { level: 'warn', title: `Degraded: ${wrong[0].reason}`, text: wrong[0].message, link: '#mirrors', linkText: 'Go to the RegistryMirrors' };
  const waiting = conditions(mirrors, 'Ready', 'False');
  if (waiting.length) return { level: 'warn', title: 'Not all nodes mirror yet', text: waiting[0].message };
  const unseen = mirrors.find((mirror) => mirror.conditions.length === 0);
  if (unseen) return { level: 'warn', title: 'Not checked yet', text: `The operator has not reconciled RegistryMirror ${unseen.name}.` };
  const idle = nodes.filter((node) => ['needs', 'broken', 'unknown'].includes(stateOf(node).name));
  if (idle.length) return warnOfIdle(idle);
  const partly = nodes.find((node) => node.lacksPeers);
  if (partly) return { level: 'warn', title: 'Some nodes cannot reach each other', text: `See the conditions of ${partly.name}.` };
  const empty = conditions(mirrors, 'Ready', 'True').filter((condition) => condition.reason === 'NoNodes');
  if (empty.length === mirrors.length) return { level: 'warn', title: 'No nodes', text: empty[0].message };
  const inspecting = conditions(mirrors, 'Ready', 'True').filter((condition) => condition.reason === 'Inspecting');
  if (inspecting.length + empty.length === mirrors.length) return { level: 'good', title: 'Inspecting', text: inspecting[0].message };
  return { level: 'good', title: 'Working', text: 'Nodes pull from each other, and fall back to upstream.' };
}

function warnOfIdle([first, ...others]) {
  const more = others.length ? `, and ${number(others.length)} more` : '';
  const text = `${first.name} (${first.reason || 'not seen yet'})${more}.`;
  return { level: 'warn', title: 'Not all nodes mirror', text, link: '#nodes', linkText: 'Go to the nodes' };
}

const conditions = (mirrors, type, status) => mirrors.flatMap((mirror) => mirror.conditions).filter((condition) => condition.type === type && condition.status === status);
