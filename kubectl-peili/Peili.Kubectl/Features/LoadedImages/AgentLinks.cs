using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>Shares one forwarded port for each node among all transfers, and replaces it when it breaks. Thread-safe.</summary>
internal sealed class AgentLinks(Installation installation) : IAsyncDisposable
{
    /// <summary>Each link is a kubectl process.</summary>
    private const int MaxIdleLinks = 8;

    private readonly Lock _lock = new();
    private readonly List<Link> _links = [];
    private IReadOnlyList<Agent> _agents = [];

    /// <summary>Runs calls to the agent of a node.</summary>
    /// <exception cref="AgentException">The agent cannot be reached, or refuses.</exception>
    public async Task<T> UseAsync<T>(string node, Func<BlobClient, Task<T>> use, CancellationToken cancellationToken)
    {
        var link = Acquire(node, cancellationToken);
        try
        {
            return await use(await link.Opening);
        }
        catch (AgentException failure) when (failure.StatusCode is null)
        {
            // The agent may have a new pod.
            _agents = [];
            link.IsBroken = true;
            throw;
        }
        catch (OperationCanceledException) when (link.Opening.IsCanceled && !cancellationToken.IsCancellationRequested)
        {
            throw new AgentException($"the link to {node} was opened for a push that has been cancelled") { IsTransient = true };
        }
        finally
        {
            await CloseAsync(Release(link));
        }
    }

    /// <inheritdoc cref="UseAsync{T}"/>
    public Task UseAsync(string node, Func<BlobClient, Task> use, CancellationToken cancellationToken) => UseAsync(
        node,
        async agent =>
        {
            await use(agent);
            return true;
        },
        cancellationToken);

    public async ValueTask DisposeAsync() => await CloseAsync(_links);

    private static async Task CloseAsync(List<Link> links)
    {
        foreach (var link in links.Where(link => link.Opening.IsCompletedSuccessfully))
        {
            await (await link.Opening).DisposeAsync();
        }
    }

    private Link Acquire(string node, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var link = _links.Find(link => link.Node == node && link.IsUsable);
            if (link is null)
            {
                link = new Link(node, Task.Run(() => OpenAsync(node, cancellationToken), cancellationToken));
            }
            else
            {
                _links.Remove(link);
            }

            // The link that was used last is last.
            _links.Add(link);
            link.Users++;
            return link;
        }
    }

    /// <summary>Returns the links that are to be closed.</summary>
    private List<Link> Release(Link released)
    {
        lock (_lock)
        {
            released.Users--;
            var idle = _links.FindAll(link => link.Users == 0);
            var kept = idle.Where(link => link.IsUsable).TakeLast(MaxIdleLinks);
            var closing = idle.Except(kept).ToList();
            _links.RemoveAll(closing.Contains);
            return closing;
        }
    }

    private async Task<BlobClient> OpenAsync(string node, CancellationToken cancellationToken)
    {
        var agent = FindAgent(_agents);
        if (agent is null)
        {
            var agents = await AgentDirectory.ReadAsync(installation, cancellationToken);
            _agents = agents;
            agent = FindAgent(agents)
                ?? throw new AgentException($"node {node} has no agent in namespace {installation.Namespace}") { IsTransient = true };
        }

        return await BlobClient.OpenAsync(installation, agent, cancellationToken);

        Agent? FindAgent(IEnumerable<Agent> agents) =>
            agents.FirstOrDefault(agent => agent.Node == node && agent.Pod.Metadata.DeletionTimestamp is null);
    }

    private sealed class Link(string node, Task<BlobClient> opening)
    {
        public string Node => node;

        public Task<BlobClient> Opening => opening;

        public int Users { get; set; }

        public bool IsBroken { get; set; }

        public bool IsUsable => !IsBroken && (!opening.IsCompleted || (opening.IsCompletedSuccessfully && !opening.Result.HasEnded));
    }
}
