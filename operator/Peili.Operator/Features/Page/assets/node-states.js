// What a node's state is called, looks like, and means. Shape and sign say it as well as colour does.

export const states = {
  mirrors: { title: 'mirroring', sign: '', look: 'alive', meaning: 'The node pulls from other nodes, and serves them.' },
  unknown: { title: 'unknown', sign: '…', look: 'warming', meaning: 'The agent has not reported a verdict yet.' },
  needs: { title: 'needs configuration', sign: '!', look: 'suspect', meaning: 'The node serves other nodes. Its containerd needs the remedies below.', trouble: true },
  broken: { title: 'not ready', sign: '×', look: 'dead', meaning: 'The node does not mirror. See the conditions below.', trouble: true },
  unsupported: { title: 'unsupported', sign: '–', look: 'left', meaning: 'The node does not support mirroring.' },
};

export function stateOf({ verdict, ready }) {
  const name = verdict === 'Unsupported' ? 'unsupported'
    : verdict === 'NeedsConfiguration' ? 'needs'
      : ready === 'True' ? 'mirrors'
        : ready === 'False' ? 'broken' : 'unknown';
  return { name, ...states[name] };
}
