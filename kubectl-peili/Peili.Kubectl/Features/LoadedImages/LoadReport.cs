using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The outcome of each image of one <c>load</c>. Thread-safe.</summary>
internal sealed class LoadReport(Action<string> writeLine)
{
    private readonly Lock _lock = new();
    private readonly List<string> _problems = [];
    private int _loaded;
    private int _skipped;
    private int _unfinished;

    /// <summary>The messages of the images that were refused or have failed.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>True if an archive or an upload has failed, and was not merely refused.</summary>
    public bool HasFailure { get; private set; }

    /// <summary>True if at least one image is loaded, and all others were left out on purpose.</summary>
    public bool IsSuccess => _loaded > 0 && _problems.Count == 0;

    /// <summary>One line with the numbers; null for a single image, which needs none.</summary>
    public string? Summary
    {
        get
        {
            var rest = _unfinished > 0 ? $", {_unfinished} not finished" : "";
            var total = _loaded + _skipped + _problems.Count + _unfinished;
            return total > 1 ? $"{_loaded} loaded, {_skipped} skipped, {_problems.Count} failed{rest}" : null;
        }
    }

    /// <summary>Returns true for the exceptions that concern the input or the cluster, and are no fault of this program.</summary>
    public static bool IsExpected(Exception failure) =>
        failure is LoadException or ApiException or IOException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>Describes such an exception of an image.</summary>
    public static string Describe(string name, Exception failure) => failure switch
    {
        LoadException => failure.Message,
        ApiException refusal => $"{name}: {Advice.For(refusal)}",
        _ => $"{name}: {failure.Message}",
    };

    public void AddLoaded() => Interlocked.Increment(ref _loaded);

    /// <summary>Counts an image that was given up because of another one's failure.</summary>
    public void AddUnfinished() => Interlocked.Increment(ref _unfinished);

    /// <summary>Records an entry that must not be loaded, or is no image.</summary>
    public void Skip(string subject, string reason)
    {
        Interlocked.Increment(ref _skipped);
        writeLine($"{subject}: skipped: {reason}");
    }

    /// <summary>Records an image that cannot be loaded as it is.</summary>
    public void Refuse(string message)
    {
        lock (_lock)
        {
            _problems.Add(message);
        }
    }

    /// <summary>Records a broken archive or a failed upload.</summary>
    public void Fail(string message)
    {
        HasFailure = true;
        Refuse(message.ReplaceLineEndings(" "));
    }
}
