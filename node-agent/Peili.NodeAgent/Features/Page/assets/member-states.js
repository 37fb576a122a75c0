// What a node's state is called, looks like, and means. Shape and sign say it as well as colour does.

export const states = {
  alive: { title: 'alive', sign: '', meaning: 'The agent responds.' },
  warming: { title: 'joining', sign: '…', meaning: 'The agent responds, and is still joining the others.' },
  suspect: { title: 'suspect', sign: '?', meaning: 'The agent missed a probe. It is declared dead within seconds unless it responds.', trouble: true },
  dead: { title: 'dead', sign: '×', meaning: 'The agent does not respond. Check the node, its agent, and that the peer port is open for UDP and TCP.', trouble: true },
  left: { title: 'left', sign: '–', meaning: 'The agent shut down cleanly.' },
  blocked: { title: 'UDP blocked', sign: 'U', meaning: 'The agent responds only over TCP. Open UDP on the peer port in the firewall or security group.', trouble: true },
  avoided: { title: 'avoided', sign: '!', meaning: 'Requests to the agent failed. It is used again after a successful TCP probe.', trouble: true },
};

export function stateOf(member) {
  if (member.state === 'alive' && member.condition === 'UdpBlocked') return { name: 'blocked', ...states.blocked };
  if (member.state === 'alive' && member.condition === 'Avoided') return { name: 'avoided', ...states.avoided };
  if (member.state === 'alive' && member.status !== 'ready') return { name: 'warming', ...states.warming };
  return { name: member.state, ...(states[member.state] ?? { title: member.state, sign: '', meaning: '' }) };
}
