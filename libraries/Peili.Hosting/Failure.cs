namespace Peili.Hosting;

/// <summary>An entry of the <see cref="FailureTable"/>.</summary>
/// <param name="Job">The work that fails, such as <c>layer keeper</c>. A status has one finding for each such name.</param>
/// <param name="Item">The object for which it fails, such as a digest; empty if the job fails as a whole.</param>
/// <param name="Cause">Why it fails.</param>
/// <param name="Remedy">What a person can do.</param>
public sealed record Failure(string Job, string Item, string Cause, string Remedy)
{
    /// <summary>The time of the first failure in a row. The table sets it.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>For work that nobody retries: the entry clears after this time without a repeat. Null if only a success does.</summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>Job, item and cause in one line.</summary>
    public string Message => Item.Length == 0 ? $"{Job}: {Cause}" : $"{Job}, {Item}: {Cause}";

    /// <summary>Describes an exception, with the remedy for its kind.</summary>
    public static Failure Of(string job, string item, Exception exception)
    {
        ArgumentNullException.ThrowIfNull(exception);
        return new Failure(job, item, exception.Message.ReplaceLineEndings(" ").TrimEnd('.'), FailureRemedies.For(exception));
    }
}
