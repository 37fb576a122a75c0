namespace Peili.LocalCluster.Worst;

/// <summary>What a pull took.</summary>
/// <param name="Fault">What was broken.</param>
/// <param name="With">With an agent.</param>
/// <param name="Without">Without one.</param>
public sealed record WorstResult(WorstFault Fault, TimeSpan With, TimeSpan Without)
{
    public double Ratio => With / Without;

    public TimeSpan Difference => With - Without;

    /// <summary>Seconds beyond what is promised: 1.2 times, and two seconds.</summary>
    public double Excess => (With - (1.2 * Without) - Fault.Allowed).TotalSeconds;
}
