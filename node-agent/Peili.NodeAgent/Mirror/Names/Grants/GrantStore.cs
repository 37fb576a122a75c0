using Peili.AgentApi;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The grants of the repositories that this node holds an image of. Thread-safe.</summary>
internal sealed class GrantStore(GrantFiles files, TimeProvider time) : IDisposable
{
    /// <summary>The longest time from the resolution of a name to the arrival of its image.</summary>
    public static readonly TimeSpan MaxPullTime = TimeSpan.FromHours(3);

    private const int MaxAwaited = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, GrantList> _held = new(StringComparer.Ordinal);

    /// <summary>A pull makes its grant long before its image has a name. Until then the grant is in memory only.</summary>
    private readonly ExpiringMap<string, GrantList> _awaited = new(MaxAwaited, MaxPullTime, time);

    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _isDisposed;

    /// <summary>Completes when the stored grants have been read.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>Returns the list of each repository that this node holds.</summary>
    public IReadOnlyList<GrantList> Snapshot()
    {
        lock (_lock)
        {
            return [.. _held.Values];
        }
    }

    public bool Holds(string repository)
    {
        lock (_lock)
        {
            return _held.ContainsKey(repository);
        }
    }

    /// <summary>Returns what this node knows of a repository; an empty list if nothing.</summary>
    public GrantList Get(string repository)
    {
        lock (_lock)
        {
            return Find(repository) ?? new GrantList { Repository = repository };
        }
    }

    /// <summary>Adds what a list says, if this node holds or awaits its repository. Returns true if that was new.</summary>
    /// <param name="list">The list.</param>
    /// <param name="isAwaited">True if a pull of the repository is under way on this node.</param>
    public bool Merge(GrantList list, bool isAwaited = false)
    {
        lock (_lock)
        {
            // Probes and exchanges may end after the agent has stopped, when its state path is no longer its own.
            if (_isDisposed || (Find(list.Repository) is null && !isAwaited))
            {
                return false;
            }

            var before = Get(list.Repository);
            var after = before.Merge(list, time.GetUtcNow());
            if (after.Equals(before))
            {
                return false;
            }

            if (_held.ContainsKey(list.Repository))
            {
                _held[list.Repository] = after;
                files.Write(after);
            }
            else
            {
                _awaited.Set(list.Repository, after);
            }

            return true;
        }
    }

    /// <summary>Replaces the repositories that this node holds. The grants of all others are deleted.</summary>
    /// <param name="repositories">The repositories.</param>
    /// <param name="listImages">Returns the images that the node holds of one, for a file that does not say who has pulled them.</param>
    public (List<string> Added, List<string> Removed) SetHeld(
        IReadOnlySet<string> repositories, Func<string, IReadOnlyList<GrantedImage>> listImages)
    {
        lock (_lock)
        {
            var added = repositories.Where(repository => !_held.ContainsKey(repository)).ToList();
            var removed = _held.Keys.Where(repository => !repositories.Contains(repository)).ToList();
            foreach (var repository in removed)
            {
                _held.Remove(repository);
                files.Delete(repository);
            }

            foreach (var repository in added)
            {
                _held[repository] = new GrantList { Repository = repository };
            }

            foreach (var stored in Loaded.IsCompleted ? [] : files.Load(repositories))
            {
                _held[stored.Repository] = _held[stored.Repository].Merge(stored, time.GetUtcNow());
                if (!stored.ListsImages)
                {
                    Merge(stored.WithImagesForAll(listImages(stored.Repository), time.GetUtcNow()));
                }
            }

            _loaded.TrySetResult();
            foreach (var repository in added)
            {
                if (_awaited.TryGet(repository, out var made) && _awaited.Remove(repository))
                {
                    Merge(made);
                }
            }

            return (added, removed);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        _awaited.Dispose();
    }

    private GrantList? Find(string repository) =>
        _held.TryGetValue(repository, out var list) || _awaited.TryGet(repository, out list) ? list : null;
}
