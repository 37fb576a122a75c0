// What a node's state is called, looks like, and means. Shape and sign say it as well as colour does.

export const states = {
  mirrors: { title: 'mirroring', sign: '', look: 'alive', meaning: 'The node pulls from other nodes, and serves them.' },
  inspected: { title: 'inspected', sign: '✓', look: 'warming', meaning: 'The node is compatible. In Inspect mode it does not mirror.' },
  unknown: { title: 'unknown', sign: '…', look: 'warming', meaning: 'The agent has not reported a verdict yet.' },
  needs: { title: 'needs configuration', sign: '!', look: 'suspect', meaning: 'The node serves other nodes. Its containerd needs the remedies below.', trouble: true },
  partly: { title: 'partly connected', sign: '≠', look: 'suspect', meaning: 'The node cannot reach some other nodes.', trouble: true },
  broken: { title: 'not ready', sign: '×', look: 'dead', meaning: 'The node does not mirror. See the conditions below.', trouble: true },
  unsupported: { title: 'unsupported', sign: '–', look: 'left', meaning: 'The node does not support mirroring.' },
};

export function stateOf(node) {
  const name = nameOf(node);
  return { name, ...states[name] };
}

function nameOf({ verdict, ready, reason, lacksPeers }) {
  if (verdict === 'Unsupported') return 'unsupported';
  if (verdict === 'NeedsConfiguration') return 'needs';
  if (ready === 'True') return lacksPeers ? 'partly' : 'mirrors';
  if (reason === 'HostsNotWritten') return verdict === 'Compatible' ? 'inspected' : 'unknown';
  return ready === 'False' ? 'broken' : 'unknown';
}
