namespace Peili.NodeAgent.Fetching;

/// <summary>How many streams are worth having for one blob: twice as many as before, as long as that adds speed.</summary>
/// <param name="rate">What one gives, in bytes a second.</param>
internal sealed class StreamCount(double rate)
{
    /// <summary>As many as a link of 25 Gbit/s takes of flows that a cloud holds to 5, and some that are slower.</summary>
    public const int Most = 8;

    /// <summary>Less is what rates differ by anyway.</summary>
    private const double Gain = 1.2;

    private double _rate = rate;

    /// <summary>How many there should be.</summary>
    public int Value { get; private set; } = 2;

    /// <summary>Whether more were tried in vain, or are not allowed.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>Takes note of what that many gave.</summary>
    public void See(double rate)
    {
        if (IsSettled)
        {
            _rate = rate;
        }
        else if (rate < _rate * Gain)
        {
            (Value, IsSettled) = (Value / 2, true);
        }
        else
        {
            (_rate, Value, IsSettled) = (rate, Math.Min(Value * 2, Most), Value == Most);
        }
    }

    /// <summary>Tries more once again: others may have the blob by now.</summary>
    public void Retry()
    {
        if (Value < Most)
        {
            (Value, IsSettled) = (Value * 2, false);
        }
    }
}
