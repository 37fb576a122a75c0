/** Reads the bytes that containerd pulled from upstream from the agent's metrics. Returns null if they are disabled or unreachable. */
export async function readUpstreamBytes() {
  try {
    const response = await fetch('/metrics');
    const text = response.ok ? await response.text() : '';
    if (!text.includes('peili_agent_')) return null;
    const samples = text.matchAll(/^peili_agent_pulled_bytes_total\{.*source="none".*\} (\S+)/gm);
    return [...samples].reduce((total, [, value]) => total + Number(value), 0);
  } catch {
    return null;
  }
}
