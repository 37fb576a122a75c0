using Peili.NodeAgent.Common;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Resolving;

/// <summary>The last resolution of each repository, for the downloads that follow it. Each pull replaces it. Thread-safe.</summary>
internal sealed class RecentResolutions(TimeProvider time) : IDisposable
{
    private const int MaxEntries = 256;

    private readonly ExpiringMap<string, Resolution> _last = new(MaxEntries, ProbeTiming.CredentialsLifetime, time);

    public void Add(Resolution resolution) => _last.Set(resolution.Content.QualifiedRepository, resolution);

    public Resolution? Find(ContentRequest content) => _last.TryGet(content.QualifiedRepository, out var resolution) ? resolution : null;

    public void Dispose() => _last.Dispose();
}
