namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Gives nodes turns to write, in the order in which they ask. A node waits outside the work queue and the operator's budget of writes,
/// so a change on all nodes at once does not delay a node that joins.
/// </summary>
/// <param name="interval">The time between two turns.</param>
internal sealed class WritePacer(TimeSpan interval)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, DateTimeOffset> _turns = new(StringComparer.Ordinal);
    private DateTimeOffset _next = DateTimeOffset.MinValue;

    /// <summary>Takes the node's turn if it has come, and returns null. Otherwise reserves one and returns the time until then.</summary>
    public TimeSpan? TryAcquire(string node, DateTimeOffset now)
    {
        lock (_lock)
        {
            if (!_turns.TryGetValue(node, out var turn))
            {
                turn = _next > now ? _next : now;
                (_turns[node], _next) = (turn, turn + interval);
            }

            if (turn > now)
            {
                return turn - now;
            }

            _turns.Remove(node);
            return null;
        }
    }

    /// <summary>
    /// Drops the turn of a node that has nothing to write, if it has come. A later one stays, or a flapping node would reserve many.
    /// </summary>
    public void Expire(string node, DateTimeOffset now)
    {
        lock (_lock)
        {
            if (_turns.TryGetValue(node, out var turn) && turn <= now)
            {
                _turns.Remove(node);
            }
        }
    }
}
